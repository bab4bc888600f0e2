package io.synap.replication.raft;

import io.synap.replication.log.ReplicatedLog;
import java.util.function.LongSupplier;

/**
 * Tracks the latest time at which a former leader's read lease can end. A lease starts when an entry is proposed that
 * is later committed. Every later leader received that entry after its proposal, or already had it at startup, so the
 * time of receipt bounds the start of the lease. Thread-safe.
 */
final class FormerLeaderLease {
    /** A tenth longer than the lease, for clocks with different rates. */
    static final long WAIT_NANOS = ReplicatedLog.LEASE_NANOS_MAX * 11 / 10;

    private final LongSupplier clock;

    // Guarded by this.
    private long receivedNanos;
    private long successorTerm;

    FormerLeaderLease(LongSupplier clock) {
        this.clock = clock;
        receivedNanos = clock.getAsLong();
    }

    /** Called before entries are added to the log. */
    synchronized void onEntries() {
        receivedNanos = clock.getAsLong();
    }

    /**
     * Records that the leader of this term is transferring its leadership. That leader uses no lease for the rest of
     * the term, even if the transfer fails.
     */
    synchronized void onTransfer(long term) {
        successorTerm = term + 1;
    }

    /** How long the leader of a term has to wait before it serves. */
    synchronized long remainingNanos(long term) {
        return term == successorTerm ? 0 : Math.max(0, receivedNanos + WAIT_NANOS - clock.getAsLong());
    }
}
