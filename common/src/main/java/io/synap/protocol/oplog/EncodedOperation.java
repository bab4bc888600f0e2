package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;

/**
 * The canonical binary form of an operation, which is one change of a shard. A stateless flyweight over raw memory that
 * the caller owns.
 *
 * <p>An operation is encoded once, when its request is handled. The engine executes these bytes, and the operation log,
 * replay, replicas and change feeds see the same bytes. The layout is therefore part of the on-disk format. The
 * accessors check nothing; replay validates with {@link #isWellFormed}. {@link OperationCodec} converts to the decoded
 * {@link Operation}.
 *
 * <pre>
 *  0  u8   type            {@link OperationType}
 *  1  u8   database        of a key or a room; otherwise 0
 *  2  u16  flags           {@link OperationFlags}
 *  4  u16  key length      bytes, 0 if the operation has no key
 *  6  u8   event           for notifications and the change feed; 0 for the default
 *  7  u8   reserved, 0
 *  8  u32  value length    bytes
 * 12  i64  deadline        only with HAS_DEADLINE
 *     i64  argument        only with HAS_ARGUMENT
 *     36 B session         only with IN_SESSION: {@link IdempotencyHeader}
 *     key                  the name of the key, queue, room or other target
 *     value                a plain value, or a body of fields from {@link OperationWriter}
 * </pre>
 */
public final class EncodedOperation {
    private static final int FLAGS_OFFSET = 2;
    private static final int KEY_LENGTH_OFFSET = 4;
    private static final int EVENT_OFFSET = 6;
    private static final int VALUE_LENGTH_OFFSET = 8;
    private static final int DATABASE_OFFSET = 1;
    public static final int HEADER_BYTES = 12;
    /** The maximum length of header, deadline, argument and session. */
    public static final int PREFIX_BYTES_MAX = HEADER_BYTES + 16 + IdempotencyHeader.BYTES;

    public static final int KEY_BYTES_MAX = 0xffff;

    /** The number of databases. */
    public static final int DATABASES = 16;

    private EncodedOperation() {}

    public static int event(long operation) {
        return RawMemory.getUnsignedByte(operation + EVENT_OFFSET);
    }

    public static void setEvent(long operation, int event) {
        RawMemory.putByte(operation + EVENT_OFFSET, (byte) event);
    }

    /**
     * Returns the feature level (data format version) from which the operation may be written. A new variant of an
     * existing type, such as one with a new flag, must be recognized here.
     */
    public static int featureLevel(long operation) {
        byte type = type(operation);
        boolean isExtended = hasFlag(operation, OperationFlags.EXTENDED)
                || (type == OperationType.QUEUE_CONFIGURE && QueueOperationCodec.hasExtendedSetting(operation));
        return isExtended ? OperationType.FEATURE_LEVEL_MESSAGE_KEYS : OperationType.featureLevel(type);
    }

    /** Whether the operation is a SKIP whose argument is an {@linkplain Incarnations incarnation}. */
    public static boolean startsIncarnation(long operation) {
        return type(operation) == OperationType.SKIP && hasFlag(operation, OperationFlags.HAS_ARGUMENT);
    }

    public static int database(long operation) {
        return RawMemory.getUnsignedByte(operation + DATABASE_OFFSET);
    }

    public static void setValueLength(long operation, int length) {
        RawMemory.putInt(operation + VALUE_LENGTH_OFFSET, length);
    }

    public static void setDatabase(long operation, int database) {
        RawMemory.putByte(operation + DATABASE_OFFSET, (byte) database);
    }

    public static byte type(long operation) {
        return RawMemory.getByte(operation);
    }

    public static int flags(long operation) {
        return RawMemory.getUnsignedShort(operation + FLAGS_OFFSET);
    }

    public static boolean hasFlag(long operation, int flag) {
        return (flags(operation) & flag) != 0;
    }

    static void addFlag(long operation, int flag) {
        RawMemory.putShort(operation + FLAGS_OFFSET, (short) (flags(operation) | flag));
    }

    public static int keyLength(long operation) {
        return RawMemory.getUnsignedShort(operation + KEY_LENGTH_OFFSET);
    }

    public static int valueLength(long operation) {
        return RawMemory.getInt(operation + VALUE_LENGTH_OFFSET);
    }

    /** Milliseconds since 1970, or 0 if the operation has no deadline. */
    public static long deadline(long operation) {
        return hasFlag(operation, OperationFlags.HAS_DEADLINE) ? RawMemory.getLong(operation + HEADER_BYTES) : 0;
    }

    /** The argument, or 0 if the operation has none. */
    public static long argument(long operation) {
        int flags = flags(operation);
        return (flags & OperationFlags.HAS_ARGUMENT) == 0
                ? 0
                : RawMemory.getLong(operation + HEADER_BYTES + ((flags & OperationFlags.HAS_DEADLINE) != 0 ? 8 : 0));
    }

    public static int prefixLength(int flags) {
        return HEADER_BYTES
                + ((flags & OperationFlags.HAS_DEADLINE) != 0 ? 8 : 0)
                + ((flags & OperationFlags.HAS_ARGUMENT) != 0 ? 8 : 0)
                + ((flags & OperationFlags.IN_SESSION) != 0 ? IdempotencyHeader.BYTES : 0);
    }

    /** Returns the address of the key. */
    public static long keyAddress(long operation) {
        return operation + prefixLength(flags(operation));
    }

    /** Returns the address of the value. */
    public static long valueAddress(long operation) {
        return keyAddress(operation) + keyLength(operation);
    }

    /** The length of the whole operation in bytes. */
    public static int length(long operation) {
        return prefixLength(flags(operation)) + keyLength(operation) + valueLength(operation);
    }

    /**
     * Returns the shard's sequence number after this operation, given the previous one. SKIP starts another epoch after
     * a crash or an incarnation after a recovery, and MOVE_LOAD catches up with the sequence of a migrated shard's source.
     */
    public static long sequenceAfter(long previousSequence, long operation) {
        return switch (type(operation)) {
            case OperationType.SKIP ->
                startsIncarnation(operation)
                        ? Math.max(previousSequence + 1, argument(operation))
                        : previousSequence + EpochSequenceNumbers.SKIPPED;
            case OperationType.MOVE_LOAD -> Math.max(previousSequence + 1, argument(operation));
            default -> previousSequence + 1;
        };
    }

    /** Writes everything before the key, without a session, and returns the address for the key. */
    public static long putPrefix(
            long target, byte type, int flags, int keyLength, int valueLength, long deadline, long argument) {
        RawMemory.putInt(target, (type & 0xff) | flags << 16);
        // Writing the u16 as an int also zeroes the event and reserved bytes.
        RawMemory.putInt(target + KEY_LENGTH_OFFSET, keyLength);
        RawMemory.putInt(target + VALUE_LENGTH_OFFSET, valueLength);
        long at = target + HEADER_BYTES;
        if ((flags & OperationFlags.HAS_DEADLINE) != 0) {
            RawMemory.putLong(at, deadline);
            at += 8;
        }
        if ((flags & OperationFlags.HAS_ARGUMENT) != 0) {
            RawMemory.putLong(at, argument);
            at += 8;
        }
        return at;
    }

    /**
     * Whether the bytes are one well-formed operation of exactly this length. Replay checks this; freshly encoded
     * operations need no check.
     */
    public static boolean isWellFormed(long operation, long length) {
        if (length < HEADER_BYTES) {
            return false;
        }
        return OperationType.isOperation(type(operation))
                && database(operation) < DATABASES
                && valueLength(operation) >= 0
                && prefixLength(flags(operation)) + (long) keyLength(operation) + valueLength(operation) == length
                && (!hasFlag(operation, OperationFlags.IN_SESSION) || IdempotencyHeader.isValid(operation));
    }
}
