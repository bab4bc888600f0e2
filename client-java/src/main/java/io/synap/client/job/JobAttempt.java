package io.synap.client.job;

import io.synap.client.callback.OwnThreads;
import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.LeasedMessage;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.PostponeException;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One call of a job's handler: it sends the reports and the result, and passes a cancellation on. Thread-safe. */
final class JobAttempt {
    /** The errors that say that the server will never accept a result. */
    private static final List<ErrorCode> RESULT_REFUSALS = List.of(
            ErrorCode.INVALID_ARGUMENT,
            ErrorCode.MALFORMED,
            ErrorCode.BODY_TOO_LARGE,
            ErrorCode.VALUE_TOO_LARGE,
            ErrorCode.MESSAGE_TOO_LARGE);

    final String type;
    final String id;

    private final Caller caller;
    private final LeasedMessage<byte[]> message;
    private final JobCancelWatch watch;
    private volatile @Nullable PostponeException postponement;

    // Guarded by this.
    private boolean isCancelled;
    /** The thread that is in the handler; null before and after. */
    private @Nullable Thread thread;
    /** The stage that the handler has returned; null before. */
    private @Nullable CompletableFuture<?> stage;

    JobAttempt(Caller caller, JobCallLimits limits, String type, String id, LeasedMessage<byte[]> message) {
        this.caller = caller;
        this.type = type;
        this.id = id;
        this.message = message;
        this.watch = new JobCancelWatch(caller, limits.cancelWatches, type, message, this::cancel);
    }

    Delivery<byte[]> delivery() {
        return message.delivery();
    }

    /**
     * Calls the handler on this thread. The returned stage tells the queue worker how to settle the message.
     *
     * @param onSuccess receives the value of the handler's stage
     */
    <V> CompletionStage<?> run(
            Callable<? extends CompletionStage<? extends V>> handler, Consumer<? super V> onSuccess) {
        attach();
        watch.start();
        CompletableFuture<? extends V> handled;
        try {
            handled = Objects.requireNonNull(handler.call(), "the handler's stage")
                    .toCompletableFuture();
        } catch (Throwable e) {
            handled = CompletableFuture.failedFuture(e);
        }
        if (detach(handled)) {
            handled.cancel(true);
        }
        return handled.thenAccept(onSuccess)
                .exceptionallyCompose(this::failAfterCancelCheck)
                .handle((done, failure) -> outcome(failure))
                .thenCompose(outcome -> outcome);
    }

    private CompletionStage<Boolean> outcome(@Nullable Throwable failure) {
        watch.stop();
        if (isCancelled()) {
            return release();
        }
        Throwable reason = failure == null ? postponement : failure;
        return reason == null ? CompletableFuture.completedStage(true) : CompletableFuture.failedStage(reason);
    }

    /**
     * Makes the worker release the receipt of a cancelled job, which frees its place in the limits in flight. That counts as
     * neither success nor failure, and the worker ignores the server's MESSAGE_NOT_FOUND.
     */
    private static <T> CompletionStage<T> release() {
        return CompletableFuture.failedStage(new PostponeException(Duration.ZERO));
    }

    private synchronized void attach() {
        thread = Thread.currentThread();
    }

    /** Ends the interrupts of this thread, and clears one that the handler has left. Returns whether it is cancelled. */
    private synchronized boolean detach(CompletableFuture<?> handled) {
        thread = null;
        stage = handled;
        if (isCancelled) {
            Thread.interrupted();
        }
        return isCancelled;
    }

    private void cancel() {
        message.stopExtending();
        CompletableFuture<?> handled;
        synchronized (this) {
            if (isCancelled) {
                return;
            }
            isCancelled = true;
            if (thread != null) {
                thread.interrupt();
            }
            handled = stage;
        }
        if (handled != null) {
            // Cancelling runs the application's code, which must not block the transport's thread.
            OwnThreads.BACKGROUND.execute(() -> handled.cancel(true));
        }
    }

    synchronized boolean isCancelled() {
        return isCancelled;
    }

    void postpone(PostponeException request) {
        postponement = request;
    }

    CompletionStage<Void> report(Arguments fields) {
        return sendReport(fields, message.receipt()).exceptionallyCompose(this::failAfterCancelCheck);
    }

    /** A cancel can make the server reject a report or the handler's transaction before the watch has learnt of it. */
    private CompletionStage<Void> failAfterCancelCheck(Throwable failure) {
        boolean isGone =
                Caller.cause(failure) instanceof SynapClientException error && error.is(ErrorCode.MESSAGE_NOT_FOUND);
        return isGone && !isCancelled()
                ? watch.check()
                        .handle((done, unknown) -> true)
                        .thenCompose(done -> CompletableFuture.failedStage(failure))
                : CompletableFuture.failedStage(failure);
    }

    private CompletionStage<Void> sendReport(Arguments fields, String receipt) {
        return caller.call(JobCommands.REPORT, fields.copy().text("type", type).text("receipt", receipt))
                .thenAccept(run -> {});
    }

    /**
     * Makes the worker complete the job with this result instead of acknowledging its message.
     *
     * @param result null for none
     * @throws PermanentFailureException if the codec cannot encode the result
     */
    <R> void setResult(@Nullable R result, Codec<R> codec) {
        if (postponement != null) {
            return;
        }
        Arguments completion = Arguments.none().flag("complete", true);
        if (result != null) {
            try {
                completion.json("result", JobJson.encode(codec, result));
            } catch (RuntimeException e) {
                throw new PermanentFailureException("the result cannot be encoded: " + e.getMessage(), e);
            }
        }
        message.acknowledgeWith(receipt -> complete(completion, receipt));
    }

    private CompletionStage<?> complete(Arguments completion, String receipt) {
        return sendReport(completion, receipt)
                .exceptionallyCompose(this::failAfterCancelCheck)
                .exceptionallyCompose(failure ->
                        isCancelled() ? release() : CompletableFuture.failedStage(permanentIfRefused(failure)));
    }

    private static Throwable permanentIfRefused(Throwable failure) {
        return Caller.cause(failure) instanceof SynapClientException error
                        && RESULT_REFUSALS.stream().anyMatch(error::is)
                ? new PermanentFailureException("the result was refused: " + error.getMessage(), error)
                : failure;
    }
}
