package io.synap.engine.session;

import io.synap.protocol.memory.RawMemory;

/**
 * The cached result of one operation. Stateless flyweight over the result's address, which is valid under the
 * shard's lock and until the shard's next change.
 *
 * <pre>
 *  0  u32  total length in bytes
 *  4  u16  part
 *  6  u8   kind of the returned data
 *  7  u8   type of the operation
 *  8  i64  number of the request
 * 16  i64  the outcome's number
 * 24  i64  the outcome's version
 * 32  only if there is more: u32 number of items, the items, the returned data; see {@link IdempotentResultWriter}
 * </pre>
 */
final class IdempotentResult {
    static final int HEAD_BYTES = 32;

    /** The operation returned nothing. */
    static final int NOTHING = 0;
    /** An entry without its key. */
    static final int ENTRY = 1;
    /** The ids of events, one for each item. */
    static final int EVENT_IDS = 2;
    /** The result was too large to be cached, or an erasure has overwritten it. */
    static final int DISCARDED = 3;

    /** The reply of a whole request: its length (u32) and its bytes. */
    static final int REPLY = 4;

    private IdempotentResult() {}

    static int length(long result) {
        return RawMemory.getInt(result);
    }

    static int part(long result) {
        return RawMemory.getUnsignedShort(result + 4);
    }

    static int dataKind(long result) {
        return RawMemory.getUnsignedByte(result + 6);
    }

    static byte type(long result) {
        return RawMemory.getByte(result + 7);
    }

    static long number(long result) {
        return RawMemory.getLong(result + 8);
    }

    static long outcomeNumber(long result) {
        return RawMemory.getLong(result + 16);
    }

    static long version(long result) {
        return RawMemory.getLong(result + 24);
    }

    /** Whether the result has a key's value or a reply, which can quote any data. */
    static boolean hasValue(long result) {
        if (dataKind(result) == REPLY && NoOpRecordCodec.isNoOp(result)) {
            // The reply is the result of the no-op. It follows the number of items, which is 0, and its own length.
            return hasValue(result + HEAD_BYTES + 2 * Integer.BYTES);
        }
        return dataKind(result) == ENTRY || dataKind(result) == REPLY;
    }

    /** Marks the result as discarded, and overwrites its data with zeros. It keeps its length. */
    static void discardData(long result) {
        RawMemory.putByte(result + 6, (byte) DISCARDED);
        RawMemory.fill(result + HEAD_BYTES, length(result) - HEAD_BYTES, (byte) 0);
    }

    /** Writes everything before the items, except the length. */
    static void putHead(long result, byte type, long number, int part, int dataKind, long outcomeNumber, long version) {
        RawMemory.putInt(result + 4, part | dataKind << 16 | (type & 0xff) << 24);
        RawMemory.putLong(result + 8, number);
        RawMemory.putLong(result + 16, outcomeNumber);
        RawMemory.putLong(result + 24, version);
    }
}
