package io.synap.replication.scheduler;

import java.time.Duration;

/** The delay between attempts. It grows by {@code step} with each failure, up to {@code max}. Immutable. */
public record Backoff(Duration step, Duration max) {
    public Backoff {
        if (!step.isPositive() || max.compareTo(step) < 0) {
            throw new IllegalArgumentException("a backoff needs 0 < step <= max, but has " + step + " and " + max);
        }
    }

    /** Returns a backoff that does not grow. */
    public static Backoff fixed(Duration delay) {
        return new Backoff(delay, delay);
    }

    /** Returns the delay after the given number of consecutive failures, which is at least 1. */
    public Duration delay(int failures) {
        Duration delay = step.multipliedBy(failures);
        return delay.compareTo(max) < 0 ? delay : max;
    }
}
