package io.synap.client.live;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs tasks when the test requests it. Thread-safe. */
final class ManualStepExecutor extends AbstractExecutorService {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private boolean refusing;
    private int refusals;

    @Override
    public synchronized void execute(Runnable task) {
        if (refusing || refusals > 0) {
            refusals--;
            throw new RejectedExecutionException(refusing ? "the executor is shut down" : "the executor is full");
        }
        tasks.add(task);
    }

    void run() {
        for (Runnable task = next(); task != null; task = next()) {
            task.run();
        }
    }

    private synchronized @Nullable Runnable next() {
        return tasks.poll();
    }

    synchronized boolean hasTasks() {
        return !tasks.isEmpty();
    }

    synchronized void refuse() {
        refusing = true;
        tasks.clear();
    }

    /** Rejects this many tasks, then accepts others. */
    synchronized void refuse(int next) {
        refusals = next;
    }

    @Override
    public void shutdown() {
        refuse();
    }

    @Override
    public List<Runnable> shutdownNow() {
        refuse();
        return List.of();
    }

    @Override
    public synchronized boolean isShutdown() {
        return refusing;
    }

    @Override
    public boolean isTerminated() {
        return isShutdown();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return isShutdown();
    }
}
