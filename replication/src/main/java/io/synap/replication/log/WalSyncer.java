package io.synap.replication.log;

import java.util.function.BooleanSupplier;

/**
 * The thread that syncs if the writer does not do it: at intervals, on request, or both. Thread-safe. The interval does
 * not depend on writes.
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

    /** For a log without this thread: whether a sync was requested since the last call. */
    synchronized boolean takeRequest() {
        boolean taken = requested;
        requested = false;
        return taken;
    }

    synchronized void stop() {
        stopped = true;
        notifyAll();
    }

    @Override
    public void run() {
        boolean healthy = true;
        while (healthy && awaitTurn()) {
            healthy = sync.getAsBoolean();
        }
    }

    @SuppressWarnings("WaitNotInLoop") // A spurious wake-up only causes an early sync.
    private synchronized boolean awaitTurn() {
        try {
            if (!requested && !stopped) {
                wait(intervalMillis);
            }
        } catch (InterruptedException e) {
            // This thread is normally never interrupted; if it is, one more sync is safe.
            Thread.currentThread().interrupt();
        }
        requested = false;
        return !stopped;
    }
}
