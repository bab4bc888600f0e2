package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The time that a task takes. The task runs on a thread of its own, so that the generator, which calls {@link #open},
 * never waits for it. Thread-safe; for one run.
 */
public final class BackgroundTaskTimer<T> implements MeasurementWindow {
    private final String doing;
    private final Callable<T> task;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    /** @param doing completes "while …" in the message of a failure */
    public BackgroundTaskTimer(String doing, Callable<T> task) {
        this.doing = doing;
        this.task = task;
    }

    @Override
    public void begin(long nowNanos) {
        Thread.ofPlatform().daemon().name(doing).start(() -> {
            try {
                result.complete(task.call());
            } catch (Exception e) { // Callable allows any
                result.completeExceptionally(e);
            }
        });
    }

    @Override
    public boolean open(long nowNanos) {
        return !result.isDone();
    }

    /** @throws MeasurementException if the task has failed */
    public T result() {
        try {
            return result.join();
        } catch (CompletionException e) {
            throw new MeasurementException(
                    Optional.ofNullable(e.getCause()).orElse(e).getMessage() + " (while " + doing + ")", e);
        }
    }
}
