package io.synap.protocol.operation;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.StreamOperation.EventId;
import io.synap.protocol.operation.StreamOperation.Trim;

/**
 * Iterates over the events of an encoded ROOM_APPEND and finds their types, without allocation. Confined to its owner,
 * which reuses it. The operation must stay in place meanwhile.
 */
public final class RoomAppendCursor {
    private static final int TRIM_BYTES = 1 + 3 * Long.BYTES;

    private final OperationBodyReader body = new OperationBodyReader();
    private int remaining;
    private long type;
    private int typeLength;

    /** Starts before the first event. */
    public void of(long operation) {
        body.of(operation);
        body.skip(1);
        if (body.getByte() != Trim.By.NOTHING.code()) {
            body.skip(TRIM_BYTES);
        }
        remaining = body.getInt();
    }

    /** Moves to the next event; false when there is none. */
    public boolean next() {
        if (remaining == 0) {
            return false;
        }
        remaining--;
        EventId.Kind kind = EventId.Kind.of(body.getByte());
        if (kind != EventId.Kind.AUTOMATIC) {
            body.skip(kind == EventId.Kind.EXPLICIT ? 2 * Long.BYTES : Long.BYTES);
        }
        int fields = body.getInt();
        findType(body.bytes(), fields);
        return true;
    }

    private void findType(long fields, int count) {
        long at = fields;
        for (int i = 0; i < count; i++) {
            int code = RawMemory.getUnsignedByte(at++);
            if (code == 0) {
                at = skipLengthPrefixed(at);
            }
            if (code == StreamEventFieldFormat.EVENT) {
                typeLength = StreamEventFieldFormat.varint(at);
                type = at + StreamEventFieldFormat.varintBytes(typeLength);
                return;
            }
            at = skipLengthPrefixed(at);
        }
        type = fields;
        typeLength = 0;
    }

    private static long skipLengthPrefixed(long at) {
        int length = StreamEventFieldFormat.varint(at);
        return at + StreamEventFieldFormat.varintBytes(length) + length;
    }

    /** The address of the current event's type. */
    public long type() {
        return type;
    }

    /** The length of the type in bytes; 0 if the event has none. */
    public int typeLength() {
        return typeLength;
    }
}
