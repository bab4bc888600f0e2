package io.synap.replication.raft;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether a follower suspects that its leader has failed. It does so after a long silence (the time without
 * contact with the leader), or as soon as the leader's port refuses a connection. A pause of the follower's own
 * process, such as a GC pause, does not count as silence. Thread-safe.
 */
final class LeaderFailureDetector {
    /** The silence after which a heartbeat is overdue. An idle leader sends one every 500 ms. */
    static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

    static final long SILENCE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(1_200);

    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long SHORT_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A tick that is later than this shows a pause of this process. */
    private static final long LATE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    private final LongSupplier clock;

    // Guarded by this.
    private long lastContactNanos;
    private long nextTickNanos;
    private long appendCount;
    private boolean streamClosed;
    private boolean connectionRefused;

    LeaderFailureDetector(LongSupplier clock) {
        this.clock = clock;
        lastContactNanos = clock.getAsLong();
        nextTickNanos = lastContactNanos;
    }

    /** Called when entries or a heartbeat arrive from the leader. */
    synchronized void onAppend() {
        lastContactNanos = clock.getAsLong();
        appendCount++;
        streamClosed = false;
        connectionRefused = false;
    }

    /**
     * Called when this member replies. The leader's heartbeat interval starts at that reply, which a slow disk delays.
     */
    synchronized void onReply() {
        lastContactNanos = clock.getAsLong();
    }

    synchronized void onStreamClosed() {
        streamClosed = true;
    }

    /**
     * Whether the caller should try to connect to the leader, because its AppendEntries stream has closed. A refused
     * connection shows that the leader's process has ended, without waiting for the timeout.
     */
    synchronized boolean needsProbe() {
        return streamClosed && !suspectsLeader();
    }

    synchronized long appendCount() {
        return appendCount;
    }

    /**
     * Records a refused connection to the leader, unless an append has arrived meanwhile.
     *
     * @param appendsBefore the {@link #appendCount} before the connection attempt
     */
    synchronized void onConnectionRefused(long appendsBefore) {
        connectionRefused |= appendCount == appendsBefore;
    }

    /**
     * Subtracts any pause of this process from the measured silence. Returns the nanoseconds until the next call; a
     * late call counts as a pause.
     */
    synchronized long tick(boolean hasLeader) {
        long now = clock.getAsLong();
        lastContactNanos = now - silenceNanos(now);
        long delay =
                hasLeader && (streamClosed || now - lastContactNanos >= OVERDUE_NANOS) ? SHORT_TICK_NANOS : TICK_NANOS;
        nextTickNanos = now + delay;
        return delay;
    }

    synchronized boolean isOverdue() {
        return connectionRefused || silenceNanos(clock.getAsLong()) >= OVERDUE_NANOS;
    }

    synchronized boolean suspectsLeader() {
        return connectionRefused || silenceNanos(clock.getAsLong()) >= SILENCE_NANOS_MAX;
    }

    private long silenceNanos(long now) {
        long pause = Math.max(0, now - nextTickNanos - LATE_NANOS_MAX);
        return Math.max(0, now - lastContactNanos - pause);
    }
}
