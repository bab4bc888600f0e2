package io.synap.monitoring.window;

import java.time.Clock;
import java.util.concurrent.TimeUnit;

/**
 * The watermark up to which windows may be closed. It follows a forward clock jump only after the jump has persisted.
 * Closed windows take no records, so a clock that is briefly a day ahead would otherwise make all records late until
 * midnight. Thread-safe.
 */
final class RollupWatermark {
    private static final long JUMP_MILLIS_MIN = TimeUnit.MINUTES.toMillis(1);
    private static final long JUMP_CONFIRMATION_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final Clock clock;
    /** The wall clock minus the monotonic clock at the last sync. */
    private long clockOffsetMillis;
    /** The monotonic time of the last sync. */
    private long lastSyncMillis;

    RollupWatermark(Clock clock) {
        this.clock = clock;
        syncToClock();
    }

    private static long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Accepts the wall clock unconditionally and returns its time. */
    synchronized long syncToClock() {
        long now = clock.millis();
        lastSyncMillis = monotonicMillis();
        clockOffsetMillis = now - lastSyncMillis;
        return now;
    }

    /** Returns the watermark. Must be called regularly, so that the age of a clock jump is known. */
    synchronized long millis() {
        long elapsed = monotonicMillis();
        long expected = elapsed + clockOffsetMillis;
        boolean isUnconfirmedJump =
                clock.millis() - expected > JUMP_MILLIS_MIN && elapsed - lastSyncMillis < JUMP_CONFIRMATION_MILLIS;
        return isUnconfirmedJump ? expected : syncToClock();
    }
}
