package io.synap.server.cluster.membership;

import io.synap.server.cluster.membership.LeadershipTransfer.Reason;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Decides when a leader tries to transfer its leadership because of its disk (decision 104). Confined to one thread. */
final class DiskHandoverPolicy {
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A transfer for a full disk needs no better successor, so full members could take turns. */
    static final long FULL_RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier clock;
    private long nextNanos;
    private long nextFullNanos;

    /** @param clock in nanoseconds */
    DiskHandoverPolicy(LongSupplier clock) {
        this.clock = clock;
        nextNanos = clock.getAsLong();
        nextFullNanos = nextNanos;
    }

    /**
     * The reason for an attempt that the caller must start; null if none is due.
     *
     * @param isSlow whether a quorum of followers is much faster
     */
    @Nullable
    Reason nextAttempt(boolean isSlow, boolean isFull, boolean isBelowReserve) {
        long now = clock.getAsLong();
        if (isFull && now - nextFullNanos >= 0) {
            nextFullNanos = now + FULL_RETRY_NANOS;
            nextNanos = now + RETRY_NANOS;
            return Reason.DISK_FULL;
        }
        if (!(isSlow || isFull || isBelowReserve) || now - nextNanos < 0) {
            return null;
        }
        nextNanos = now + RETRY_NANOS;
        return isSlow ? Reason.SLOW_DISK : Reason.DISK_RESERVE;
    }
}
