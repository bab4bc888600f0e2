package io.synap.replication.log;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The background thread that fsyncs the log when the log writer does not: periodically, on request, or both.
 * Thread-safe. The interval does not depend on writes, and counts from the start of the previous fsync.
 */
final class WalSyncer implements Runnable {
    private final long intervalMillis;
    private final BooleanSupplier sync;

    // Guarded by this.
    private boolean requested;
    private boolean stopped;

    /** An interval of 0 disables the timer. The action returns whether the thread should continue. */
    WalSyncer(long intervalMillis, BooleanSupplier sync) {
        this.intervalMillis = intervalMillis;
        this.sync = sync;
    }

    synchronized void request() {
        requested = true;
        notifyAll();
    }

    /** Returns whether an fsync was requested, and clears the request. Used by a log that does not run this thread. */
    synchronized boolean takeRequest() {
        boolean wasRequested = requested;
        requested = false;
        return wasRequested;
    }

    synchronized void stop() {
        stopped = true;
        notifyAll();
    }

    @Override
    public void run() {
        boolean healthy = true;
        long startNanos = System.nanoTime();
        while (healthy && awaitNextSync(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos))) {
            startNanos = System.nanoTime();
            healthy = sync.getAsBoolean();
        }
    }

    @SuppressWarnings("WaitNotInLoop") // A spurious wake-up only causes an early sync.
    private synchronized boolean awaitNextSync(long elapsedMillis) {
        try {
            if (!requested && !stopped) {
                wait(intervalMillis == 0 ? 0 : Math.max(1, intervalMillis - elapsedMillis));
            }
        } catch (InterruptedException e) {
            // This thread is normally never interrupted; if it is, one more sync is safe.
            Thread.currentThread().interrupt();
        }
        requested = false;
        return !stopped;
    }
}
