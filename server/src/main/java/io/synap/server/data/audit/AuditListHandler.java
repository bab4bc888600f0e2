package io.synap.server.data.audit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code audit.list}. It reads the audit room backwards, in slices. A cursor is the offset at which the next page
 * starts. Confined to one event loop.
 */
public final class AuditListHandler {
    private static final int SLICE_EVENTS = 256;

    /** Bounds the search of one page. A shorter page with a cursor follows from it. */
    private static final int SLICES_MAX = 512;

    private record StoredEvent(long offset, long appendMillis, String type, String user, String data) {}

    private final CommandExecutor executor;
    private final DataNode node;
    private final CommandLimits limits;
    private final NativeByteString room = new NativeByteString();
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();

    private AuditListHandler(CommandExecutor executor, DataNode node, CommandLimits limits) {
        this.executor = executor;
        this.node = node;
        this.limits = limits;
    }

    public static void register(CommandExecutor executor, DataNode node, CommandLimits limits) {
        executor.registry().add(AuditDescriptors.LIST, new AuditListHandler(executor, node, limits)::list);
    }

    private void list(CommandCall call) {
        Page page = new Page(call.arguments());
        // Acts are written in the background, and a client expects to see the act that it has just executed.
        if (executor.suspendedWorkResult(Boolean.class) == null) {
            throw executor.prepareSuspension(node.auditLog().flush().thenApply(_ -> true));
        }
        if (!page.write(ListPagination.begin(call))) {
            call.defer(page);
        }
    }

    /** Copies the events at and before an offset, newest first. */
    private List<StoredEvent> readSlice(long from) {
        ShardAccessor access = executor.access();
        List<StoredEvent> events = new ArrayList<>();
        room.set(node.internalRooms().reservedRoom());
        try {
            StreamRoom found = access.openRoom(room.address(), room.length());
            long offset = found == null ? -1 : found.floor(from);
            while (found != null && offset >= 0 && events.size() < SLICE_EVENTS) {
                long event = found.event(offset);
                if (StoredStreamEvent.isSealed(event)) {
                    // The server never seals the room, so this event is from before the room held the audit log.
                    break;
                }
                events.add(new StoredEvent(
                        offset,
                        access.toWall(StoredStreamEvent.appendTimeMillis(event)),
                        AuditEvent.storedText(fields.of(event), StreamEventFieldFormat.EVENT),
                        AuditEvent.storedText(fields.of(event), StreamEventFieldFormat.USER_ID),
                        AuditEvent.storedText(fields.of(event), StreamEventFieldFormat.DATA)));
                offset = offset == 0 ? -1 : found.floor(offset - 1);
            }
        } finally {
            access.close();
        }
        return events;
    }

    private final class Page implements SlicedReplyWriter {
        private final @Nullable String type;
        private final @Nullable String user;
        private final @Nullable Boolean destructive;
        private final int limit;

        /** The highest offset that has not been examined; negative at the end. */
        private long next;

        private int count;
        private int slices;

        Page(RequestParameters arguments) {
            type = arguments.textOrNull(AuditDescriptors.TYPE);
            user = arguments.textOrNull(AuditDescriptors.USER);
            destructive =
                    arguments.has(AuditDescriptors.DESTRUCTIVE) ? arguments.flag(AuditDescriptors.DESTRUCTIVE) : null;
            limit = ListPagination.limit(arguments, limits);
            String cursor = arguments.textOrNull(CommonCommandFields.CURSOR);
            next = cursor == null ? Long.MAX_VALUE : ListPagination.position(cursor);
        }

        @Override
        public boolean write(ResultEncoder out) {
            List<StoredEvent> events = readSlice(next);
            for (StoredEvent event : events) {
                if (count == limit) {
                    ListPagination.end(out, limit, Long.toString(event.offset()));
                    return true;
                }
                writeIfSelected(out, event);
                next = event.offset() - 1;
            }
            boolean isAtEnd = events.size() < SLICE_EVENTS || next < 0;
            if (isAtEnd || ++slices == SLICES_MAX) {
                ListPagination.end(out, limit, isAtEnd ? null : Long.toString(next));
                return true;
            }
            return false;
        }

        private void writeIfSelected(ResultEncoder out, StoredEvent event) {
            if ((type != null && !type.equals(event.type())) || (user != null && !user.equals(event.user()))) {
                return;
            }
            // Release 1.2 stores the numbers and flags of a forwarded act as texts, which the conversions accept.
            JsonNode data = BoundedJsonParser.read(event.data().getBytes(StandardCharsets.UTF_8));
            boolean isDestructive = data.path(AuditLog.DESTRUCTIVE).asBoolean();
            if (!(data instanceof ObjectNode details) || (destructive != null && destructive != isDestructive)) {
                return;
            }
            count++;
            out.beginObject()
                    .name(AuditLog.TIME_MS)
                    .number(data.path(AuditLog.TIME_MS).asLong(event.appendMillis()));
            out.name("type").text(event.type()).name("user").text(event.user());
            out.name(AuditEvent.ADDRESS).text(data.path(AuditEvent.ADDRESS).asText());
            out.name(AuditEvent.COUNT).number(data.path(AuditEvent.COUNT).asLong(1));
            out.name(AuditLog.DESTRUCTIVE).flag(isDestructive);
            if (data.has(AuditLog.RESTORE_UNTIL_MS)) {
                out.name(AuditLog.RESTORE_UNTIL_MS)
                        .number(data.path(AuditLog.RESTORE_UNTIL_MS).asLong());
            }
            details.remove(List.of(
                    AuditLog.TIME_MS,
                    AuditEvent.ADDRESS,
                    AuditEvent.COUNT,
                    AuditLog.DESTRUCTIVE,
                    AuditLog.RESTORE_UNTIL_MS));
            out.name("details").beginObject();
            details.forEachEntry(
                    (name, value) -> out.name(name).any(value.isNumber() ? value.asLong() : value.asText()));
            out.endObject().endObject();
        }
    }
}
