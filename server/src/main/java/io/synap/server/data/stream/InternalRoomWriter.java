package io.synap.server.data.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * Appends server-generated events to rooms. Confined to one thread, which may block until the operation log has
 * capacity.
 */
public final class InternalRoomWriter {
    /** The log space that an operation needs in addition to its room name and its events. */
    public static final int OVERHEAD_BYTES = 512;

    /** The metadata {@code source} of the events. */
    public static final String SOURCE = "synap";

    private final ShardAccessor access;
    private final StreamService streams;
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString value = new NativeByteString();
    private final JsonResultEncoder json = new JsonResultEncoder(256);

    public InternalRoomWriter(StreamService streams) {
        this.streams = streams;
        this.access = streams.access();
    }

    /** A sequence of calls to this writer, run by {@link InternalRoomWriter#execute}. */
    public interface Writes {
        void run() throws InterruptedException;
    }

    /**
     * Executes the writes without waiting for fsync. That is safe because this thread sends no replies, and readers of
     * the rooms wait for the sync themselves.
     */
    public void execute(Writes writes) throws InterruptedException {
        access.refreshClockAndBudget();
        try {
            writes.run();
        } finally {
            access.endBatch();
            access.discardAwaitedPosition();
        }
    }

    /**
     * Creates a room or changes its settings. With {@link Mode#CREATE}, an existing room stays as it is.
     *
     * @throws SynapException OUT_OF_MEMORY, OVERLOADED, STORAGE_FAILED
     */
    public void configure(byte[] room, Mode mode, Settings settings) throws InterruptedException {
        access.awaitLogSpace(room.length + OVERHEAD_BYTES);
        throwIfRejected(streams.configure(name.set(room), mode, settings));
    }

    /** Starts an event; {@link #field} and {@link #append} follow. */
    public InternalRoomWriter begin(byte[] room, String event, Map<String, Object> data) {
        streams.beginAppend(name.set(room), /* create= */ true).beginEvent();
        json.clear();
        json.any(data);
        return field(StreamEventFieldFormat.EVENT, event)
                .field(StreamEventFieldFormat.DATA, json.toArray())
                .field(StreamEventFieldFormat.SOURCE, SOURCE);
    }

    /** Adds a field, unless the text is empty. */
    public InternalRoomWriter field(int code, String text) {
        return text.isEmpty() ? this : field(code, text.getBytes(StandardCharsets.UTF_8));
    }

    private InternalRoomWriter field(int code, byte[] content) {
        streams.field(code, value.set(content));
        return this;
    }

    /** @throws SynapException as {@link #configure} */
    public void append() throws InterruptedException {
        access.awaitLogSpace(streams.encodedBytes() + OVERHEAD_BYTES);
        throwIfRejected(streams.append(ShardAccessor.noSink()));
    }

    /** @throws SynapException as {@link #configure} */
    public void remove(byte[] room, EventId id) throws InterruptedException {
        access.awaitLogSpace(room.length + OVERHEAD_BYTES);
        throwIfRejected(streams.remove(name.set(room), List.of(id)));
    }

    private static void throwIfRejected(OperationOutcome outcome) {
        ErrorCode rejection = outcome.rejection();
        if (rejection != null && rejection != ErrorCode.ROOM_EXISTS) {
            throw new SynapException(rejection);
        }
    }
}
