package io.synap.replication.scheduler;

import io.synap.protocol.thread.Threads;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The handle of a background task, which has its own thread; see {@link ClusterScheduler}. Thread-safe. */
public final class Task implements AutoCloseable {
    /** The work of a task. It may block. An {@link InterruptedException} stops the task, and is not a failure. */
    @FunctionalInterface
    public interface Body {
        void run() throws Exception;
    }

    final Thread thread;
    final CountDownLatch stopped = new CountDownLatch(1);
    private final Semaphore wakeUps = new Semaphore(0);

    Task(String name, ThreadFactory threads, Consumer<Task> main) {
        thread = threads.newThread(() -> main.accept(this));
        thread.setName(name);
    }

    /** Runs a periodic task now, or again right after its current run. Pending wake-ups are coalesced. */
    public void wake() {
        if (wakeUps.availablePermits() == 0) {
            wakeUps.release();
        }
    }

    /** Waits for a wake-up or the timeout. Returns false if the task was stopped. */
    boolean awaitNextRun(long timeoutNanos) {
        try {
            if (!isStopped() && wakeUps.tryAcquire(timeoutNanos, TimeUnit.NANOSECONDS)) {
                var _ = wakeUps.drainPermits();
            }
        } catch (InterruptedException e) {
            close();
        }
        return !isStopped();
    }

    boolean isStopped() {
        return stopped.getCount() == 0;
    }

    /** Stops the task at its next sleep, or after its current run. It neither interrupts the task nor waits for it. */
    @Override
    public void close() {
        stopped.countDown();
        wake();
    }

    /** Closes a task, unless its owner has not started it. */
    public static void closeIfStarted(@Nullable Task task) {
        if (task != null) {
            task.close();
        }
    }

    /**
     * Stops the task and interrupts its thread, which also aborts a blocking RPC. Do not use it for a task that shares
     * a {@code FileChannel}, because an interrupt during file I/O closes the channel.
     */
    public void interrupt() {
        close();
        thread.interrupt();
    }

    /** Waits for another task, and passes an interrupt of the caller on to it. It preserves the interrupt status. */
    public void joinOrInterrupt() {
        try {
            thread.join();
        } catch (InterruptedException e) {
            interrupt();
            join();
            Thread.currentThread().interrupt();
        }
    }

    /** Waits uninterruptibly until the task has ended. Returns at once if the task itself calls it. */
    public void join() {
        if (!Thread.currentThread().equals(thread)) {
            Threads.join(thread);
        }
    }
}
