package io.synap.bench.load;

import java.util.concurrent.TimeUnit;

/**
 * Calculates when each request must be sent: request {@code n} at {@code start + n / rate}, independent of earlier
 * requests. It is always calculated from the start, so rounding errors do not accumulate. Confined to one thread.
 */
public final class FixedRateSchedule {
    private final long startNanos;
    private final double nanosPerRequest;
    private long issued;

    public FixedRateSchedule(long startNanos, double requestsPerSecond) {
        this.startNanos = startNanos;
        this.nanosPerRequest = TimeUnit.SECONDS.toNanos(1) / requestsPerSecond;
    }

    /** The scheduled time of the next request. */
    public long nextNanos() {
        return startNanos + (long) (issued * nanosPerRequest);
    }

    boolean isDue(long nowNanos) {
        return nextNanos() - nowNanos <= 0;
    }

    public void issue() {
        issued++;
    }
}
