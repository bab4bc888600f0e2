package io.synap.jobs;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a step repeatedly on a virtual thread. The step runs at least once a second, so that it notices wall clock
 * adjustments. Thread-safe.
 */
final class PollingLoop {
    private static final long PAUSE_MILLIS_MAX = 1000;

    private final String name;
    private final LongSupplier step;
    private final Logger log;
    private final Semaphore wakeups = new Semaphore(0);
    private volatile @Nullable Thread thread;

    /** @param step does the due work, and returns the milliseconds until more work is due */
    PollingLoop(String name, LongSupplier step) {
        this(name, step, LoggerFactory.getLogger(PollingLoop.class));
    }

    PollingLoop(String name, LongSupplier step, Logger log) {
        this.name = name;
        this.log = log;
        this.step = step;
    }

    synchronized void start() {
        if (thread == null) {
            Thread loopThread = Thread.ofVirtual().name("synap-jobs-" + name).unstarted(this::run);
            thread = loopThread;
            loopThread.start();
        }
    }

    void wake() {
        if (wakeups.availablePermits() == 0) {
            wakeups.release();
        }
    }

    /** Interrupts the loop without waiting. A running step may finish after this returns. */
    synchronized void stop() {
        Thread loopThread = thread;
        thread = null;
        if (loopThread != null) {
            loopThread.interrupt();
        }
    }

    private boolean isActiveLoopThread() {
        return Thread.currentThread().equals(thread);
    }

    private void run() {
        boolean isFailing = false;
        while (isActiveLoopThread()) {
            long pauseMillis = PAUSE_MILLIS_MAX;
            try {
                pauseMillis = Math.min(pauseMillis, step.getAsLong());
                isFailing = false;
            } catch (RuntimeException e) {
                // A full memory or disk can last for hours, so only the first failure in a row is logged.
                if (isActiveLoopThread() && !isFailing) {
                    log.warn("the job {} failed and will retry: {}", name, e.toString());
                }
                isFailing = true;
            }
            try {
                var _ = wakeups.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
