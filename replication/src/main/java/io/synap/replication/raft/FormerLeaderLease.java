package io.synap.replication.raft;

import io.synap.replication.log.ReplicatedLog;
import java.util.function.LongSupplier;

/**
 * The latest end of an earlier leader's read lease. A lease begins at the proposal of an entry that is then committed. Each later leader
 * has received that entry after its proposal, or had it at its start. Thread-safe.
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

    /** The leader of a term transfers the leadership. It uses no lease for the rest of that term, also if the transfer fails. */
    synchronized void onTransfer(long term) {
        successorTerm = term + 1;
    }

    /** How long the leader of a term has to wait before it serves. */
    synchronized long remainingNanos(long term) {
        return term == successorTerm ? 0 : Math.max(0, receivedNanos + WAIT_NANOS - clock.getAsLong());
    }
}
