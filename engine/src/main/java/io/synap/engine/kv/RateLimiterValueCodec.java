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

    /** When the limiter in an entry is full again; -1 if the entry has another value. */
    static long fullAt(long entry) {
        int length = KeyValueEntry.valueLength(entry) - PREFIX.length;
        if (length <= 0 || KeyValueEntry.isLarge(entry)) {
            return -1;
        }
        long value = KeyValueEntry.value(entry);
        long digits = value + PREFIX.length;
        boolean is = RawMemory.same(value, PREFIX.length, PREFIX) && RespText.isLong(digits, length);
        return is ? Math.max(-1, RespText.toLong(digits, length)) : -1;
    }

    /** Writes the value and returns its length. */
    static int put(long target, long fullAt) {
        RawMemory.copy(PREFIX, 0, target, PREFIX.length);
        return (int) (RespText.putLong(target + PREFIX.length, fullAt) - target);
    }
}
