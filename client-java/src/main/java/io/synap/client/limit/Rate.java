package io.synap.client.limit;

import java.time.Duration;
import java.util.Objects;

/**
 * A rate limit. Immutable.
 *
 * @param count how many times in each period
 * @param burst how many times at once
 */
public record Rate(long count, Duration period, long burst) {
    public Rate {
        Objects.requireNonNull(period, "period");
        if (count < 1 || burst < 1 || period.toMillis() < 1) {
            throw new IllegalArgumentException("count, period and burst must be positive");
        }
    }

    /** So many times in each period, and also all of them at once. */
    public static Rate of(long count, Duration period) {
        return new Rate(count, period, count);
    }

    /** The same rate with another number of times at once. */
    public Rate burst(long times) {
        return new Rate(count, period, times);
    }
}
