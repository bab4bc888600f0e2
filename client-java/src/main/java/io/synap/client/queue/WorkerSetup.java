package io.synap.client.queue;

import io.synap.client.codec.Codec;
import io.synap.client.work.GuardedListener;
import io.synap.client.work.Handler;
import io.synap.client.work.ObservedHandler;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.PostponeException;
import io.synap.client.work.Work;
import io.synap.client.work.WorkOptions;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Builds a worker that processes the messages of a queue. Mutable until the worker is started; not thread-safe.
 *
 * {@snippet :
 * try (Worker worker = client.queues().worker("mail").concurrency(8).handle(delivery -> {
 *     System.out.println("send to " + delivery.payload());
 * })) {
 *     System.out.println("handled so far: " + worker.figures().handled());
 * }
 * }
 *
 * <p>When the handler returns, its message is acknowledged; acks are sent in batches under load. When the handler
 * throws an exception, the message is nacked with the error and the queue's backoff, and becomes a dead letter
 * after the queue's {@code max_deliveries}. It becomes a dead letter at once if the handler throws
 * {@link PermanentFailureException} or the codec cannot decode it. A {@link PostponeException} delays the message
 * without using an attempt. The worker extends the leases of the messages it holds. Messages with the same ordering key
 * are processed in order, one at a time.
 *
 * <p>When the connection is lost, running handlers continue, and no new ones start until the client is connected again.
 * The server then delivers these messages again, but this worker does not process a message twice whose handler is
 * still running or has succeeded. Other consumers may have received it meanwhile: delivery is at least once.
 */
public final class WorkerSetup<T> {
    private static final int CONCURRENCY_MAX = 10_000;
    private static final int PREFETCH_MIN = 32;
    private static final int PREFETCH_PER_HANDLER = 4;
    private static final int RENEWAL_CHECKS_PER_LEASE = 4;
    private static final int PREFETCH_BATCHES = 2;

    private final QueueWorkerDependencies workerDependencies;
    private final String queue;
    private final Codec<T> codec;
    private int concurrency = 1;
    /** The configured prefetch count; 0 derives it from the concurrency. */
    private int prefetch;

    private Duration lease = Duration.ofSeconds(30);
    private Duration leaseMax = Duration.ofHours(1);
    private Duration grace = Duration.ofSeconds(30);
    private String consumer = "";
    private Nack retry = Nack.withBackoff();
    private Predicate<Throwable> isPermanentFailure = reason -> false;
    private WorkerListener listener = WorkerListener.logging();

    private WorkerSetup(QueueWorkerDependencies workerDependencies, String queue, Codec<T> codec) {
        this.workerDependencies = workerDependencies;
        this.queue = queue;
        this.codec = codec;
    }

    static <T> WorkerSetup<T> of(QueueWorkerDependencies workerDependencies, String queue, Codec<T> codec) {
        return new WorkerSetup<>(workerDependencies, queue, codec);
    }

    /** The number of concurrent handlers, each on a thread of the client's executor. Default: 1. */
    public WorkerSetup<T> concurrency(int handlers) {
        concurrency = ClientQueueArgumentChecks.requireInRange("concurrency", handlers, 1, CONCURRENCY_MAX);
        return this;
    }

    /**
     * The maximum number of messages that this worker holds, including those being processed, up to 10,000. A low
     * number leaves more messages to other workers if handlers are slow; a high number is faster if they are quick.
     * Default: four per handler, at least 32.
     */
    public WorkerSetup<T> prefetch(int messages) {
        prefetch = ClientQueueArgumentChecks.requireInRange("prefetch", messages, 1, ConsumeOptions.PREFETCH_MAX);
        return this;
    }

    /**
     * The duration of a lease, which is extended repeatedly while the worker holds the message. If this process crashes
     * and the server does not notice the closed connection, other consumers receive its messages after this time.
     * Default: 30 seconds.
     */
    public WorkerSetup<T> lease(Duration value) {
        lease = Duration.ofMillis(ClientQueueArgumentChecks.positiveMillis("lease", value));
        return this;
    }

    /** After this time in a handler the lease of a message is no longer extended. Default: 1 hour. */
    public WorkerSetup<T> leaseMax(Duration value) {
        ClientQueueArgumentChecks.positiveMillis("leaseMax", value);
        leaseMax = value;
        return this;
    }

    /** The grace period of {@link Worker#close}. Default: 30 seconds. */
    public WorkerSetup<T> grace(Duration period) {
        ClientQueueArgumentChecks.notNegative("grace", period);
        grace = period;
        return this;
    }

    /** The consumer's name, shown by the queue for messages in flight. */
    public WorkerSetup<T> consumer(String name) {
        consumer = ClientQueueArgumentChecks.requireNonEmpty("consumer", name);
        return this;
    }

    /** The nack for a message whose handler failed. Default: with the queue's backoff. */
    public WorkerSetup<T> retry(Nack nack) {
        retry = Objects.requireNonNull(nack, "how");
        return this;
    }

    /** Which exceptions make a message a dead letter at once, in addition to {@link PermanentFailureException}. */
    public WorkerSetup<T> rejectIf(Predicate<Throwable> failure) {
        isPermanentFailure = Objects.requireNonNull(failure, "failure");
        return this;
    }

    /** Sets the listener that is notified of failures. The default listener logs them. */
    public WorkerSetup<T> listener(WorkerListener other) {
        listener = GuardedListener.of(Objects.requireNonNull(other, "other"));
        return this;
    }

    /** Starts a worker whose handler may block. */
    public Worker handle(Handler.OfOne<Delivery<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(tracker -> Handler.ofOne(handler), 1, Duration.ZERO);
    }

    /** Starts a worker with an asynchronous handler: a message is processed when the returned stage completes. */
    public Worker handleAsync(Handler.Begun<Delivery<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(tracker -> Handler.begun(handler), 1, Duration.ZERO);
    }

    /** Like {@link #handleAsync}, for workers that are built on this one, such as the job worker. */
    public Worker handleLeased(Handler.Begun<LeasedMessage<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(
                tracker -> Handler.begun(delivery -> handler.handle(LeasedMessage.of(tracker, delivery))),
                1,
                Duration.ZERO);
    }

    /**
     * Starts a worker whose handler receives batches. If it throws an exception, the whole batch is nacked, unless a
     * {@link BatchFailureException} names the failed messages.
     *
     * @param max the maximum number of messages in a batch
     * @param wait how long an incomplete batch waits for more messages
     */
    public Worker handleBatch(int max, Duration wait, Handler.OfMany<Delivery<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        ClientQueueArgumentChecks.requireInRange("max", max, 1, ConsumeOptions.PREFETCH_MAX);
        ClientQueueArgumentChecks.notNegative("wait", wait);
        if (prefetch > 0 && prefetch < max) {
            throw new IllegalArgumentException("a prefetch of " + prefetch + " never gives batches of " + max);
        }
        return start(tracker -> Handler.ofMany(handler), max, wait);
    }

    private Worker start(Function<InHand<T>, Handler<Delivery<T>>> handler, int batchMax, Duration batchWait) {
        int effectivePrefetch = prefetch > 0 ? prefetch : defaultPrefetch(batchMax);
        ConsumeOptions consumeOptions =
                ConsumeOptions.none().prefetch(effectivePrefetch).lease(lease);
        InHand<T> inFlightTracker = new InHand<>(leaseMax);
        QueueAcknowledger<T> acknowledger = new QueueAcknowledger<>(
                workerDependencies,
                queue,
                inFlightTracker,
                new QueueAcknowledger.Policy(lease.toMillis(), retry, isPermanentFailure, listener));
        // withAhead sets the prefetch. withBeat sets how often leases are checked for renewal, and for how long at
        // most.
        WorkOptions options = WorkOptions.of(concurrency)
                .withBatches(batchMax, batchWait)
                .withAhead(effectivePrefetch)
                .withGrace(grace)
                .withBeat(lease.dividedBy(RENEWAL_CHECKS_PER_LEASE), leaseMax);
        Handler<Delivery<T>> observed = ObservedHandler.of(
                workerDependencies.caller(), queue, Delivery::headers, handler.apply(inFlightTracker));
        Runnable delist = workerDependencies.caller().enlist(acknowledger);
        Worker work = Work.start(
                new WorkerDeliverySource<>(
                        workerDependencies,
                        queue,
                        codec,
                        consumer.isEmpty() ? consumeOptions : consumeOptions.consumer(consumer),
                        inFlightTracker,
                        acknowledger),
                new QueueHandlerAdapter<>(observed, inFlightTracker, acknowledger),
                acknowledger,
                options,
                workerDependencies.executor(),
                new QueueListenerAdapter(listener));
        workerDependencies.caller().transport().keepJvmAlive(work.ended());
        var unused = work.ended().whenComplete((done, failure) -> delist.run());
        return new QueueWorker(work, inFlightTracker);
    }

    private int defaultPrefetch(int batchMax) {
        long handlers = (long) PREFETCH_PER_HANDLER * concurrency;
        long batches = (long) PREFETCH_BATCHES * batchMax * concurrency;
        return (int) Math.min(
                ConsumeOptions.PREFETCH_MAX,
                Math.max(PREFETCH_MIN, batchMax == 1 ? handlers : Math.max(batches, batchMax)));
    }
}
