package io.synap.server.lifecycle;

import io.synap.server.core.topology.LeaderTracker;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tolerates a failing readiness condition for as long as a request would wait for a leader, so that an election does
 * not take all members out of a load balancer. A condition that has never held gets no grace period. Thread-safe.
 */
final class ReadinessGracePeriod {
    static final long NANOS = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX);

    private final LongSupplier clock;

    /** Guarded by this. */
    private long endNanos;

    /** @param clock in nanoseconds */
    ReadinessGracePeriod(LongSupplier clock) {
        this.clock = clock;
        this.endNanos = clock.getAsLong();
    }

    /** Records whether the condition holds, and returns whether it has held within the grace period. */
    synchronized boolean observe(boolean holds) {
        long now = clock.getAsLong();
        if (holds) {
            endNanos = now + NANOS;
        }
        return now - endNanos < 0;
    }
}
