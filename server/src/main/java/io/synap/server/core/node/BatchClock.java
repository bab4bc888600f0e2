package io.synap.server.core.node;

import io.synap.server.core.time.NodeClock;

/**
 * Caches the time of an accessor's current batch, and converts between the engine's monotonic time and wall-clock time.
 * Confined to the accessor's thread.
 */
final class BatchClock {
    private final NodeClock clock;
    private long now;
    private long wallOffsetMillis;
    /** The batch time at which the wall-clock offset was read. */
    private long wallOffsetReadAt = -1;

    BatchClock(NodeClock clock) {
        this.clock = clock;
    }

    long tick() {
        now = clock.now();
        return now;
    }

    /** See {@link ShardAccessor#toWall}. */
    long toWall(long stateMillis) {
        return stateMillis == 0 ? 0 : saturatingAdd(stateMillis, wallOffsetMillis());
    }

    /** See {@link ShardAccessor#ofWall}. */
    long ofWall(long wallMillis) {
        return Math.max(1, saturatingAdd(Math.max(0, wallMillis), -wallOffsetMillis()));
    }

    private static long saturatingAdd(long millis, long deltaMillis) {
        return millis > Long.MAX_VALUE - Math.max(0, deltaMillis) || millis == Long.MAX_VALUE
                ? Long.MAX_VALUE
                : millis + deltaMillis;
    }

    private long wallOffsetMillis() {
        if (wallOffsetReadAt != now) {
            wallOffsetMillis = clock.currentClientOffsetMillis();
            wallOffsetReadAt = now;
        }
        return wallOffsetMillis;
    }
}
