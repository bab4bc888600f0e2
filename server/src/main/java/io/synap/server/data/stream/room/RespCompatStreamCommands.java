package io.synap.server.data.stream.room;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.RespStreamReader;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The commands of the hivellm/synap-compatible API on rooms: SCREATE, SGETORCREATE, SREAD, and SPUBLISH with an event. SCONFIGURE
 * is SGETORCREATE with settings.
 * Payloads are stored as JSON text without a change. Confined to one event loop.
 */
final class RespCompatStreamCommands {
    private static final int READ_EVENTS_DEFAULT = 100;
    private static final int READ_EVENTS_MAX = 1000;
    private static final int READ_BYTES_MAX = 1024 * 1024;
    private static final List<String> OPTIONS = List.of("MAXLEN", "MAXBYTES", "MAXAGE", "MEMORYBYTES");

    private final StreamService streamService;
    private final RespStreamReader reader;
    private final StreamLimits limits;
    private final StreamEventCopyBuffer batch;
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();

    RespCompatStreamCommands(StreamService streamService, RespStreamReader reader, StreamLimits limits) {
        this.streamService = streamService;
        this.reader = reader;
        this.batch = new StreamEventCopyBuffer(reader.access());
        this.limits = limits;
    }

    void register(RespCommandTable table) {
        table.add(StreamDescriptors.CREATE_ROOM, call -> {
            if (!call.replyIfRejected(createOrConfigure(call, Mode.CREATE))) {
                call.reply().ok();
            }
        });
        table.add(StreamDescriptors.GET_OR_CREATE, this::createOrChange);
        table.add(StreamDescriptors.SCONFIGURE, this::createOrChange);
        table.add(StreamDescriptors.CONSUME, this::read);
    }

    private void createOrChange(RespCommandContext call) {
        OperationOutcome outcome = createOrConfigure(call, Mode.EITHER);
        if (!call.replyIfRejected(outcome)) {
            call.reply().simple(outcome.number() == 1 ? "CREATED" : "EXISTS");
        }
    }

    private OperationOutcome createOrConfigure(RespCommandContext call, Mode mode) {
        Settings settings = parseSettings(call, mode);
        NativeRange room = call.checkedName(1);
        // As in the HTTP API, a key with the same name does not prevent creating the room.
        boolean isMissing = reader.open(room.toArray()) == null;
        reader.close();
        if (isMissing) {
            limits.checkCanCreateRoom(call.loop().node().engine());
        }
        return streamService.configure(room, mode, settings);
    }

    /** Parses {@code [MAXLEN count] [MAXBYTES bytes] [MAXAGE milliseconds] [MEMORYBYTES bytes]}. */
    private static Settings parseSettings(RespCommandContext call, Mode mode) {
        Map<String, Long> values = new HashMap<>();
        for (int position = 2; position < call.count(); position += 2) {
            int index = position;
            String option = OPTIONS.stream()
                    .filter(name -> call.is(index, name))
                    .findFirst()
                    .orElse(null);
            if (option == null && position == 2 && mode == Mode.CREATE) {
                // The hivellm/synap-compatible API has further arguments, which have no effect.
                break;
            }
            if (option == null || position + 1 == call.count()) {
                throw RespCommandContext.syntaxError();
            }
            values.put(option, call.integer(position + 1));
        }
        return new Settings(
                values.get("MAXLEN"), values.get("MAXBYTES"), values.get("MAXAGE"), null, values.get("MEMORYBYTES"));
    }

    /**
     * SPUBLISH room event data: replies with the event's offset. The data is JSON text, so a long number is not marked
     * as a string, which SREAD would return in quotes.
     */
    void publish(RespCommandContext call) {
        call.requirePublish(true);
        streamService.beginAppend(call.checkedName(1), /* create= */ false);
        streamService.beginEvent();
        streamService.field(StreamEventFieldFormat.EVENT, call.argument(2));
        streamService.field(StreamEventFieldFormat.DATA, call.argument(3));
        OperationOutcome outcome = streamService.append(event -> {});
        if (!call.replyIfRejected(outcome)) {
            call.reply().integer(outcome.itemNumber(0));
        }
    }

    /** SREAD room subscriber offset [limit]: an offset after the last event gives an empty reply. */
    private void read(RespCommandContext call) {
        long from = call.integer(3);
        long limit = call.count() > 4 ? call.integer(4) : READ_EVENTS_DEFAULT;
        if (from < 0 || limit < 1) {
            throw new SynapException(ErrorCode.OFFSET_OUT_OF_RANGE);
        }
        int countMax = (int) Math.min(limit, READ_EVENTS_MAX);
        StreamRoom room = reader.openToRead(call.checkedName(1));
        try {
            if (room == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            batch.begin(reader.access().lockedShard().streams(), countMax, READ_BYTES_MAX);
            if (from < room.nextOffset()) {
                // Find the end of the page without reading the events' fields. A negative result means the end of the
                // room.
                long end = room.readOutlines(
                        from, room.nextOffset() - 1, countMax, READ_BYTES_MAX, ShardAccessor.noSink());
                reader.access()
                        .historyReader()
                        .readAll(
                                room,
                                /* backwards= */ false,
                                from,
                                (end < 0 ? room.nextOffset() : end) - 1,
                                countMax,
                                batch);
            }
        } finally {
            reader.close();
        }
        write(call.reply());
        batch.clear();
    }

    private void write(RespReplyEncoder reply) {
        reply.array(batch.count());
        for (int i = 0; i < batch.count(); i++) {
            reply.map(5);
            reply.bulk("id");
            reply.bulk(StreamIdCodec.text(batch.millis(i), batch.sequence(i)));
            reply.bulk("offset");
            reply.integer(batch.offset(i));
            reply.bulk("event");
            reply.bulk(seek(i, StreamEventFieldFormat.EVENT) ? value() : new byte[0]);
            reply.bulk("data");
            reply.bulk(data(i));
            reply.bulk("timestamp");
            reply.integer(batch.time(i));
        }
    }

    /** Moves {@link #fields} to the field with this code in one event of the batch, and returns whether it exists. */
    private boolean seek(int index, int code) {
        return fields.of(batch.fields(index), batch.fieldsLength(index)).seek(code);
    }

    private byte[] value() {
        return RawMemory.toArray(fields.valueAddress(), fields.valueLength());
    }

    /** The JSON text; a value that was stored as a plain string gets quotes. */
    private byte[] data(int index) {
        if (seek(index, StreamEventFieldFormat.DATA_TEXT)) {
            String text = new String(value(), StandardCharsets.UTF_8);
            String quoted = '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
            return quoted.getBytes(StandardCharsets.UTF_8);
        }
        return seek(index, StreamEventFieldFormat.DATA) ? value() : "null".getBytes(StandardCharsets.US_ASCII);
    }
}
