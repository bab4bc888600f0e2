package io.synap.alerting.notification;

import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Overflow;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.QueueSettings;
import io.synap.client.room.BlockingRooms;
import io.synap.client.transport.Durability;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Routes alert notifications to the channels of all projects. Each channel has a persistent queue, which a
 * {@link NotificationWorker} delivers while this server accepts writes. Thread-safe.
 */
public final class NotificationDispatcher {
    /** The maximum depth of a channel's queue, and also the maximum number of its dead letters. */
    static final int MESSAGES_MAX = 1000;

    private final AlertCounters counters;
    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final NotificationSender sender;
    private final GrantorCheck grantors;
    private final BiFunction<String, String, List<AlertTransitionBatch>> firingAlerts;
    private final BlockingQueues<byte[]> queues;

    // The workers by queue name. Guarded by this.
    private final Map<String, NotificationWorker> deliveryWorkers = new HashMap<>();
    private boolean started;

    /**
     * Creates a dispatcher.
     *
     * @param firingAlerts returns the currently firing alerts for a project and a channel id
     */
    public NotificationDispatcher(
            LogProjectStore store,
            AlertCounters counters,
            NotificationSettings settings,
            HttpAndMailTransport outboundTransport,
            GrantorCheck grantors,
            BiFunction<String, String, List<AlertTransitionBatch>> firingAlerts) {
        this.firingAlerts = firingAlerts;
        this.grantors = grantors;
        this.counters = counters;
        this.store = store;
        this.metadata = store.metadata();
        BlockingRooms<byte[]> rooms =
                store.client().durable(Durability.DISK).rooms(Codec.bytes()).blocking();
        this.sender = new NotificationSender(rooms::publish, settings, outboundTransport, store.clock());
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    /**
     * Adds the commands on channels, silences and the history.
     *
     * @param rulesUsingChannel gives the ids of the rules of a project that notify a channel
     */
    public void register(
            ExtensionHandler.Registry handlers, BiFunction<String, String, List<String>> rulesUsingChannel) {
        new NotificationChannelCommands(store, this, rulesUsingChannel).register(handlers);
        new NotificationDeliveryCommands(store, this).register(handlers);
        new AlertSilenceCommands(store).register(handlers);
        handlers.add(
                NotificationDescriptors.ALERT_HISTORY,
                request -> AlertHistory.list(store.rooms(request.project()), request));
    }

    public void start() {
        synchronized (this) {
            started = true;
        }
        // Unlike wakeAll, this does not re-create missing queues: that needs memory, and the service must also start at
        // the memory limit.
        tickWorkers();
    }

    /**
     * Wakes all workers and re-creates missing queues. Call it periodically, to resend alerts before Alertmanager
     * expires them, and to resume delivery after a queue was unavailable or a project was restored.
     */
    public void wakeAll() {
        tickWorkers();
        metadata.list(NotificationChannel.KIND).forEach(channel -> ensureQueue(channel.project(), channel.id()));
    }

    private void tickWorkers() {
        metadata.list(NotificationChannel.KIND)
                .forEach(channel ->
                        deliveryWorker(channel.project(), channel.id()).requestResendAndWake());
    }

    public synchronized void stop() {
        started = false;
        deliveryWorkers.values().forEach(NotificationWorker::close);
        deliveryWorkers.clear();
    }

    /** The projects that have a channel. */
    public List<String> projects() {
        return metadata.list(NotificationChannel.KIND).stream()
                .map(NotificationChannel::project)
                .distinct()
                .toList();
    }

    /**
     * Checks that a channel exists.
     *
     * @throws SynapException CHANNEL_NOT_FOUND
     */
    public void requireChannel(String project, String id) {
        var _ = find(project, id);
    }

    /**
     * Enqueues a batch of alert transitions for its channels, and appends it to the alert history. A retry is safe: the
     * queues deduplicate notification ids for an hour, and the history lists each transition once.
     */
    public void publish(AlertTransitionBatch batch) {
        AlertNotificationPolicy policy = batch.origin();
        batch.notification().ifPresent(notification -> {
            for (String id : policy.channels()) {
                ensureQueue(policy.project(), id);
                // A receiver that tracks individual alerts needs all transitions, split into pages. Other channels get
                // one summary notification.
                metadata.find(NotificationChannel.KIND, policy.project(), id)
                        .ifPresent(channel ->
                                enqueue(channel, channel.tracksAlerts() ? batch.pages() : List.of(notification)));
            }
        });
        AlertHistory.append(store.rooms(policy.project()), batch);
    }

    private void enqueue(NotificationChannel channel, List<AlertNotification> notifications) {
        for (AlertNotification notification : notifications) {
            // With the rule as ordering key, a "resolved" notification cannot overtake the "firing" one, even during
            // retries.
            PublishOptions options = PublishOptions.none()
                    .dedupId(notification.id())
                    .orderingKey(notification.data().rule());
            if (StorageCalls.runIgnoring(
                    ErrorCode.QUEUE_NOT_FOUND,
                    () -> queues.publish(channel.queueName(), SnakeCaseJson.write(notification), options))) {
                deliveryWorker(channel.project(), channel.id()).wake();
            }
        }
    }

    /** Removes the queues and the history of a project. */
    public void removeProject(String project) {
        metadata.list(NotificationChannel.KIND, project).forEach(this::remove);
        AlertHistory.delete(new LogProjectRooms(store.client(), project));
    }

    /** Removes the text of a deleted file from a project's alert history and unsent notifications. */
    public void redact(AlertRedaction requested) {
        String project = requested.project();
        LogProjectRooms rooms = store.rooms(project);
        AlertRedaction redaction = requested.keeping(AlertHistory.groupsBefore(rooms, requested.sinceMillis()));
        AlertHistory.redact(rooms, redaction);
        for (NotificationChannel channel : metadata.list(NotificationChannel.KIND, project)) {
            NotificationWorker worker = deliveryWorker(project, channel.id());
            try {
                // The closed worker stays registered meanwhile, so that no other one receives from the queue.
                worker.closeAndAwait();
                NotificationQueueRewriter rewriter = new NotificationQueueRewriter(
                        queues, channel.queueName(), depth -> setDepthMax(project, channel.id(), depth), redaction);
                StorageCalls.runIgnoring(ErrorCode.QUEUE_NOT_FOUND, rewriter::removeLogText);
            } finally {
                synchronized (this) {
                    deliveryWorkers.remove(channel.queueName(), worker);
                }
                deliveryWorker(project, channel.id()).wake();
            }
        }
    }

    /** Holds the lock, so that it cannot re-create the queue of a removed channel. */
    private void setDepthMax(String project, String id, int depthMax) {
        metadata.runExclusively(() -> metadata.find(NotificationChannel.KIND, project, id)
                .ifPresent(channel -> configureQueue(channel, depthMax)));
    }

    NotificationChannel find(String project, String id) {
        return metadata.get(NotificationChannel.KIND, project, id, ErrorCode.CHANNEL_NOT_FOUND);
    }

    /**
     * Checks that the server's settings allow the channel's destination.
     *
     * @throws SynapException CHANNEL_REFUSED, INVALID_ARGUMENT
     */
    void check(NotificationChannel channel) {
        sender.check(channel);
    }

    void save(NotificationChannel channel) {
        configureQueue(channel, MESSAGES_MAX);
        metadata.put(NotificationChannel.KIND, channel.project(), channel.id(), channel);
    }

    private void configureQueue(NotificationChannel channel, int depthMax) {
        Duration backoff = Duration.ofMillis(channel.backoffMs());
        queues.create(
                channel.queueName(),
                QueueSettings.none()
                        .maxDepth(depthMax)
                        .overflow(Overflow.DROP_OLDEST)
                        .deadLettersMax(MESSAGES_MAX)
                        .deadLetterRetention(Duration.ofDays(14))
                        .lease(NotificationWorker.LEASE)
                        .dedupWindow(Duration.ofHours(1))
                        .maxDeliveries(channel.attemptsMax())
                        .backoff(backoff, NotificationWorker.BACKOFF_MAX));
    }

    /** Creates the queue of a channel again if a client has deleted it. */
    void ensureQueue(String project, String id) {
        // runIgnoring() returns false if the call failed with that error, so this tests whether the queue exists.
        if (!StorageCalls.runIgnoring(
                ErrorCode.QUEUE_NOT_FOUND, () -> queues.length(NotificationChannel.queueName(project, id)))) {
            metadata.runExclusively(
                    () -> metadata.find(NotificationChannel.KIND, project, id).ifPresent(this::save));
        }
    }

    void remove(NotificationChannel channel) {
        synchronized (this) {
            Optional.ofNullable(deliveryWorkers.remove(channel.queueName())).ifPresent(NotificationWorker::close);
        }
        // Hold the lock across both steps. Otherwise ensureQueue could re-create the queue in between, and it would
        // leak.
        metadata.runExclusively(() -> {
            StorageCalls.runIgnoring(ErrorCode.QUEUE_NOT_FOUND, () -> queues.delete(channel.queueName()));
            metadata.remove(NotificationChannel.KIND, channel.project(), channel.id());
        });
    }

    /**
     * Returns the channel's worker. While the dispatcher is stopped, it returns a closed worker, which does nothing.
     */
    synchronized NotificationWorker deliveryWorker(String project, String id) {
        if (!started) {
            NotificationWorker closedWorker = new NotificationWorker(
                    store, counters, sender, grantors, project, id, () -> firingAlerts.apply(project, id));
            closedWorker.close();
            return closedWorker;
        }
        return deliveryWorkers.computeIfAbsent(
                NotificationChannel.queueName(project, id),
                queue -> new NotificationWorker(
                        store, counters, sender, grantors, project, id, () -> firingAlerts.apply(project, id)));
    }
}
