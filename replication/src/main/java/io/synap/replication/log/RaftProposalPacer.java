package io.synap.replication.log;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when the leader proposes its next entry. An entry costs the members as much as hundreds of small records in
 * it, so concurrent clients should share one, as in a group commit. Thread-safe; the times are those of
 * {@link System#nanoTime}.
 *
 * <ul>
 *   <li>A small entry waits for the one before it, unless that is slow.
 *   <li>If records were waiting when an entry was committed, clients are concurrent. The next entry lingers until the clients that
 *       were just answered have written again, at most as long as that entry took.
 *   <li>If they all did, they share one entry and no record waits at its commit. They still count as concurrent; otherwise the first of
 *       them would get an entry of its own.
 * </ul>
 *
 * A single client never waits, and neither does a large entry.
 */
final class RaftProposalPacer {
    static final int LARGE_BYTES = 64 << 10;
    static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    static final long LINGER_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    /** The interval of size checks for an entry that waits for its predecessor. */
    private static final long WAIT_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final AtomicLong waitingRecords = new AtomicLong();

    /** The number of records for which the next entry lingers; 0 if it does not. */
    private volatile long expectedRecords;

    // Guarded by this.
    private int inFlight;
    private long proposedNanos;
    private long proposedRecords;
    private boolean allReturned;
    private long lingerEndNanos;

    /** Counts a write. Read barriers and digests do not count, because no further one follows from their commit. */
    void appending() {
        waitingRecords.incrementAndGet();
    }

    synchronized void proposed(long now) {
        inFlight++;
        proposedNanos = now;
        proposedRecords = waitingRecords.getAndSet(0);
        allReturned = expectedRecords > 1 && proposedRecords >= expectedRecords;
        expectedRecords = 0;
    }

    /** Must be called before the entry's clients are answered. */
    synchronized void committed(long now) {
        inFlight--;
        long waiting = waitingRecords.get();
        if (inFlight == 0 && (waiting > 0 || allReturned)) {
            expectedRecords = waiting + proposedRecords;
            lingerEndNanos = now + Math.min(now - proposedNanos, LINGER_NANOS_MAX);
        }
    }

    /** Whether an entry lingers and has what it waits for. Takes no lock. */
    boolean endsLinger(long waitingBytes) {
        long expected = expectedRecords;
        return expected > 0 && (waitingRecords.get() >= expected || waitingBytes >= LARGE_BYTES);
    }

    /** The nanoseconds to wait, unless a commit or {@link #endsLinger} comes first; 0 if the waiting records are to be proposed. */
    synchronized long delay(long waitingBytes, long now) {
        if (waitingBytes >= LARGE_BYTES) {
            return 0;
        }
        if (inFlight > 0) {
            return now - proposedNanos < SLOW_NANOS ? WAIT_STEP_NANOS : 0;
        }
        return waitingRecords.get() < expectedRecords ? Math.max(0, lingerEndNanos - now) : 0;
    }
}
