package io.synap.monitoring.window;

import java.time.Clock;
import java.util.concurrent.TimeUnit;

/**
 * The watermark up to which windows may be closed. A closed window takes no record, so a clock that is a day ahead for
 * a moment would make all records late until midnight. This time therefore follows a step forward only when that has
 * lasted. Thread-safe.
 */
final class RollupWatermark {
    private static final long JUMP_MILLIS_MIN = TimeUnit.MINUTES.toMillis(1);
    private static final long JUMP_CONFIRMATION_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final Clock clock;
    /** The clock's offset from the elapsed time at the last sync. */
    private long clockOffsetMillis;
    /** The elapsed time at that moment. */
    private long lastSyncMillis;

    RollupWatermark(Clock clock) {
        this.clock = clock;
        syncToClock();
    }

    private static long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Takes the clock as it is, and returns its time. */
    synchronized long syncToClock() {
        long now = clock.millis();
        lastSyncMillis = monotonicMillis();
        clockOffsetMillis = now - lastSyncMillis;
        return now;
    }

    /** Must be called regularly, so that it knows when a step has happened. */
    synchronized long millis() {
        long elapsed = monotonicMillis();
        long expected = elapsed + clockOffsetMillis;
        boolean isUnconfirmedJump = clock.millis() - expected > JUMP_MILLIS_MIN && elapsed - lastSyncMillis < JUMP_CONFIRMATION_MILLIS;
        return isUnconfirmedJump ? expected : syncToClock();
    }
}
