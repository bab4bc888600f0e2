package io.synap.server.data.completion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.StreamLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the results of long operations to their requesters, on a primary. Thread-safe; it writes on its own thread, which can wait.
 *
 * <p>An event that cannot be written is logged and lost. A client that needs the result can read the state of the
 * operation.
 */
public final class CompletionEventPublisher implements RedriveStartListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CompletionEventPublisher.class);
    private static final long REDRIVE_MILLIS = 250;
    private static final long SWEEP_MILLIS = 60_000;
    private static final long CLOSE_MILLIS_MAX = 5_000;

    /** A task for the thread. */
    sealed interface Task {
        record Open(Bytes room) implements Task {}

        record Write(Bytes room, OperationCompletionEvent event) implements Task {}

        record Watch(RedriveCompletionPoller.Watched redrive) implements Task {}

        record Stop() implements Task {}
    }

    private final BlockingQueue<Task> tasks = new ArrayBlockingQueue<>(CompletionRoomSettings.WAITING_MAX);
    private final DataNode node;
    private final CompletionRoomWriter rooms;
    private final RedriveCompletionPoller redrives;
    private final Thread thread;
    private volatile boolean stopped;

    /** Null outside a cluster. */
    private volatile @Nullable CompletionEventForwarder relay;

    /**
     * Starts the thread.
     *
     * @param audience subscribers of rooms, which protect rooms from deletion
     * @param appended receives each encoded append
     */
    public CompletionEventPublisher(
            DataNode node,
            StreamLimits limits,
            CompletionRoomSettings settings,
            RoomSubscriberCounts audience,
            LongConsumer appended) {
        this.node = node;
        rooms = new CompletionRoomWriter(node, limits, settings, audience, appended);
        redrives = new RedriveCompletionPoller(rooms.access());
        thread = Thread.ofPlatform().name("synap-completion").daemon().unstarted(this::run);
        thread.start();
    }

    /** Exchanges tasks with the other shard groups, which serve some of the rooms. */
    public void connect(ShardGroupRpcClient questions) {
        relay = new CompletionEventForwarder(questions, task -> !stopped && tasks.offer(task));
    }

    /** The operation that was requested. */
    public record Subject(String type, String aggregateType, String aggregateId) {}

    /** Receives the results of operations. Thread-safe. */
    public interface Reports {
        /** @param error null if the operation has succeeded */
        void ended(OperationRequester by, Subject subject, Map<String, Object> data, @Nullable String error);
    }

    /** Reports the end of an operation to the requester, if it is known. */
    public void ended(OperationRequester by, Subject subject, Map<String, Object> data, @Nullable String error) {
        writes(new OperationCompletionEvent(
                        by, subject.type(), subject.aggregateType(), subject.aggregateId(), data, error))
                .forEach(this::put);
    }

    /** Reports the end of an operation to the requester, if it is known; returns the operation. */
    public <T> CompletionStage<T> follow(
            OperationRequester by,
            Subject subject,
            CompletionStage<T> operation,
            Function<T, Map<String, Object>> data) {
        if (!by.isKnown()) {
            return operation;
        }
        open(by);
        return operation.whenComplete((result, failure) -> {
            Map<String, Object> members = failure == null ? data.apply(result) : Map.of();
            ended(by, subject, members, text(subject.type(), failure));
        });
    }

    /** The error message for the client; details of unexpected errors are only in the log. */
    private static @Nullable String text(String type, @Nullable Throwable failure) {
        if (failure == null) {
            return null;
        }
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof SynapException known) {
            return String.valueOf(known.getMessage());
        }
        LOG.warn("{} failed", type, cause);
        return "it failed; the reason is in the log of the server";
    }

    @Override
    public void started(OperationRequester by, Bytes source, Bytes group) {
        if (by.isKnown()) {
            open(by);
            put(new Task.Watch(new RedriveCompletionPoller.Watched(by, source, group)));
        }
    }

    /** Creates the rooms, so that the requester can subscribe to them. */
    private void open(OperationRequester by) {
        by.rooms().forEach(room -> put(new Task.Open(room)));
    }

    private static List<Task> writes(OperationCompletionEvent event) {
        return event.by().rooms().stream()
                .<Task>map(room -> new Task.Write(room, event))
                .toList();
    }

    private void put(Task task) {
        if (stopped || !tasks.offer(task)) {
            LOG.error("the result of an operation cannot be reported: too many results wait ({})", task);
        }
    }

    private void run() {
        long swept = System.nanoTime();
        try {
            while (true) {
                Task task = tasks.poll(redrives.isEmpty() ? SWEEP_MILLIS : REDRIVE_MILLIS, TimeUnit.MILLISECONDS);
                if (task instanceof Task.Stop) {
                    return;
                }
                boolean isPrimary = node.role() == ReplicationRole.PRIMARY;
                if (task != null && isPrimary) {
                    run(task);
                } else if (task instanceof Task.Write lost) {
                    LOG.info("only a primary reports the results of operations: {}", lost.event());
                }
                for (Task each : checkRedrives()) {
                    run(each);
                }
                if (System.nanoTime() - swept >= TimeUnit.MILLISECONDS.toNanos(SWEEP_MILLIS)) {
                    if (isPrimary) {
                        sweep();
                    }
                    swept = System.nanoTime();
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void run(Task task) throws InterruptedException {
        try {
            runAnywhere(task);
        } catch (RuntimeException failed) {
            LOG.error("the result of an operation cannot be reported: {}", task, failed);
        }
    }

    private void runAnywhere(Task task) throws InterruptedException {
        try {
            switch (task) {
                case Task.Open open -> rooms.open(open.room());
                case Task.Write write -> rooms.write(write.room(), write.event());
                case Task.Watch watch -> watch(watch.redrive());
                case Task.Stop _ -> {}
            }
        } catch (ShardNotServedException away) {
            CompletionEventForwarder groups = relay;
            if (groups == null) {
                throw away;
            }
            groups.send(task);
        }
    }

    /** The tasks for redrives that have ended, or have moved to another shard group. */
    private List<Task> checkRedrives() {
        List<Task> next = new ArrayList<>();
        try {
            redrives.ended().forEach(event -> next.addAll(writes(event)));
            redrives.moved().forEach(redrive -> next.add(new Task.Watch(redrive)));
        } catch (RuntimeException failed) {
            LOG.error("redrives cannot be checked", failed);
        }
        return next;
    }

    private void watch(RedriveCompletionPoller.Watched redrive) {
        rooms.access().ensureServed(1L << HashSlots.shardOf(redrive.source().toArray()));
        if (redrives.isFull()) {
            LOG.error("the result of a redrive will not be reported: too many are watched ({})", redrive);
        } else {
            redrives.add(redrive);
        }
    }

    private void sweep() throws InterruptedException {
        try {
            int removed = rooms.sweep();
            LOG.debug("deleted {} idle rooms of requests and users", removed);
        } catch (RuntimeException failed) {
            LOG.error("rooms without events cannot be removed", failed);
        }
    }

    /** Writes the waiting events and stops the thread. */
    @Override
    public void close() {
        stopped = true;
        try {
            boolean accepted = tasks.offer(new Task.Stop(), CLOSE_MILLIS_MAX, TimeUnit.MILLISECONDS);
            if (!accepted) {
                thread.interrupt();
            }
            thread.join(CLOSE_MILLIS_MAX);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
