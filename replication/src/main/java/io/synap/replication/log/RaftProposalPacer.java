package io.synap.replication.log;

import java.util.concurrent.TimeUnit;

/**
 * Decides when the leader proposes its next entry. An entry costs the members as much as hundreds of small records in
 * it, so concurrent clients should share one, as in a group commit. Thread-safe; the times are those of
 * {@link System#nanoTime}.
 *
 * <ul>
 *   <li>A small entry waits for the one before it, unless that is slow.
 *   <li>If records were waiting when an entry was committed, the next one also waits for the clients that were just
 *       answered, at most as long as that entry took.
 * </ul>
 *
 * A single client never waits, and neither does a large entry.
 */
final class RaftProposalPacer {
    static final int LARGE_BYTES = 64 << 10;
    static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    static final long LINGER_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2);

    private static final long LINGER_STEP_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    /** The interval of size checks for an entry that waits for its predecessor. */
    private static final long WAIT_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private int inFlight;
    private long proposedNanos;
    private long expectedBytes;
    private long lingerEndNanos;

    synchronized void proposed(long now) {
        inFlight++;
        proposedNanos = now;
        expectedBytes = 0;
    }

    /**
     * @param bytes the size of the entry's records
     * @param waitingBytes the size of the records that have not been proposed
     */
    synchronized void committed(long bytes, long waitingBytes, long now) {
        inFlight--;
        // Readers share one read barrier, so nothing more is to be expected of them.
        expectedBytes = waitingBytes == 0 || bytes <= WalRingBuffer.EMPTY_BYTES ? 0 : waitingBytes + bytes;
        lingerEndNanos = now + Math.min(now - proposedNanos, LINGER_NANOS_MAX);
    }

    /** After how many nanoseconds to ask again; 0 if the records that wait are to be proposed. */
    synchronized long delay(long waitingBytes, long now) {
        if (waitingBytes == 0 || waitingBytes >= LARGE_BYTES) {
            return 0;
        }
        if (inFlight > 0) {
            return now - proposedNanos < SLOW_NANOS ? WAIT_STEP_NANOS : 0;
        }
        return waitingBytes < expectedBytes && now - lingerEndNanos < 0 ? LINGER_STEP_NANOS : 0;
    }
}
