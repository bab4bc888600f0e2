package io.synap.client.room;

import io.synap.client.work.GuardedListener;
import io.synap.client.work.Handler;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Builds a worker that is a member of an exclusive group. Not thread-safe. The worker processes the events of each
 * partition in order and commits its progress. Partitions are assigned again when members join or leave. When the
 * handler fails, the event is tried again after growing pauses, before any later event. An event is skipped if the
 * handler throws {@link io.synap.client.work.PermanentFailureException}, or if the codec cannot decode it; the listener
 * is notified.
 *
 * <p>Before a partition moves to another member, the running handler finishes and its event is committed, or the grace
 * period ends. If two workers use the same member name, the later one replaces the earlier one, which stops.
 *
 * {@snippet :
 * var worker = client.rooms()
 *         .orderedWorker("audit")
 *         .handle(event -> System.out.println(event.offset() + " " + event.value()));
 * worker.close();
 * }
 */
public final class OrderedWorkerBuilder<T> {
    final Groups groups;
    /** Reads data as bytes, so that an event that cannot be decoded does not end the subscription. */
    final Rooms<byte[]> rooms;

    final RoomEventDecoder<T> events;
    final String group;
    String member = "worker-" + UUID.randomUUID();
    From start = From.first();
    int concurrency = 1024;
    int attemptsMax = Integer.MAX_VALUE;
    int buffer = 256;
    Duration backoffMin = Duration.ofMillis(100);
    Duration backoffMax = Duration.ofSeconds(10);
    Duration grace = Duration.ofSeconds(30);
    Optional<Duration> sessionTimeout = Optional.empty();
    WorkerListener listener = WorkerListener.logging();

    OrderedWorkerBuilder(Groups groups, Rooms<byte[]> rooms, RoomEventDecoder<T> events, String group) {
        this.groups = groups;
        this.rooms = rooms;
        this.events = events;
        this.group = group;
    }

    /**
     * The member's name. A worker that restarts with the same name before its session expires keeps its partitions.
     * Default: a unique name.
     */
    public OrderedWorkerBuilder<T> member(String name) {
        member = RoomArgumentChecks.requireNonEmpty("name", name);
        return this;
    }

    /**
     * Where to start in a partition without a committed offset. Default: the first event. The worker commits the offset
     * of {@link From#next} or {@link From#last} when it gets the partition, so a restart or a rebalance skips no events.
     * It retries a failed commit, and processes no event of the partition before the commit succeeds.
     */
    public OrderedWorkerBuilder<T> startAt(From from) {
        start = Objects.requireNonNull(from, "from");
        return this;
    }

    /** The number of partitions processed concurrently. Default: all. */
    public OrderedWorkerBuilder<T> concurrency(int partitions) {
        concurrency = RoomArgumentChecks.positive("partitions", partitions);
        return this;
    }

    /** After this many failures an event is skipped. Default: never. */
    public OrderedWorkerBuilder<T> attempts(int max) {
        attemptsMax = RoomArgumentChecks.positive("max", max);
        return this;
    }

    /** Sets the minimum and maximum of the exponential backoff between attempts. Default: 0.1 to 10 seconds. */
    public OrderedWorkerBuilder<T> backoff(Duration min, Duration max) {
        RoomArgumentChecks.positiveMillis("min", min);
        RoomArgumentChecks.positiveMillis("max", max);
        backoffMin = min;
        backoffMax = max;
        return this;
    }

    /** After this time without a heartbeat the group removes this member. Default: the group's setting. */
    public OrderedWorkerBuilder<T> sessionTimeout(Duration timeout) {
        RoomArgumentChecks.positiveMillis("timeout", timeout);
        sessionTimeout = Optional.of(timeout);
        return this;
    }

    /** The maximum number of buffered events per partition. Default: 256. */
    public OrderedWorkerBuilder<T> buffer(int events) {
        buffer = RoomArgumentChecks.positive("events", events);
        return this;
    }

    /** The handlers' grace period when the worker closes or a partition is revoked. Default: 30 seconds. */
    public OrderedWorkerBuilder<T> grace(Duration max) {
        RoomArgumentChecks.millis("max", max);
        grace = max;
        return this;
    }

    /** Sets the listener that is notified of failures. The default listener logs them. */
    public OrderedWorkerBuilder<T> listener(WorkerListener workerListener) {
        listener = GuardedListener.of(Objects.requireNonNull(workerListener, "workerListener"));
        return this;
    }

    /** Starts the worker. */
    public Worker handle(Handler.OfOne<? super RoomEvent<T>> handler) {
        return ExclusiveGroupWorker.start(this, Objects.requireNonNull(handler, "handler"));
    }
}
