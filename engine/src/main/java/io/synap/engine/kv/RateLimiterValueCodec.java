package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;

/**
 * The value of a rate limiter: {@code gcra:} and the time at which it is full again, in nanoseconds since 1970. Thread-safe,
 * no state.
 */
final class RateLimiterValueCodec {
    private static final byte[] PREFIX = {'g', 'c', 'r', 'a', ':'};

    static final int BYTES_MAX = PREFIX.length + RespText.LONG_DIGITS_MAX;

    private RateLimiterValueCodec() {}

    /**
     * Returns the time at which the rate limiter in this entry is full again, or -1 if the entry is not a rate limiter.
     */
    static long fullAt(long entry) {
        int length = KeyValueEntry.valueLength(entry) - PREFIX.length;
        if (length <= 0 || KeyValueEntry.isLarge(entry)) {
            return -1;
        }
        long value = KeyValueEntry.value(entry);
        long digits = value + PREFIX.length;
        boolean isLimiter = RawMemory.contentEquals(value, PREFIX.length, PREFIX) && RespText.isLong(digits, length);
        return isLimiter ? Math.max(-1, RespText.toLong(digits, length)) : -1;
    }

    /** Writes the value and returns its length. */
    static int put(long target, long fullAt) {
        RawMemory.copy(PREFIX, 0, target, PREFIX.length);
        return (int) (RespText.putLong(target + PREFIX.length, fullAt) - target);
    }
}
