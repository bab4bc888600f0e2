package io.synap.jobs;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats a step on a virtual thread, at least once a second, so that it notices a clock that was set. Thread-safe. */
final class PollingLoop {
    private static final long PAUSE_MILLIS_MAX = 1000;

    private final String name;
    private final LongSupplier step;
    private final Logger log;
    private final Semaphore wakes = new Semaphore(0);
    private volatile @Nullable Thread thread;

    /** @param step returns the milliseconds until it has more to do */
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
            Thread own = Thread.ofVirtual().name("synap-jobs-" + name).unstarted(this::run);
            thread = own;
            own.start();
        }
    }

    void wake() {
        if (wakes.availablePermits() == 0) {
            wakes.release();
        }
    }

    /** A step that runs can still end afterwards. */
    synchronized void stop() {
        Thread own = thread;
        thread = null;
        if (own != null) {
            own.interrupt();
        }
    }

    private boolean isCurrent() {
        return Thread.currentThread().equals(thread);
    }

    private void run() {
        boolean isFailing = false;
        while (isCurrent()) {
            long pause = PAUSE_MILLIS_MAX;
            try {
                pause = Math.min(pause, step.getAsLong());
                isFailing = false;
            } catch (RuntimeException failed) {
                // A full memory or disk can last for hours, so only the first failure in a row is logged.
                if (isCurrent() && !isFailing) {
                    log.warn("the {} of jobs has failed, and tries again: {}", name, failed.toString());
                }
                isFailing = true;
            }
            try {
                var _ = wakes.tryAcquire(pause, TimeUnit.MILLISECONDS);
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
