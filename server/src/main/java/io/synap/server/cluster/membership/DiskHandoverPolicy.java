package io.synap.server.cluster.membership;

import io.synap.server.cluster.membership.LeadershipTransfer.Reason;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader tries to transfer its leadership because of its disk, and how much disk space a successor needs
 * (decision 104). Confined to one thread.
 */
final class DiskHandoverPolicy {
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The free space that a successor needs. It is well above the level at which a disk counts as full, so that members
     * whose disks fill at the same rate do not pass the leadership around.
     */
    static final long SUCCESSOR_BYTES_MIN = 64 << 20;

    private final LongSupplier nanoClock;
    private long nextAttemptNanos;

    DiskHandoverPolicy(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        nextAttemptNanos = nanoClock.getAsLong();
    }

    /** Whether the pause after the last attempt is over. */
    boolean isAttemptAllowed() {
        return nanoClock.getAsLong() - nextAttemptNanos >= 0;
    }

    /**
     * Returns the reason for a transfer that the caller must start, or null if none is due.
     *
     * @param isSlow whether a quorum of followers has much faster disks
     * @param isFull whether the disk is full, or has had no space for a large write
     */
    @Nullable
    Reason nextAttempt(boolean isSlow, boolean isFull, boolean isBelowReserve) {
        if (!(isSlow || isFull || isBelowReserve) || !isAttemptAllowed()) {
            return null;
        }
        nextAttemptNanos = nanoClock.getAsLong() + RETRY_NANOS;
        if (isFull) {
            return Reason.DISK_FULL;
        }
        return isSlow ? Reason.SLOW_DISK : Reason.DISK_RESERVE;
    }

    /**
     * Whether a voter has the disk space to take over.
     *
     * @param logSpaceBytes its free space; empty if it is unknown, and {@code isBelowReserve} then decides
     * @param refusedBytes the size of a write that the leader has refused for lack of space; 0 for none
     */
    static boolean hasSpaceToLead(
            Reason reason, OptionalLong logSpaceBytes, boolean isBelowReserve, long refusedBytes) {
        return logSpaceBytes.isPresent()
                ? logSpaceBytes.getAsLong() >= SUCCESSOR_BYTES_MIN + refusedBytes
                : reason != Reason.DISK_FULL || !isBelowReserve;
    }
}
