package io.synap.server.cluster.membership;

import io.synap.server.cluster.membership.LeadershipTransfer.Reason;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Decides when a leader tries to transfer its leadership because of its disk (decision 104). Confined to one thread. */
final class DiskHandoverPolicy {
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The longer retry interval for a full disk. Such a transfer does not require a better successor, so the leadership
     * could otherwise bounce between full members.
     */
    static final long FULL_RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanoClock;
    private long nextAttemptNanos;
    private long nextDiskFullAttemptNanos;

    DiskHandoverPolicy(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        nextAttemptNanos = nanoClock.getAsLong();
        nextDiskFullAttemptNanos = nextAttemptNanos;
    }

    /**
     * Returns the reason for a transfer that the caller must start, or null if none is due.
     *
     * @param isSlow whether a quorum of followers has much faster disks
     */
    @Nullable
    Reason nextAttempt(boolean isSlow, boolean isFull, boolean isBelowReserve) {
        long now = nanoClock.getAsLong();
        if (isFull && now - nextDiskFullAttemptNanos >= 0) {
            nextDiskFullAttemptNanos = now + FULL_RETRY_NANOS;
            nextAttemptNanos = now + RETRY_NANOS;
            return Reason.DISK_FULL;
        }
        if (!(isSlow || isFull || isBelowReserve) || now - nextAttemptNanos < 0) {
            return null;
        }
        nextAttemptNanos = now + RETRY_NANOS;
        // Between DISK_FULL attempts, a full disk is treated as DISK_RESERVE, which requires a successor with free
        // space.
        return isSlow ? Reason.SLOW_DISK : Reason.DISK_RESERVE;
    }
}
