package io.synap.protocol.operation;

import io.synap.protocol.memory.RawMemory;

/**
 * The session fields of an encoded operation; they are stored before its key. Stateless.
 *
 * <pre>
 *  0  i64  session, first half
 *  8  i64  session, second half
 * 16  i64  number
 * 24  i64  answered below
 * 32  u16  part
 * 34  u16  reserved, 0
 * </pre>
 *
 * See {@link IdempotentRequestId} for what they mean.
 */
public final class IdempotencyHeader {
    public static final int BYTES = 36;

    private IdempotencyHeader() {}

    /** The session's first half. Like the other methods, valid only for operations with IN_SESSION. */
    public static long high(long operation) {
        return RawMemory.getLong(at(operation));
    }

    public static long low(long operation) {
        return RawMemory.getLong(at(operation) + 8);
    }

    public static long number(long operation) {
        return RawMemory.getLong(at(operation) + 16);
    }

    public static long answeredBelow(long operation) {
        return RawMemory.getLong(at(operation) + 24);
    }

    public static int part(long operation) {
        return RawMemory.getUnsignedShort(at(operation) + 32);
    }

    /** All fields as one object. */
    public static IdempotentRequestId stamp(long operation) {
        return new IdempotentRequestId(
                new IdempotencySessionId(high(operation), low(operation)),
                number(operation),
                answeredBelow(operation),
                part(operation));
    }

    /** Whether the fields are valid for a stamp. */
    static boolean isValid(long operation) {
        long answeredBelow = answeredBelow(operation);
        return (high(operation) | low(operation)) != 0 && answeredBelow >= 1 && answeredBelow <= number(operation);
    }

    /**
     * Copies an operation without a stamp and adds one; the copy is {@link #BYTES} longer. The ranges may overlap only
     * if the target is exactly that many bytes before the operation.
     */
    public static void copy(
            long operation, long target, long high, long low, long number, long answeredBelow, int part) {
        int flags = EncodedOperation.flags(operation);
        int length = EncodedOperation.length(operation);
        int head = EncodedOperation.prefixLength(flags);
        long at = target + head;
        if (at + BYTES != operation + head) {
            RawMemory.copy(operation + head, at + BYTES, length - head);
        }
        RawMemory.copy(operation, target, head);
        RawMemory.putShort(target + 2, (short) (flags | OperationFlags.IN_SESSION));
        RawMemory.putLong(at, high);
        RawMemory.putLong(at + 8, low);
        RawMemory.putLong(at + 16, number);
        RawMemory.putLong(at + 24, answeredBelow);
        RawMemory.putInt(at + 32, part);
    }

    private static long at(long operation) {
        return operation
                + EncodedOperation.prefixLength(EncodedOperation.flags(operation) & ~OperationFlags.IN_SESSION);
    }
}
