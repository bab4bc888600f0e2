package io.synap.engine.stream;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.RunId;

/**
 * Where the fields of a sealed event are. It takes their place in the {@link StoredStreamEvent}. Stateless flyweight over the event's
 * address.
 *
 * <pre>
 *  0  i64  the run, high half
 *  8  i64  the run, low half
 * 16  i32  length of the run's content
 * 20  i32  position of the fields in the content
 * 24  i32  their length
 * 28  i32  the event's index in the run; {@link #ISOLATED} for a dead letter whose run contains only dead letters
 * </pre>
 */
final class SealedEventReference {
    static final int BYTES = 32;
    static final int ISOLATED = -1;

    private SealedEventReference() {}

    static void write(long event, SealedRun run, int position, int length, int index) {
        long at = StoredStreamEvent.body(event);
        moveTo(event, run.id, index);
        RawMemory.putInt(at + 16, run.contentLength);
        RawMemory.putInt(at + 20, position);
        RawMemory.putInt(at + 24, length);
    }

    /** Refers to the same range of another run. */
    static void moveTo(long event, RunId run, int index) {
        long at = StoredStreamEvent.body(event);
        RawMemory.putLong(at, run.high());
        RawMemory.putLong(at + 8, run.low());
        RawMemory.putInt(at + 28, index);
    }

    static RunId run(long event) {
        long at = StoredStreamEvent.body(event);
        return new RunId(RawMemory.getLong(at), RawMemory.getLong(at + 8));
    }

    static int contentLength(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + 16);
    }

    static int position(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + 20);
    }

    static int length(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + 24);
    }

    static int index(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + 28);
    }
}
