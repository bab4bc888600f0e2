package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Trim;

/**
 * Iterates over the events of an encoded ROOM_APPEND (a stream append) and finds each event's type field, without
 * allocation. {@link StreamOperationCodec} documents the layout. Confined to its owner, which reuses it. The
 * operation's native memory must stay valid during the iteration.
 */
public final class RoomAppendCursor {
    /** The size of the optional trim arguments that precede the events. */
    private static final int TRIM_BYTES = 1 + 3 * Long.BYTES;

    private final OperationBodyReader body = new OperationBodyReader();
    private int remainingEvents;
    private long typeAddress;
    private int typeLength;

    /** Starts before the first event. */
    public void wrap(long operation) {
        body.wrap(operation);
        // Skip the flag that says whether a missing room is created.
        body.skip(1);
        if (body.getByte() != Trim.By.NOTHING.code()) {
            body.skip(TRIM_BYTES);
        }
        remainingEvents = body.getInt();
    }

    /** Moves to the next event; false when there is none. */
    public boolean next() {
        if (remainingEvents == 0) {
            return false;
        }
        remainingEvents--;
        EventId.Kind kind = EventId.Kind.of(body.getByte());
        if (kind != EventId.Kind.AUTOMATIC) {
            body.skip(kind == EventId.Kind.EXPLICIT ? 2 * Long.BYTES : Long.BYTES);
        }
        int fieldCount = body.getInt();
        findType(body.nextBytesAddress(), fieldCount);
        return true;
    }

    private void findType(long fieldsAddress, int count) {
        long at = fieldsAddress;
        for (int i = 0; i < count; i++) {
            int code = RawMemory.getUnsignedByte(at++);
            // Well-known field names are stored as a code. Code 0 means that the name follows as text.
            if (code == 0) {
                at = skipLengthPrefixed(at);
            }
            if (code == StreamEventFieldFormat.EVENT) {
                typeLength = StreamEventFieldFormat.getVarint(at);
                typeAddress = at + StreamEventFieldFormat.varintBytes(typeLength);
                return;
            }
            at = skipLengthPrefixed(at);
        }
        typeAddress = fieldsAddress;
        typeLength = 0;
    }

    private static long skipLengthPrefixed(long at) {
        int length = StreamEventFieldFormat.getVarint(at);
        return at + StreamEventFieldFormat.varintBytes(length) + length;
    }

    /** The address of the current event's type. */
    public long typeAddress() {
        return typeAddress;
    }

    /** The length of the type in bytes; 0 if the event has none. */
    public int typeLength() {
        return typeLength;
    }
}
