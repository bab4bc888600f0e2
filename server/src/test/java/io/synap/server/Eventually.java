package io.synap.server;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for what other threads bring about, and not for a time. */
public final class Eventually {
    private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(90);
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(25);

    private Eventually() {}

    /** Asks again and again; fails when it does not become true for long, or the test's time is over. */
    public static void until(BooleanSupplier condition) {
        until(NANOS_MAX, PAUSE_NANOS_MIN, condition);
    }

    /** As {@link #until}, for a question that can fail. */
    public static void holds(Callable<Boolean> condition) {
        until(() -> {
            try {
                return condition.call();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
    }

    /** As {@link #until}, for a question that would take the CPU from those who are waited for, such as a new connection. */
    public static void untilAskingRarely(BooleanSupplier condition) {
        until(NANOS_MAX, PAUSE_NANOS_MAX, condition);
    }

    /** As {@link #untilAskingRarely}, for a condition that can take longer than the usual limit. */
    public static void within(Duration limit, BooleanSupplier condition) {
        until(limit.toNanos(), PAUSE_NANOS_MAX, condition);
    }

    private static void until(long nanosMax, long pauseNanosMin, BooleanSupplier condition) {
        long began = System.nanoTime();
        while (!condition.getAsBoolean()) {
            long waited = System.nanoTime() - began;
            if (waited > nanosMax) {
                throw new AssertionError("the condition did not become true");
            }
            // The backoff leaves the CPU to the awaited threads, and adds at most an eighth to a long wait.
            LockSupport.parkNanos(Math.clamp(waited / 8, pauseNanosMin, PAUSE_NANOS_MAX));
            if (Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException("the test's time is over");
            }
        }
    }
}
