package io.synap.client.job;

import io.synap.client.codec.Codec;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.LeasedMessage;
import io.synap.client.queue.WorkerSetup;
import io.synap.client.transport.Caller;
import io.synap.client.wire.BadFrameException;
import io.synap.client.wire.Value;
import io.synap.client.work.Handler;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.PostponeException;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Builds a worker for the jobs of a type. Mutable until the worker is started; not thread-safe.
 *
 * {@snippet :
 * Worker worker = client.jobs().worker("report").concurrency(4).handleWithResult(job -> {
 *     job.report(50, "counting");
 *     return "{\"pages\":12}";
 * });
 * }
 *
 * <p>It is a queue worker with the rules of {@link WorkerSetup}: an exception fails the attempt, a
 * {@link PermanentFailureException} makes the job a dead letter, and a {@link PostponeException} delays it. A payload
 * that cannot be decoded, and a result that cannot be encoded or is too large, also make it a dead letter.
 *
 * <p>When a job is cancelled, the worker interrupts its handler, or cancels the stage of an asynchronous handler. The
 * job keeps its place in the type's limits until the handler has returned and its stage is complete, or the lease ends.
 */
public final class JobWorkerSetup<P, R> {
    /** Processes a job on a thread that may block, and returns its result, or null for none. */
    @FunctionalInterface
    public interface ResultHandler<P, R> {
        @Nullable
        R handle(Job<P> job) throws Exception;
    }

    /** Processes a job asynchronously. The value of the stage is its result. */
    @FunctionalInterface
    public interface AsyncResultHandler<P, R> {
        CompletionStage<R> handle(Job<P> job) throws Exception;
    }

    /** Calls the application's handler within an attempt. */
    private interface Invoker<P> {
        CompletionStage<?> invoke(JobAttempt attempt, Job<P> job);
    }

    private static final Value EMPTY_PAYLOAD = new Value.Json("{}");

    private final Caller caller;
    private final JobCallLimits limits;
    private final String type;
    private final WorkerSetup<byte[]> queueWorker;
    private final Codec<P> payloads;
    private final Codec<R> results;
    private boolean hasPrefetch;

    JobWorkerSetup(
            Caller caller,
            JobCallLimits limits,
            String type,
            WorkerSetup<byte[]> queueWorker,
            Codec<P> payloads,
            Codec<R> results) {
        this.caller = caller;
        this.limits = limits;
        this.type = type;
        this.queueWorker = queueWorker.prefetch(1);
        this.payloads = payloads;
        this.results = results;
    }

    /** The number of concurrent handlers. Default: 1. */
    public JobWorkerSetup<P, R> concurrency(int handlers) {
        queueWorker.concurrency(handlers);
        if (!hasPrefetch) {
            queueWorker.prefetch(handlers);
        }
        return this;
    }

    /**
     * The maximum number of jobs that this worker holds, including those in handlers. Default: the concurrency. A higher
     * number is faster for short jobs. But a held job counts as running, and its handler starts even if it is cancelled.
     */
    public JobWorkerSetup<P, R> prefetch(int jobs) {
        queueWorker.prefetch(jobs);
        hasPrefetch = true;
        return this;
    }

    /** See {@link WorkerSetup#lease}. */
    public JobWorkerSetup<P, R> lease(Duration value) {
        queueWorker.lease(value);
        return this;
    }

    /** See {@link WorkerSetup#leaseMax}. */
    public JobWorkerSetup<P, R> leaseMax(Duration value) {
        queueWorker.leaseMax(value);
        return this;
    }

    /** See {@link WorkerSetup#grace}. */
    public JobWorkerSetup<P, R> grace(Duration period) {
        queueWorker.grace(period);
        return this;
    }

    /** The name under which the queue's statistics list this worker. */
    public JobWorkerSetup<P, R> consumer(String name) {
        queueWorker.consumer(name);
        return this;
    }

    /** See {@link WorkerSetup#rejectIf}. */
    public JobWorkerSetup<P, R> rejectIf(Predicate<Throwable> failure) {
        queueWorker.rejectIf(failure);
        return this;
    }

    /** Sets the listener that is notified of failures. Its items are the {@link Delivery deliveries} of the jobs. */
    public JobWorkerSetup<P, R> listener(WorkerListener listener) {
        queueWorker.listener(listener);
        return this;
    }

    /** Starts a worker whose handler may block, for jobs without a result. */
    public Worker handle(Handler.OfOne<Job<P>> handler) {
        Objects.requireNonNull(handler, "handler");
        return handleWithResult(job -> {
            handler.handle(job);
            return null;
        });
    }

    /** Starts a worker with an asynchronous handler, for jobs without a result. */
    public Worker handleAsync(Handler.Begun<Job<P>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start((attempt, job) ->
                attempt.<Object>run(() -> handler.handle(job), ignored -> attempt.setResult(null, results)));
    }

    /** Starts a worker whose handler may block. Its return value is the job's result. */
    public Worker handleWithResult(ResultHandler<P, R> handler) {
        Objects.requireNonNull(handler, "handler");
        return start((attempt, job) -> attempt.<Optional<R>>run(
                () -> CompletableFuture.completedFuture(Optional.ofNullable(handler.handle(job))),
                result -> attempt.setResult(result.orElse(null), results)));
    }

    /** Starts a worker with an asynchronous handler. The value of its stage is the job's result. */
    public Worker handleAsyncWithResult(AsyncResultHandler<P, R> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(
                (attempt, job) -> attempt.run(() -> handler.handle(job), result -> attempt.setResult(result, results)));
    }

    private Worker start(Invoker<P> invoker) {
        return queueWorker.handleLeased(leased -> {
            Value message = parse(leased);
            // A message that was published directly to the queue can lack any field.
            String id = message.get("id").textIfAny().orElseGet(() -> JobCommands.directRunId(type, leased.delivery()));
            P payload = JobJson.decode(
                    payloads,
                    message.members().getOrDefault("payload", EMPTY_PAYLOAD),
                    () -> "the payload of job '" + id + "'");
            JobAttempt attempt = new JobAttempt(caller, limits, type, id, leased);
            return invoker.invoke(attempt, new Job<>(attempt, message, payload));
        });
    }

    private static Value parse(LeasedMessage<byte[]> leased) {
        String json = new String(leased.delivery().payloadBytes(), StandardCharsets.UTF_8);
        try {
            return new Value.Structure(new Value.Json(json).members());
        } catch (BadFrameException e) {
            // The cause quotes the message, which may be confidential.
            throw new PermanentFailureException("the message is not a job, because it is not a JSON object");
        }
    }
}
