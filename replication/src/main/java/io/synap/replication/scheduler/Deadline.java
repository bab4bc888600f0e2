package io.synap.replication.scheduler;

import java.time.Duration;
import java.util.function.LongSupplier;

/** The end of a timeout on the monotonic clock, from {@link ClusterScheduler#deadline}. Immutable. */
public final class Deadline {
    private final LongSupplier nanoClock;
    private final long endNanos;

    Deadline(LongSupplier nanoClock, Duration timeout) {
        this.nanoClock = nanoClock;
        this.endNanos = nanoClock.getAsLong() + timeout.toNanos();
    }

    public boolean isExpired() {
        return remainingNanos() == 0;
    }

    /** Returns the time until the deadline, or 0 if it has expired. */
    public long remainingNanos() {
        return Math.max(0, endNanos - nanoClock.getAsLong());
    }
}
