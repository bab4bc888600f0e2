package io.synap.client.work;

import io.synap.client.callback.Guard;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Runs a task at regular intervals on a virtual thread until it is closed. Thread-safe. */
public final class Rhythm implements AutoCloseable {
    private final long intervalNanos;
    private final Runnable task;
    private boolean closed;

    private Rhythm(Duration every, Runnable task) {
        this.intervalNanos = every.toNanos();
        this.task = task;
    }

    /** Runs the task after each pause, starting with a pause. Exceptions are logged and do not stop it. */
    public static Rhythm every(Duration pause, String name, Runnable task) {
        if (pause.isZero() || pause.isNegative()) {
            throw new IllegalArgumentException("pause must be positive, not " + pause);
        }
        Rhythm rhythm = new Rhythm(pause, task);
        var _ = Thread.ofVirtual().name(name).start(rhythm::run);
        return rhythm;
    }

    private void run() {
        try {
            while (awaitNextRun()) {
                var _ = Guard.run("a regular task", task::run);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean awaitNextRun() throws InterruptedException {
        long end = System.nanoTime() + intervalNanos;
        long remainingNanos = intervalNanos;
        while (!closed && remainingNanos > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            remainingNanos = end - System.nanoTime();
        }
        return !closed;
    }

    /** Starts no further run; a current one continues. */
    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
    }
}
