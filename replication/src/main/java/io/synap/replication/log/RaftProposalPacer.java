package io.synap.replication.log;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when the leader proposes its next Raft entry. The fixed cost of an entry equals that of hundreds of small
 * records, so concurrent clients should share one, as in a group commit. Thread-safe; all times come from
 * {@link System#nanoTime}.
 *
 * <p>At a distance, a commit mostly waits for the network. Small entries then overlap at even intervals, as many as fit
 * into one round trip. Commits that take longer than that make the entries larger, not more. On a fast network:
 *
 * <ul>
 * <li>A small entry waits for the commit of the previous entry, unless that commit is slow.
 * <li>If records are waiting when an entry commits, several clients are writing. The next entry then lingers (like
 * Kafka's linger.ms) until the clients that just got their replies have written again, at most as long as the last
 * commit took.
 * <li>If that entry collected all expected records, none is waiting when it commits. The next entry lingers anyway,
 * because the fastest client would otherwise get an entry of its own.
 * </ul>
 *
 * <p>A single client never waits, and neither does a large entry.
 *
 * <p>Reads share a round of heartbeats in the same way: the next round waits for the previous one. A write never waits for
 * such a round.
 */
final class RaftProposalPacer {
    static final int LARGE_BYTES = 64 << 10;
    static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    static final long LINGER_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    /** The shortest interval between small entries that overlap, which bounds their CPU time. */
    static final long SPACING_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);

    /** The shortest round trip at which small entries overlap. */
    static final long DISTANT_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

    /** The interval of size checks for an entry that waits for its predecessor. */
    private static final long WAIT_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final AtomicLong waitingRecords = new AtomicLong();

    /** The number of records for which the next entry lingers; 0 if it does not. */
    private volatile long expectedRecords;

    /** The most small entries in flight, unless a commit is slow. Written under this. */
    private volatile int overlapMax = 1;

    /** The log position of the round of heartbeats that reads wait for; 0 for none. Written under this. */
    private volatile long confirmingPosition;

    // Guarded by this.
    private long nextConfirmationNanos;
    private long spacingNanos;
    private int inFlight;
    private long proposedNanos;
    private long proposedRecords;

    /** Whether the last proposed entry lingered for several records and got all of them. */
    private boolean allExpectedArrived;

    private long lingerEndNanos;

    /**
     * Counts an appended write. Read barriers and digests are not counted, because their commit triggers no further
     * write.
     */
    void onAppend() {
        waitingRecords.incrementAndGet();
    }

    /** Adapts to the network round trip to a quorum. */
    synchronized void setRoundTrip(long nanos) {
        int inFlightMax = ReplicatedLog.IN_FLIGHT_MAX;
        // One entry more than the round trip holds covers the time of the disk.
        spacingNanos = Math.clamp(nanos / (inFlightMax - 1), SPACING_NANOS_MIN, SLOW_NANOS);
        overlapMax = nanos < DISTANT_NANOS ? 1 : (int) Math.min(inFlightMax, nanos / spacingNanos + 1);
    }

    /** The most small entries that overlap; 1 on a fast network. */
    int overlapMax() {
        return overlapMax;
    }

    synchronized void onProposed(long now) {
        inFlight++;
        confirmingPosition = 0;
        proposedNanos = now;
        proposedRecords = waitingRecords.getAndSet(0);
        allExpectedArrived = expectedRecords > 1 && proposedRecords >= expectedRecords;
        expectedRecords = 0;
    }

    synchronized void onConfirmationRequested(long position, long now) {
        confirmingPosition = position;
        nextConfirmationNanos = now + (overlapMax == 1 ? SLOW_NANOS : spacingNanos);
    }

    synchronized void onConfirmed(long position) {
        if (position >= confirmingPosition) {
            confirmingPosition = 0;
        }
    }

    /** Records a commit. Must be called before the entry's clients get their replies. */
    synchronized void onCommitted(long now) {
        inFlight--;
        long waiting = waitingRecords.get();
        if (inFlight == 0 && overlapMax == 1 && (waiting > 0 || allExpectedArrived)) {
            expectedRecords = waiting + proposedRecords;
            lingerEndNanos = now + Math.min(now - proposedNanos, LINGER_NANOS_MAX);
        }
    }

    /** Whether several clients are expected to write again before the next entry's linger time ends. */
    synchronized boolean expectsRecords(long now) {
        return inFlight > 0
                ? allExpectedArrived && now - proposedNanos < SLOW_NANOS
                : expectedRecords > 0 && now - lingerEndNanos < 0;
    }

    /**
     * Returns whether a lingering entry has collected enough records or bytes, or a write has joined the reads that wait
     * for their round. Takes no lock.
     */
    boolean endsLinger(long waitingBytes) {
        if (confirmingPosition != 0 && waitingRecords.get() > 0) {
            return true;
        }
        long expected = expectedRecords;
        return expected > 0 && (waitingRecords.get() >= expected || waitingBytes >= LARGE_BYTES);
    }

    /** The nanoseconds to wait, unless a commit or {@link #endsLinger} comes first; 0 if the waiting records are to be proposed. */
    synchronized long delayNanos(long waitingBytes, long now) {
        if (waitingBytes >= LARGE_BYTES) {
            return 0;
        }
        if (confirmingPosition != 0 && waitingRecords.get() == 0 && now - nextConfirmationNanos < 0) {
            return nextConfirmationNanos - now;
        }
        if (inFlight > 0 && inFlight < overlapMax) {
            return Math.clamp(proposedNanos + spacingNanos - now, 0, WAIT_STEP_NANOS);
        }
        if (inFlight > 0) {
            return now - proposedNanos < SLOW_NANOS ? WAIT_STEP_NANOS : 0;
        }
        return waitingRecords.get() < expectedRecords ? Math.max(0, lingerEndNanos - now) : 0;
    }
}
