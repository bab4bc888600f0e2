package io.synap.client.room;

import io.synap.client.transport.Caller;
import io.synap.client.work.GuardedListener;
import io.synap.client.work.Handler;
import io.synap.client.work.ObservedHandler;
import io.synap.client.work.Work;
import io.synap.client.work.WorkOptions;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;

/**
 * Builds a worker of a shared group. Not thread-safe. When the handler returns, its event is acknowledged. When it
 * throws an exception, the event is nacked with a growing delay, or rejected if it is a
 * {@link io.synap.client.work.PermanentFailureException}. Leases are extended while the handler runs.
 *
 * {@snippet :
 * var worker = client.rooms()
 *         .worker("orders", "billing")
 *         .concurrency(8)
 *         .handle(delivery -> System.out.println(delivery.value()));
 * worker.close();
 * }
 */
public final class GroupWorkerBuilder<T> {
    private final Caller caller;
    private final Executor executor;
    private final String room;
    private final SharedGroup<T> group;
    private String consumer = "worker-" + UUID.randomUUID();
    private int concurrency = 1;
    private int prefetch;
    private Duration lease = Duration.ofSeconds(30);
    private Duration grace = Duration.ofSeconds(30);
    private Duration extendMax = Duration.ofHours(1);
    private WorkerListener listener = WorkerListener.logging();

    GroupWorkerBuilder(Caller caller, Executor executor, String room, SharedGroup<T> group) {
        this.caller = caller;
        this.executor = executor;
        this.room = room;
        this.group = group;
    }

    /** The consumer's name. Default: a unique name. */
    public GroupWorkerBuilder<T> consumer(String name) {
        consumer = RoomArgumentChecks.requireNonEmpty("name", name);
        return this;
    }

    /** The number of concurrent handlers. Default: 1. */
    public GroupWorkerBuilder<T> concurrency(int handlers) {
        concurrency = RoomArgumentChecks.positive("handlers", handlers);
        return this;
    }

    /**
     * The maximum number of events that this worker holds, including those being processed. Default: twice the
     * concurrency.
     */
    public GroupWorkerBuilder<T> prefetch(int events) {
        prefetch = RoomArgumentChecks.positive("events", events);
        return this;
    }

    /**
     * The duration of a lease. If this worker crashes, other consumers receive its events after this time. Default: 30
     * seconds.
     */
    public GroupWorkerBuilder<T> lease(Duration length) {
        RoomArgumentChecks.positiveMillis("length", length);
        lease = length;
        return this;
    }

    /** After this time in a handler the lease of an event is no longer extended. Default: 1 hour. */
    public GroupWorkerBuilder<T> extendFor(Duration max) {
        RoomArgumentChecks.millis("max", max);
        extendMax = max;
        return this;
    }

    /** The handlers' grace period on close. Default: 30 seconds. */
    public GroupWorkerBuilder<T> grace(Duration max) {
        RoomArgumentChecks.millis("max", max);
        grace = max;
        return this;
    }

    /** Sets the listener that is notified of failures. The default listener logs them. */
    public GroupWorkerBuilder<T> listener(WorkerListener workerListener) {
        listener = GuardedListener.of(Objects.requireNonNull(workerListener, "workerListener"));
        return this;
    }

    /** Starts a worker whose handler may block. */
    public Worker handle(Handler.OfOne<? super GroupDelivery<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(1, Duration.ZERO, Handler.<GroupDelivery<T>>ofOne(handler));
    }

    /** Starts a worker with an asynchronous handler: an event is processed when the returned stage completes. */
    public Worker handleAsync(Handler.Begun<? super GroupDelivery<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(1, Duration.ZERO, Handler.<GroupDelivery<T>>begun(handler));
    }

    /**
     * Starts a worker whose handler receives batches.
     *
     * @param max the maximum number of events in a batch
     * @param wait how long an incomplete batch waits for more events
     */
    public Worker handleAll(int max, Duration wait, Handler.OfMany<GroupDelivery<T>> handler) {
        Objects.requireNonNull(handler, "handler");
        return start(max, wait, Handler.ofMany(handler));
    }

    private Worker start(int batch, Duration wait, Handler<GroupDelivery<T>> handler) {
        WorkOptions options = WorkOptions.of(concurrency)
                .withAhead(Math.max(prefetch == 0 ? 2 * concurrency * batch : prefetch, batch))
                .withGrace(grace)
                .withBeat(lease.dividedBy(3), extendMax);
        options = batch == 1 ? options : options.withBatches(batch, wait);
        SharedGroupAcknowledger<T> acknowledger = new SharedGroupAcknowledger<>(group, lease, listener);
        Runnable delist = caller.enlist(acknowledger);
        Worker worker = Work.start(
                group.consume(
                        consumer,
                        Optional.of(lease),
                        (unreadable, reason) -> listener.handlerFailed(List.of(unreadable), reason)),
                ObservedHandler.of(
                        caller, room, delivery -> delivery.event().headers(), acknowledger.tracking(handler)),
                acknowledger,
                options,
                executor,
                listener);
        caller.transport().keepJvmAlive(worker.ended());
        var unused = worker.ended().whenComplete((done, failure) -> delist.run());
        return worker;
    }
}
