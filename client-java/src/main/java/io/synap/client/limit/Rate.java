package io.synap.client.limit;

import java.time.Duration;
import java.util.Objects;

/**
 * A rate limit. Immutable.
 *
 * @param count the number of tokens per period
 * @param burst the maximum number of tokens that can be taken at once
 */
public record Rate(long count, Duration period, long burst) {
    public Rate {
        Objects.requireNonNull(period, "period");
        if (count < 1 || burst < 1 || period.toMillis() < 1) {
            throw new IllegalArgumentException("count, period and burst must be positive");
        }
    }

    /** Creates a rate of {@code count} tokens per period, with a burst size of {@code count}. */
    public static Rate of(long count, Duration period) {
        return new Rate(count, period, count);
    }

    /** Returns a copy with a different burst size. */
    public Rate burst(long burstSize) {
        return new Rate(count, period, burstSize);
    }
}
