package io.synap.server.data.stream.event;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.stream.StreamDescriptors;
import java.nio.charset.StandardCharsets;

/** Handles the commands that find related events in all rooms. Confined to one event loop. */
public final class EventCorrelationHandlers {
    private final StreamServiceAdapter adapter;
    private final CorrelationIdSearch correlationSearch;
    private final NativeByteString id = new NativeByteString();

    public EventCorrelationHandlers(StreamServiceAdapter adapter, CorrelationIdSearch correlationSearch) {
        this.adapter = adapter;
        this.correlationSearch = correlationSearch;
    }

    public void register(CommandRegistry registry) {
        registry.add(StreamDescriptors.CORRELATED, this::correlated)
                .add(StreamDescriptors.DESCENDANTS, this::descendants);
    }

    private void correlated(CommandCall call) {
        RequestParameters query = call.arguments();
        String correlation = query.textOrNull(StreamDescriptors.CORRELATION_ID);
        if (correlation == null) {
            throw JsonObjectReader.invalid("'correlation_id' is missing");
        }
        correlationSearch.searchAllRooms(
                call, correlation, query.textOrNull(CommonCommandFields.CURSOR), adapter.pageLimit(query));
    }

    private void descendants(CommandCall call) {
        call.name(0, id, StreamDescriptors.ID.name());
        String event = RoomIdentity.text(RoomIdentity.unescaped(id.toArray()));
        RoomIdentity.GlobalEventId eventId = RoomIdentity.GlobalEventId.parse(event);
        adapter.room.set(RoomIdentity.unescaped(eventId.room().getBytes(StandardCharsets.UTF_8)));
        call.accessFilter().require(adapter.room);
        adapter.withRoom(room -> requireExisted(room, eventId));
        RequestParameters query = call.arguments();
        CausationTreeSearch search = new CausationTreeSearch(
                adapter,
                call.accessFilter(),
                event,
                query.textOrNull(CommonCommandFields.CURSOR),
                adapter.pageLimit(query));
        search.respond(call);
    }

    /** The room may have removed the event, but it must have existed. */
    private static boolean requireExisted(StreamRoom room, RoomIdentity.GlobalEventId eventId) {
        if (room.epoch() != eventId.epoch() || !room.everContained(eventId.offset())) {
            throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
        }
        return true;
    }
}
