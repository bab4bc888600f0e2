package io.synap.engine.retry;

import io.synap.engine.memory.SizeClasses;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;

/**
 * The failed deliveries of an event: the last error and the last few attempts. Stateless flyweight over a block's
 * address.
 *
 * <pre>
 *  0  i32  length of the error
 *  4  i32  number of attempts
 *  8  attempts, the oldest first: i64 end, i32 number of the consumer, i32 cause
 *     the error
 * </pre>
 */
public final class DeliveryFailureHistory {
    /** The maximum attempts recorded. */
    public static final int ATTEMPTS_MAX = 8;

    /** The lease expired. */
    public static final int LEASE_EXPIRED = 1;
    /** The consumer gave it back. */
    public static final int NACKED = 2;

    public static final int REJECTED = 3;
    /** The event had been removed from the room. */
    public static final int GONE = 4;

    public static final int BYTES_MAX = 8 + ATTEMPTS_MAX * 16 + ErrorTextTruncator.BYTES_MAX;
    private static final int HEADER_BYTES = 8;
    private static final int ATTEMPT_BYTES = 16;

    private DeliveryFailureHistory() {}

    /** The number of remembered attempts; 0 for address 0. */
    public static int attempts(long failures) {
        return failures == 0 ? 0 : RawMemory.getInt(failures + 4);
    }

    /** When an attempt ended, in milliseconds since 1970. */
    public static long endedAt(long failures, int attempt) {
        return RawMemory.getLong(at(failures, attempt));
    }

    /** The number of the consumer that made the attempt. */
    public static int consumer(long failures, int attempt) {
        return RawMemory.getInt(at(failures, attempt) + 8);
    }

    /** The cause: {@link #LEASE_EXPIRED} to {@link #GONE}. */
    public static int cause(long failures, int attempt) {
        return RawMemory.getInt(at(failures, attempt) + 12);
    }

    public static int errorLength(long failures) {
        return failures == 0 ? 0 : RawMemory.getInt(failures);
    }

    public static long error(long failures) {
        return at(failures, attempts(failures));
    }

    public static int bytes(long failures) {
        return failures == 0 ? 0 : HEADER_BYTES + attempts(failures) * ATTEMPT_BYTES + errorLength(failures);
    }

    /** The size of its block. */
    public static int usedBytes(long failures) {
        return failures == 0 ? 0 : SizeClasses.blockBytes(bytes(failures));
    }

    /**
     * A new block with one more attempt; the old one is freed unless it is 0. Without a new error the last one is kept.
     */
    public static long with(
            SlabAllocator slab, long before, long endedAt, int consumer, int cause, long error, int errorLength) {
        int kept = Math.min(attempts(before), ATTEMPTS_MAX - 1);
        int dropped = attempts(before) - kept;
        boolean fresh = errorLength > 0;
        int length = fresh ? ErrorTextTruncator.keptBytes(error, errorLength) : errorLength(before);
        long after = slab.allocate(HEADER_BYTES + (kept + 1) * ATTEMPT_BYTES + length);
        RawMemory.putInt(after, length);
        RawMemory.putInt(after + 4, kept + 1);
        if (kept > 0) {
            RawMemory.copy(at(before, dropped), at(after, 0), (long) kept * ATTEMPT_BYTES);
        }
        long last = at(after, kept);
        RawMemory.putLong(last, endedAt);
        RawMemory.putInt(last + 8, consumer);
        RawMemory.putInt(last + 12, cause);
        if (length > 0) {
            RawMemory.copy(fresh ? error : error(before), error(after), length);
        }
        if (before != 0) {
            slab.free(before);
        }
        return after;
    }

    /** Whether the error contains this text. */
    public static boolean errorContains(long failures, byte[] part) {
        int last = errorLength(failures) - part.length;
        for (int from = 0; from <= last; from++) {
            if (RawMemory.same(error(failures) + from, part.length, part)) {
                return true;
            }
        }
        return part.length == 0;
    }

    private static long at(long failures, int attempt) {
        return failures + HEADER_BYTES + (long) attempt * ATTEMPT_BYTES;
    }
}
