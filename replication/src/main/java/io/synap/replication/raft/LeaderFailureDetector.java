package io.synap.replication.raft;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Decides whether a follower suspects its leader. A pause of the follower does not count as silence. Thread-safe. */
final class LeaderFailureDetector {
    /** An idle leader sends a heartbeat every 500 ms. */
    static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

    static final long SILENCE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(1_200);

    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long SHORT_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A tick that is later than this shows a pause of this process. */
    private static final long LATE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    private final LongSupplier clock;

    // Guarded by this.
    private long heardNanos;
    private long nextTickNanos;
    private long appends;
    private boolean streamClosed;
    private boolean refused;

    LeaderFailureDetector(LongSupplier clock) {
        this.clock = clock;
        heardNanos = clock.getAsLong();
        nextTickNanos = heardNanos;
    }

    /** The leader has sent entries or a heartbeat. */
    synchronized void onAppend() {
        heardNanos = clock.getAsLong();
        appends++;
        streamClosed = false;
        refused = false;
    }

    /** The leader's heartbeat interval begins at this member's last reply, which a slow disk delays. */
    synchronized void onReply() {
        heardNanos = clock.getAsLong();
    }

    synchronized void onStreamClosed() {
        streamClosed = true;
    }

    /** Whether a connection attempt can show that the leader's process has ended. */
    synchronized boolean needsProbe() {
        return streamClosed && !suspects();
    }

    synchronized long appends() {
        return appends;
    }

    /** @param appendsBefore the {@link #appends} before the connection attempt */
    synchronized void onConnectionRefused(long appendsBefore) {
        refused |= appends == appendsBefore;
    }

    /** Silence grows only while this is called in time. Returns the nanoseconds until the next call. */
    synchronized long tick(boolean hasLeader) {
        long now = clock.getAsLong();
        heardNanos = now - silenceNanos(now);
        long delay = hasLeader && (streamClosed || now - heardNanos >= OVERDUE_NANOS) ? SHORT_TICK_NANOS : TICK_NANOS;
        nextTickNanos = now + delay;
        return delay;
    }

    synchronized boolean isOverdue() {
        return refused || silenceNanos(clock.getAsLong()) >= OVERDUE_NANOS;
    }

    synchronized boolean suspects() {
        return refused || silenceNanos(clock.getAsLong()) >= SILENCE_NANOS_MAX;
    }

    private long silenceNanos(long now) {
        long pause = Math.max(0, now - nextTickNanos - LATE_NANOS_MAX);
        return Math.max(0, now - heardNanos - pause);
    }
}
