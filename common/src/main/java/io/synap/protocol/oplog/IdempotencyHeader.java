package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;

/**
 * The idempotency session fields of an encoded operation, stored before its key. Stateless. {@link IdempotentRequestId}
 * explains their meaning.
 *
 * <pre>
 *  0  i64  session id, first half
 *  8  i64  session id, second half
 * 16  i64  request number
 * 24  i64  answeredBelow
 * 32  u16  part
 * 34  u16  reserved, 0
 * </pre>
 */
public final class IdempotencyHeader {
    /** The offset of the flags in an {@link EncodedOperation}. */
    private static final int FLAGS_OFFSET = 2;

    public static final int BYTES = 36;

    private IdempotencyHeader() {}

    /**
     * Returns the first half of the session id. In all accessors, {@code operation} is the native address of an
     * operation with the flag IN_SESSION.
     */
    public static long sessionIdHigh(long operation) {
        return RawMemory.getLong(headerAddress(operation));
    }

    public static long sessionIdLow(long operation) {
        return RawMemory.getLong(headerAddress(operation) + 8);
    }

    public static long requestNumber(long operation) {
        return RawMemory.getLong(headerAddress(operation) + 16);
    }

    public static long answeredBelow(long operation) {
        return RawMemory.getLong(headerAddress(operation) + 24);
    }

    public static int part(long operation) {
        return RawMemory.getUnsignedShort(headerAddress(operation) + 32);
    }

    /** All fields as one object. */
    public static IdempotentRequestId requestId(long operation) {
        return new IdempotentRequestId(
                new IdempotencySessionId(sessionIdHigh(operation), sessionIdLow(operation)),
                requestNumber(operation),
                answeredBelow(operation),
                part(operation));
    }

    /** Whether the fields form a valid {@link IdempotentRequestId}. */
    static boolean isValid(long operation) {
        long answeredBelow = answeredBelow(operation);
        return (sessionIdHigh(operation) | sessionIdLow(operation)) != 0
                && answeredBelow >= 1
                && answeredBelow <= requestNumber(operation);
    }

    /**
     * Copies an operation that has no idempotency header, and inserts one; the copy is {@link #BYTES} longer. The
     * ranges may overlap only if the target is exactly that many bytes before the operation.
     */
    public static void copyWithHeader(
            long operation,
            long target,
            long sessionIdHigh,
            long sessionIdLow,
            long requestNumber,
            long answeredBelow,
            int part) {
        int flags = EncodedOperation.flags(operation);
        int length = EncodedOperation.length(operation);
        int prefixLength = EncodedOperation.prefixLength(flags);
        long at = target + prefixLength;
        // Copy the key and the value, unless they are already in place.
        if (at + BYTES != operation + prefixLength) {
            RawMemory.copy(operation + prefixLength, at + BYTES, length - prefixLength);
        }
        RawMemory.copy(operation, target, prefixLength);
        RawMemory.putShort(target + FLAGS_OFFSET, (short) (flags | OperationFlags.IN_SESSION));
        RawMemory.putLong(at, sessionIdHigh);
        RawMemory.putLong(at + 8, sessionIdLow);
        RawMemory.putLong(at + 16, requestNumber);
        RawMemory.putLong(at + 24, answeredBelow);
        RawMemory.putInt(at + 32, part);
    }

    private static long headerAddress(long operation) {
        return operation
                + EncodedOperation.prefixLength(EncodedOperation.flags(operation) & ~OperationFlags.IN_SESSION);
    }
}
