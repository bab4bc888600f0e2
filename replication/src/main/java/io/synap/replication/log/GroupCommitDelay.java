package io.synap.replication.log;

/**
 * Chooses the pause between two fsyncs under {@link FsyncPolicy#ALWAYS}, like PostgreSQL's {@code commit_delay}. Confined
 * to the log writer's thread.
 *
 * <p>Without a pause, an fsync takes only the writes that arrived during the previous one, however many clients there
 * are, and the fsyncs take CPU time from the event loops. During a pause, the clients that were just answered can join
 * the next fsync. Few writers, or one that waits for each pipeline's replies, are never delayed.
 */
final class GroupCommitDelay {
    static final long PAUSE_NANOS_MAX = 300_000;

    /** An fsync of fewer records shows that too few clients write for a pause to collect more. */
    static final int RECORDS_MIN = 8;

    private boolean hadWaitingWrites;

    /**
     * Returns the pause after an fsync.
     *
     * @param records the number of records that it has synced
     * @param hasWaitingWrites whether other writes arrived while it ran
     */
    long pauseNanos(long fsyncNanos, long records, boolean hasWaitingWrites) {
        // After a pause, all clients may have shared this fsync, so the previous one counts too.
        boolean hasConcurrentWriters = hasWaitingWrites || hadWaitingWrites;
        hadWaitingWrites = hasWaitingWrites;
        return hasConcurrentWriters && records >= RECORDS_MIN ? Math.min(fsyncNanos / 2, PAUSE_NANOS_MAX) : 0;
    }
}
