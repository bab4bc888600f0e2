package io.synap.server.core.node;

import io.synap.server.core.time.NodeClock;

/**
 * The time of an accessor's current batch, on the scale of all times in the state. Confined to the thread of that
 * accessor.
 */
final class BatchClock {
    private final NodeClock time;
    private long now;
    private long wallAhead;
    /** The batch for which that was read. */
    private long wallAheadAt = -1;

    BatchClock(NodeClock time) {
        this.time = time;
    }

    long tick() {
        now = time.now();
        return now;
    }

    /** See {@link ShardAccessor#toWall}. */
    long toWall(long stateMillis) {
        return stateMillis == 0 ? 0 : shift(stateMillis, wallAhead());
    }

    /** See {@link ShardAccessor#ofWall}. */
    long ofWall(long wallMillis) {
        return Math.max(1, shift(Math.max(0, wallMillis), -wallAhead()));
    }

    private static long shift(long millis, long by) {
        return millis > Long.MAX_VALUE - Math.max(0, by) || millis == Long.MAX_VALUE ? Long.MAX_VALUE : millis + by;
    }

    private long wallAhead() {
        if (wallAheadAt != now) {
            wallAhead = time.wallAheadMillis();
            wallAheadAt = now;
        }
        return wallAhead;
    }
}
