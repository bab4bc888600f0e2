package io.synap.replication.raft;

import java.util.Arrays;

/**
 * Measures how long Raft entries take to reach the disk of one member. It times one entry at a time, so a flush that never ends is measured
 * too. Not thread-safe.
 *
 * <p>Time is the number of calls of {@link #tick}. A process that is paused or short of CPU ticks less often, so it does not mistake that
 * delay for the latency of a disk.
 */
final class FlushLatency {
    static final long TICK_MILLIS = 100;
    static final int WINDOW_TICKS = 60;

    private static final long SLOW_MILLIS = 300;
    private static final int FASTER_FACTOR = 4;

    /** The latency at each of the last ticks. */
    private final long[] window = new long[WINDOW_TICKS];

    private long ticks;

    /** The Raft index of the entry whose flush is being timed. */
    private long timedIndex = -1;

    private long previousFlushIndex = -1;
    private long waitedMillis;
    private long completedMillis;

    /**
     * Takes one sample.
     *
     * @param lastIndex the last entry that the member has to store
     * @param flushIndex the last entry on its disk
     */
    void tick(long lastIndex, long flushIndex) {
        // The log may have been truncated.
        timedIndex = Math.min(timedIndex, lastIndex);
        if (flushIndex < timedIndex) {
            waitedMillis += TICK_MILLIS;
        } else {
            // Keep the previous measurement while the log is idle.
            if (waitedMillis > 0 || flushIndex > previousFlushIndex) {
                completedMillis = waitedMillis;
            }
            waitedMillis = 0;
            timedIndex = lastIndex;
        }
        previousFlushIndex = flushIndex;
        window[(int) (ticks++ % WINDOW_TICKS)] = millis();
    }

    /** The latency of the last timed entry, or the wait of the current one if that is longer. */
    long millis() {
        return Math.max(waitedMillis, completedMillis);
    }

    /** Whether the disk is slow, and has been slow for half of the window. */
    boolean isSlow() {
        return millis() >= SLOW_MILLIS && medianMillis() >= SLOW_MILLIS;
    }

    /** Whether a whole window shows that the disk is not slow. */
    boolean isFast() {
        return ticks >= WINDOW_TICKS && Math.max(millis(), medianMillis()) < SLOW_MILLIS;
    }

    /** Whether the other disk is slow and this one is several times faster, both at present and over a whole window. */
    boolean isMuchFasterThan(FlushLatency other) {
        return other.isSlow()
                && ticks >= WINDOW_TICKS
                && FASTER_FACTOR * Math.max(millis(), medianMillis()) <= Math.min(other.millis(), other.medianMillis());
    }

    private long medianMillis() {
        long[] sorted = window.clone();
        Arrays.sort(sorted);
        return sorted[WINDOW_TICKS / 2];
    }
}
