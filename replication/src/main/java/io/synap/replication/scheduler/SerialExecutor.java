package io.synap.replication.scheduler;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/**
 * Runs actions in submission order on one {@link Task}. Thread-safe.
 *
 * <p>A failed action does not affect the following ones. Once the task is stopped, queued and later actions are dropped.
 * The callers must bound the number of queued actions.
 */
public final class SerialExecutor implements Executor {
    private static final Duration UNTIL_WOKEN = Duration.ofDays(365);

    private final Queue<Runnable> actions = new ConcurrentLinkedQueue<>();
    private final Task task;

    SerialExecutor(ClusterScheduler scheduler, String name) {
        task = scheduler.repeat(name, UNTIL_WOKEN, this::runNext);
    }

    @Override
    public void execute(Runnable action) {
        if (!task.isStopped()) {
            actions.add(action);
            task.wake();
        }
    }

    private void runNext() {
        Runnable action = actions.poll();
        if (action != null) {
            // Request the next run first, because the action may throw.
            task.wake();
            try {
                action.run();
            } finally {
                // An interrupt status that the action leaves behind must not stop the executor.
                var _ = Thread.interrupted();
            }
        }
    }

    /** Returns the task that runs the actions, so that the owner can stop it. */
    public Task task() {
        return task;
    }
}
