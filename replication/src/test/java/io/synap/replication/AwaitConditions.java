package io.synap.replication;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for conditions that other threads make true. Thread-safe, no state. */
public final class AwaitConditions {
    private static final long SECONDS_MAX = 30;

    private AwaitConditions() {}

    /** Returns when the condition is true, and fails if it is not within half a minute. */
    public static void awaitTrue(BooleanSupplier condition) {
        awaitTrue(SECONDS_MAX, condition);
    }

    /** As above, for what takes longer. */
    public static void awaitTrue(long secondsMax, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(secondsMax);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("timeout after " + secondsMax + " s");
            }
            LockSupport.parkNanos(1_000_000);
        }
    }
}
