package io.synap.client.callback;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Submits tasks to the application's executor. If the executor is full and rejects a task, the task is submitted again
 * until it is accepted. It is dropped only if the executor is shut down or accepts nothing for half a minute.
 * Thread-safe. The callers limit how many tasks wait.
 */
public final class PatientExecutor {
    private static final System.Logger LOG = System.getLogger(PatientExecutor.class.getName());
    private static final long PAUSE_MILLIS_MIN = 1;
    private static final long PAUSE_MILLIS_MAX = 50;
    private static final long RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    private final Executor executor;
    private final AtomicBoolean warned = new AtomicBoolean();

    public PatientExecutor(Executor executor) {
        this.executor = executor;
    }

    /**
     * Runs a task, which must not throw, as soon as the executor accepts it.
     *
     * @param onDropped called instead if the task is dropped
     */
    public void execute(Runnable task, Consumer<? super RejectedExecutionException> onDropped) {
        RejectedExecutionException refused = submit(task);
        if (refused != null) {
            retryOrDrop(new Refused(task, onDropped, System.nanoTime()), refused, PAUSE_MILLIS_MIN);
        }
    }

    /** A rejected task that waits to be submitted again. */
    private record Refused(Runnable task, Consumer<? super RejectedExecutionException> givenUp, long sinceNanos) {}

    private @Nullable RejectedExecutionException submit(Runnable task) {
        try {
            executor.execute(task);
            return null;
        } catch (RejectedExecutionException e) {
            return e;
        } catch (Throwable e) {
            return new RejectedExecutionException("the executor threw " + e, e);
        }
    }

    private void retryOrDrop(Refused refused, RejectedExecutionException reason, long pauseMillis) {
        boolean shouldDrop = (executor instanceof ExecutorService service && service.isShutdown())
                || System.nanoTime() - refused.sinceNanos > RETRY_NANOS_MAX;
        if (shouldDrop) {
            refused.givenUp.accept(reason);
            return;
        }
        if (warned.compareAndSet(false, true)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the executor of the client is full, so subscribers and handlers wait for it: {0}",
                    reason.toString());
        }
        CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS, OwnThreads.BACKGROUND)
                .execute(() -> {
                    RejectedExecutionException rejection = submit(refused.task);
                    if (rejection != null) {
                        retryOrDrop(refused, rejection, Math.min(PAUSE_MILLIS_MAX, 2 * pauseMillis));
                    }
                });
    }
}
