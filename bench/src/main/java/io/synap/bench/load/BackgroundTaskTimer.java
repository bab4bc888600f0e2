package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * A measurement window that stays open while a task runs. The task has its own thread, so the load generator, which
 * calls {@link #isOpen}, never blocks on it. Thread-safe; single use.
 */
public final class BackgroundTaskTimer<T> implements MeasurementWindow {
    private final String activity;
    private final Callable<T> task;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    /**
     * Creates the window.
     *
     * @param activity completes "while …" in a failure message
     */
    public BackgroundTaskTimer(String activity, Callable<T> task) {
        this.activity = activity;
        this.task = task;
    }

    @Override
    public void begin(long nowNanos) {
        Thread.ofPlatform().daemon().name(activity).start(() -> {
            try {
                result.complete(task.call());
            } catch (Exception e) { // Callable.call declares Exception
                result.completeExceptionally(e);
            }
        });
    }

    @Override
    public boolean isOpen(long nowNanos) {
        return !result.isDone();
    }

    /**
     * Waits for the task, and returns its result.
     *
     * @throws MeasurementException if the task failed
     */
    public T result() {
        try {
            return result.join();
        } catch (CompletionException e) {
            throw new MeasurementException(
                    Optional.ofNullable(e.getCause()).orElse(e).getMessage() + " (while " + activity + ")", e);
        }
    }
}
