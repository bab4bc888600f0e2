package io.synap.replication.replica;

import java.util.function.LongSupplier;

/** Limits the bytes sent per second. It computes delays, and never blocks. Confined to one thread. */
final class BandwidthLimiter {
    private static final double NANOS_PER_SECOND = 1e9;
    /** The maximum idle time that is credited, so that a short pause does not lower the rate. */
    private static final long BURST_NANOS_MAX = 100_000_000;

    private final LongSupplier bytesPerSecondMax;
    private final LongSupplier nanoClock;
    private long nextSendNanos;

    BandwidthLimiter(LongSupplier bytesPerSecondMax, LongSupplier nanoClock) {
        this.bytesPerSecondMax = bytesPerSecondMax;
        this.nanoClock = nanoClock;
        this.nextSendNanos = nanoClock.getAsLong();
    }

    /** The delay before the next send; 0 if it can be sent now. */
    long pauseNanos() {
        return Math.max(0, nextSendNanos - nanoClock.getAsLong());
    }

    void recordSent(long bytes) {
        long rate = bytesPerSecondMax.getAsLong();
        if (rate > 0) {
            nextSendNanos = Math.max(nextSendNanos, nanoClock.getAsLong() - BURST_NANOS_MAX)
                    + (long) (bytes * NANOS_PER_SECOND / rate);
        }
    }
}
