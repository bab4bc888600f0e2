package io.synap.replication.replica;

import java.util.function.LongSupplier;

/** Limits how many bytes are sent per second, without waiting itself. Confined to one thread. */
final class BandwidthLimiter {
    private static final double NANOS = 1e9;
    /** Unused time counts up to this, so that a short pause does not lower the rate. */
    private static final long SAVED_NANOS_MAX = 100_000_000;

    private final LongSupplier bytesPerSecondMax;
    private final LongSupplier nanos;
    private long freeAt;

    BandwidthLimiter(LongSupplier bytesPerSecondMax, LongSupplier nanos) {
        this.bytesPerSecondMax = bytesPerSecondMax;
        this.nanos = nanos;
        this.freeAt = nanos.getAsLong();
    }

    /** The delay before the next send; 0 if it can be sent now. */
    long pauseNanos() {
        return Math.max(0, freeAt - nanos.getAsLong());
    }

    void spend(long bytes) {
        long rate = bytesPerSecondMax.getAsLong();
        if (rate > 0) {
            freeAt = Math.max(freeAt, nanos.getAsLong() - SAVED_NANOS_MAX) + (long) (bytes * NANOS / rate);
        }
    }
}
