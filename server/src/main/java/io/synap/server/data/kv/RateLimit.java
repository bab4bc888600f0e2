package io.synap.server.data.kv;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/**
 * A token bucket's parameters: a burst of {@code limit}, and one token each {@code intervalNanos}. Token counts are
 * expressed as the time needed to refill them, as in the generic cell rate algorithm (GCRA). Immutable.
 */
public record RateLimit(long limit, long intervalNanos) {
    private static final long NANOS_PER_MILLI = 1_000_000;
    /**
     * The longest refill time, 100 years. It keeps timestamps in epoch nanoseconds within 64 bits, which overflow in
     * the year 2262.
     */
    private static final long FILL_MILLIS_MAX = 100L * 365 * 86_400_000;

    /**
     * The result of an attempt to take tokens.
     *
     * @param limit the burst size
     * @param remaining the tokens that are still available
     * @param retryAfterNanos the time until the requested quantity is available; 0 if it was granted, -1 if it exceeds
     *     the limit
     * @param resetAfterNanos the time until the bucket is full again
     */
    public record AcquireResult(
            boolean allowed, long limit, long remaining, long retryAfterNanos, long resetAfterNanos) {}

    /**
     * @param rate the tokens per period
     * @throws SynapException INVALID_ARGUMENT
     */
    public static RateLimit of(long limit, long rate, long periodMillis) {
        if (!KvFields.BURST.isInRange(limit)
                || !KvFields.RATE.isInRange(rate)
                || !KvFields.PERIOD_MS.isInRange(periodMillis)) {
            throw invalid("rate, period and burst of a limiter must be positive");
        }
        if (periodMillis > FILL_MILLIS_MAX) {
            throw invalid("the period of a limiter is at most 100 years");
        }
        long intervalNanos = periodMillis * NANOS_PER_MILLI / rate;
        if (intervalNanos < 1) {
            throw invalid("a limiter allows at most " + NANOS_PER_MILLI + " per millisecond");
        }
        if (intervalNanos > FILL_MILLIS_MAX * NANOS_PER_MILLI / limit) {
            throw invalid("a limiter must be full again within 100 years");
        }
        return new RateLimit(limit, intervalNanos);
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    long capacityNanos() {
        return limit * intervalNanos;
    }

    /**
     * Returns the refill time of a quantity. Above the limit it exceeds the capacity, so that the request is refused.
     */
    long costNanos(long quantity) {
        if (!KvFields.QUANTITY.isInRange(quantity)) {
            throw invalid("the quantity must not be negative");
        }
        return Math.min(quantity, limit + 1) * intervalNanos;
    }

    /** @param resetNanos the time until the limiter is full, after the attempt */
    AcquireResult toResult(boolean allowed, long quantity, long resetNanos) {
        long availableNanos = capacityNanos() - resetNanos;
        long retryNanos = allowed ? 0 : quantity > limit ? -1 : costNanos(quantity) - availableNanos;
        return new AcquireResult(allowed, limit, availableNanos / intervalNanos, retryNanos, resetNanos);
    }
}
