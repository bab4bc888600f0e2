package io.synap.server.data.completion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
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
 * Reports the results of long operations, such as backups and dead-letter redrives, by appending an event to the rooms
 * (streams) named after the requester's request ID and user ID. Only a primary does so. Thread-safe; it writes on its
 * own thread, which may block.
 *
 * <p>An event that cannot be written is logged and lost. A client that needs the result can read the state of the
 * operation.
 */
public final class CompletionEventPublisher implements RedriveStartListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CompletionEventPublisher.class);
    private static final long REDRIVE_POLL_MILLIS = 250;
    private static final long SWEEP_INTERVAL_MILLIS = 60_000;
    private static final long CLOSE_MILLIS_MAX = 5_000;

    /** A task for the publisher thread: create a room, write an event, poll a redrive until it ends, or stop. */
    sealed interface Task {
        record Open(Bytes room) implements Task {}

        record Write(Bytes room, OperationCompletionEvent event) implements Task {}

        record Watch(RedriveCompletionPoller.Watched redrive) implements Task {}

        record Stop() implements Task {}
    }

    private final BlockingQueue<Task> tasks = new ArrayBlockingQueue<>(CompletionRoomSettings.QUEUED_TASKS_MAX);
    private final DataNode node;
    private final CompletionRoomWriter roomWriter;
    private final RedriveCompletionPoller redrivePoller;
    private final Thread thread;
    private volatile boolean stopped;

    /** Sends tasks to other shard groups; null outside a cluster. */
    private volatile @Nullable CompletionEventForwarder forwarder;

    /**
     * Starts the thread.
     *
     * @param subscriberCounts the subscribers of rooms; a room with subscribers is not deleted
     * @param appendListener receives each encoded append
     */
    public CompletionEventPublisher(
            DataNode node,
            StreamLimits limits,
            CompletionRoomSettings settings,
            RoomSubscriberCounts subscriberCounts,
            LongConsumer appendListener) {
        this.node = node;
        roomWriter = new CompletionRoomWriter(node, limits, settings, subscriberCounts, appendListener);
        redrivePoller = new RedriveCompletionPoller(roomWriter.accessor());
        thread = Thread.ofPlatform().name("synap-completion").daemon().unstarted(this::run);
        thread.start();
    }

    /** Exchanges tasks with the other shard groups, which serve some of the rooms. */
    public void enableForwarding(ShardGroupRpcClient rpcClient) {
        forwarder = new CompletionEventForwarder(rpcClient, task -> !stopped && tasks.offer(task));
    }

    /**
     * Identifies a requested operation by its type, and by the type and ID of the object that it acts on (the
     * aggregate).
     */
    public record Subject(String type, String aggregateType, String aggregateId) {}

    /** Receives the results of operations. Thread-safe. */
    public interface CompletionListener {
        /** @param error null if the operation has succeeded */
        void onCompleted(
                OperationRequester requester, Subject subject, Map<String, Object> data, @Nullable String error);
    }

    /** Reports the end of an operation to the requester, if it is known. */
    public void onCompleted(
            OperationRequester requester, Subject subject, Map<String, Object> data, @Nullable String error) {
        toWriteTasks(new OperationCompletionEvent(
                        requester, subject.type(), subject.aggregateType(), subject.aggregateId(), data, error))
                .forEach(this::enqueue);
    }

    /**
     * Reports the operation's result to the requester, if one is known, when it completes. Returns a stage with the
     * same result.
     */
    public <T> CompletionStage<T> reportCompletionOf(
            OperationRequester requester,
            Subject subject,
            CompletionStage<T> operation,
            Function<T, Map<String, Object>> data) {
        if (!requester.hasResultRoom()) {
            return operation;
        }
        enqueueRoomCreation(requester);
        return operation.whenComplete((result, failure) -> {
            Map<String, Object> resultData = failure == null ? data.apply(result) : Map.of();
            onCompleted(requester, subject, resultData, errorMessage(subject.type(), failure));
        });
    }

    /** The error message for the client; details of unexpected errors are only in the log. */
    private static @Nullable String errorMessage(String type, @Nullable Throwable failure) {
        if (failure == null) {
            return null;
        }
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof SynapException expected) {
            return String.valueOf(expected.getMessage());
        }
        LOG.warn("{} failed", type, cause);
        return "it failed; the reason is in the log of the server";
    }

    @Override
    public void onRedriveStarted(OperationRequester requester, Bytes source, Bytes group) {
        if (requester.hasResultRoom()) {
            enqueueRoomCreation(requester);
            enqueue(new Task.Watch(new RedriveCompletionPoller.Watched(requester, source, group)));
        }
    }

    /** Creates the rooms, so that the requester can subscribe to them. */
    private void enqueueRoomCreation(OperationRequester requester) {
        requester.rooms().forEach(room -> enqueue(new Task.Open(room)));
    }

    private static List<Task> toWriteTasks(OperationCompletionEvent event) {
        return event.requester().rooms().stream()
                .<Task>map(room -> new Task.Write(room, event))
                .toList();
    }

    private void enqueue(Task task) {
        if (stopped || !tasks.offer(task)) {
            LOG.error("the result of an operation cannot be reported: the task queue is full ({})", task);
        }
    }

    private void run() {
        long lastSweepNanos = System.nanoTime();
        try {
            while (true) {
                Task task = tasks.poll(
                        redrivePoller.isEmpty() ? SWEEP_INTERVAL_MILLIS : REDRIVE_POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (task instanceof Task.Stop) {
                    return;
                }
                boolean isPrimary = node.role() == ReplicationRole.PRIMARY;
                if (task != null && isPrimary) {
                    executeLoggingFailure(task);
                } else if (task instanceof Task.Write lost) {
                    LOG.info("only a primary reports the results of operations: {}", lost.event());
                }
                for (Task redriveTask : takeEndedOrMigratedRedrives()) {
                    executeLoggingFailure(redriveTask);
                }
                if (System.nanoTime() - lastSweepNanos >= TimeUnit.MILLISECONDS.toNanos(SWEEP_INTERVAL_MILLIS)) {
                    if (isPrimary) {
                        cleanUpCompletionRooms();
                    }
                    lastSweepNanos = System.nanoTime();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void executeLoggingFailure(Task task) throws InterruptedException {
        try {
            executeOrForward(task);
        } catch (RuntimeException e) {
            LOG.error("the result of an operation cannot be reported: {}", task, e);
        }
    }

    private void executeOrForward(Task task) throws InterruptedException {
        try {
            switch (task) {
                case Task.Open open -> roomWriter.ensureRoomExists(open.room());
                case Task.Write write -> roomWriter.write(write.room(), write.event());
                case Task.Watch watch -> startPollingRedrive(watch.redrive());
                case Task.Stop _ -> {}
            }
        } catch (ShardNotServedException e) {
            CompletionEventForwarder currentForwarder = forwarder;
            if (currentForwarder == null) {
                throw e;
            }
            currentForwarder.send(task);
        }
    }

    /** The tasks for redrives that have ended, or have moved to another shard group. */
    private List<Task> takeEndedOrMigratedRedrives() {
        List<Task> followUpTasks = new ArrayList<>();
        try {
            redrivePoller.removeCompleted().forEach(event -> followUpTasks.addAll(toWriteTasks(event)));
            redrivePoller.removeMigrated().forEach(redrive -> followUpTasks.add(new Task.Watch(redrive)));
        } catch (RuntimeException e) {
            LOG.error("redrives cannot be checked", e);
        }
        return followUpTasks;
    }

    /** Starts to poll a redrive. Throws {@link ShardNotServedException} if another shard group serves its source. */
    private void startPollingRedrive(RedriveCompletionPoller.Watched redrive) {
        roomWriter
                .accessor()
                .requireShardsServed(1L << HashSlots.shardOf(redrive.source().toArray()));
        if (redrivePoller.isFull()) {
            LOG.error("the result of a redrive will not be reported: too many are watched ({})", redrive);
        } else {
            redrivePoller.add(redrive);
        }
    }

    /** Removes expired completion events and deletes idle completion rooms. */
    private void cleanUpCompletionRooms() throws InterruptedException {
        try {
            int removed = roomWriter.removeExpiredEventsAndIdleRooms();
            LOG.debug("deleted {} idle rooms of requests and users", removed);
        } catch (RuntimeException e) {
            LOG.error("rooms without events cannot be removed", e);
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
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
