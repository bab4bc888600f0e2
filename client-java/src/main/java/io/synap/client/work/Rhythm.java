package io.synap.client.work;

import io.synap.client.callback.Guard;
import io.synap.client.callback.MonitorCondition;
import io.synap.client.callback.OwnThreads;
import java.time.Duration;

/** Runs a task at regular intervals on its own thread until it is closed. Thread-safe. */
public final class Rhythm implements AutoCloseable {
    private final long intervalNanos;
    private final Runnable task;
    private final MonitorCondition stateChanged = new MonitorCondition(this);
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
        OwnThreads.start(name, rhythm::run);
        return rhythm;
    }

    private void run() {
        try {
            while (!stateChanged.await(() -> closed, intervalNanos)) {
                Guard.run("a regular task", task::run);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Starts no further run; a current one continues. */
    @Override
    public synchronized void close() {
        closed = true;
        stateChanged.signalAll();
    }
}
