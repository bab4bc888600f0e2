package io.synap.server.transport.embedded;

import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop without its own thread: a thread that enters it is the event loop until it exits. Thread-safe, except
 * where noted.
 *
 * <p>No thread waits to enter. While a thread is inside, other threads add tasks, and it runs them before it leaves. If
 * no thread is inside, the helper thread enters to run them. No task is missed, because each side writes before it
 * reads: a caller adds its task and then checks for an owner, and the owner leaves and then checks for tasks.
 */
@SuppressWarnings("ReferenceEquality") // Threads are compared by identity.
final class CallerRunsEventLoop extends AbstractScheduledEventExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(CallerRunsEventLoop.class);
    /** How often a thread spins to enter the loop before it queues its task instead. */
    private static final int SPINS = 32;

    private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();
    private final ScheduledExecutorService helper;
    private final Runnable helperTask;
    private final AtomicBoolean helperWakeUpPending = new AtomicBoolean();

    /** Guarded by itself. */
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    /** The number of tasks. Written under their lock. */
    private volatile int taskCount;
    /** Written under the tasks' lock. */
    private volatile boolean terminated;

    /** The time of the helper's next run of scheduled tasks. Confined to the thread that is inside the loop. */
    private long helperDueNanos = Long.MAX_VALUE;

    /**
     * @param helper runs scheduled tasks, and queued tasks while no thread is inside
     * @param helperTask runs on the helper; it enters the loop, runs tasks, and exits
     */
    CallerRunsEventLoop(ScheduledExecutorService helper, Runnable helperTask) {
        this.helper = helper;
        this.helperTask = helperTask;
    }

    /**
     * Makes the calling thread the event loop. Returns false if another thread is inside, or the caller already is.
     */
    boolean enter() {
        Thread self = Thread.currentThread();
        for (int i = 0; i < SPINS; i++) {
            Thread currentOwner = owner.get();
            if (currentOwner == null && owner.compareAndSet(null, self)) {
                return true;
            }
            if (currentOwner == self) {
                return false;
            }
            Thread.onSpinWait();
        }
        return false;
    }

    /** Leaves the loop. The caller must check {@link #hasTasks} afterwards. */
    void exit() {
        scheduleHelper();
        owner.set(null);
    }

    boolean hasTasks() {
        return taskCount != 0;
    }

    /** Runs up to {@code limit} tasks. The caller must be inside the loop. */
    void runTasks(int limit) {
        for (int i = 0; i < limit && taskCount != 0; i++) {
            Runnable next;
            synchronized (tasks) {
                next = tasks.poll();
                taskCount = tasks.size();
            }
            if (next != null) {
                run(next);
            }
        }
    }

    private static void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            LOG.error("a task failed", e);
        }
    }

    /** Adds a task. Returns false if the event loop has ended. */
    boolean offer(Runnable task) {
        synchronized (tasks) {
            if (terminated) {
                return false;
            }
            tasks.add(task);
            taskCount = tasks.size();
        }
        if (owner.get() == null) {
            wakeHelper();
        }
        return true;
    }

    @Override
    public void execute(Runnable task) {
        // A task may be dropped after termination, because no client waits for a result then.
        var _ = offer(task);
    }

    void wakeHelper() {
        if (helperWakeUpPending.compareAndSet(false, true)) {
            try {
                helper.execute(() -> {
                    helperWakeUpPending.set(false);
                    helperTask.run();
                });
            } catch (RejectedExecutionException e) {
                LOG.debug("the helper has ended");
            }
        }
    }

    /** Schedules the helper for the next scheduled task. The caller must be inside. */
    private void scheduleHelper() {
        long next = nextScheduledTaskDeadlineNanos();
        if (next < 0 || next >= helperDueNanos) {
            return;
        }
        helperDueNanos = next;
        try {
            var _ = helper.schedule(() -> execute(this::runDue), next - ticker().nanoTime(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the helper has ended");
        }
    }

    private void runDue() {
        helperDueNanos = Long.MAX_VALUE;
        long now = ticker().nanoTime();
        for (Runnable due = pollScheduledTask(now); due != null; due = pollScheduledTask(now)) {
            run(due);
        }
    }

    /** Stops accepting tasks. Returns false, and changes nothing, if some are waiting. The caller must be inside. */
    boolean tryTerminate() {
        synchronized (tasks) {
            if (!tasks.isEmpty()) {
                return false;
            }
            terminated = true;
        }
        cancelScheduledTasks();
        return true;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return owner.get() == thread;
    }

    @Override
    public boolean isShuttingDown() {
        return terminated;
    }

    @Override
    public boolean isShutdown() {
        return terminated;
    }

    @Override
    public boolean isTerminated() {
        return terminated;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return terminated;
    }

    @Override
    public Future<?> terminationFuture() {
        return GlobalEventExecutor.INSTANCE.newSucceededFuture(null);
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        throw new UnsupportedOperationException("the event loop stops with its server");
    }

    @Override
    @Deprecated
    public void shutdown() {
        throw new UnsupportedOperationException("the event loop stops with its server");
    }
}
