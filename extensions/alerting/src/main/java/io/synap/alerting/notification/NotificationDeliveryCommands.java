package io.synap.alerting.notification;

import static io.synap.alerting.descriptor.NotificationDescriptors.MESSAGE_IDS;
import static io.synap.logs.descriptor.LogCommandFields.ID;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.DeadLetterPage;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Tests a channel, and lists, redrives and deletes its dead letters. Thread-safe. */
final class NotificationDeliveryCommands {
    /** The delivery timeout of a test. It is short, because the request blocks a thread that all projects share. */
    private static final Duration TEST_WAIT = Duration.ofSeconds(2);

    private static final int PAGE_SIZE = 1000;

    private record DeadLetterRow(long messageId, String reason, String error, int attempts, long diedMs) {
        static DeadLetterRow of(StoredMessage message) {
            StoredMessage.Death death = message.death().orElseThrow();
            return new DeadLetterRow(
                    message.messageId(),
                    String.valueOf(death.reason()).toLowerCase(Locale.ROOT),
                    message.lastError().orElse(""),
                    message.deliveryCount(),
                    death.last().toEpochMilli());
        }
    }

    private static final ListQuerySchema<DeadLetterRow> LIST_SCHEMA = ListQuerySchema.<DeadLetterRow>of(
                    "message_id", row -> Long.toString(row.messageId()))
            .text("reason", DeadLetterRow::reason)
            .text("error", DeadLetterRow::error)
            .time("died_ms", DeadLetterRow::diedMs)
            .searching("error")
            .orderedBy("died_ms", /* descending= */ true);

    private final LogProjectStore store;
    private final NotificationDispatcher dispatcher;
    private final BlockingQueues<byte[]> queues;

    NotificationDeliveryCommands(LogProjectStore store, NotificationDispatcher dispatcher) {
        this.store = store;
        this.dispatcher = dispatcher;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(NotificationDescriptors.TEST_CHANNEL, request -> sendTestNotification(findChannel(request)));
        handlers.add(NotificationDescriptors.LIST_DEAD_NOTIFICATIONS, this::list);
        handlers.add(NotificationDescriptors.REDRIVE_NOTIFICATIONS, this::redrive);
        handlers.add(NotificationDescriptors.PURGE_DEAD_NOTIFICATIONS, request -> {
            NotificationChannel channel = findChannel(request);
            return wakeWorkerAndReply(channel, queues.deadLetters().purge(channel.queueName()));
        });
    }

    /** Returns the requested channel, and re-creates its queue if that was deleted. */
    private NotificationChannel findChannel(ExtensionRequest request) {
        NotificationChannel channel = dispatcher.find(request.project(), request.text(ID));
        dispatcher.ensureQueue(channel.project(), channel.id());
        return channel;
    }

    private ExtensionReply sendTestNotification(NotificationChannel channel) throws InterruptedIOException {
        long now = store.nowMillis();
        AlertNotificationPolicy policy = new AlertNotificationPolicy(
                channel.project(), "test", "Test of " + channel.id(), "info", new TreeMap<>(), List.of(), 0, 0);
        AlertTransition transition = new AlertTransition(
                AlertStateTracker.FIRING,
                new TreeMap<>(),
                1,
                "This is a test. No rule has fired.",
                "",
                now,
                null,
                null);
        AlertNotification example = AlertTransitionBatch.of(now, policy, List.of(transition), 0)
                .notification()
                .orElseThrow();
        long messageId = queues.publish(
                        channel.queueName(),
                        SnakeCaseJson.write(new AlertNotification(
                                example.id(), AlertNotification.TEST, example.timestamp(), example.data())),
                        PublishOptions.none().maxDeliveries(1))
                .messageId();
        NotificationWorker deliveryWorker = dispatcher.deliveryWorker(channel.project(), channel.id());
        deliveryWorker.wake();
        Optional<NotificationWorker.Attempt> attempt;
        try {
            attempt = deliveryWorker.awaitAttempt(messageId, TEST_WAIT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        ObjectNode json = SnakeCaseJson.object().put("id", example.id());
        Optional<String> error = attempt.map(NotificationWorker.Attempt::error);
        boolean isWaiting = attempt.map(NotificationWorker.Attempt::isPostponed).orElse(true);
        json.put("status", isWaiting ? "waiting" : error.isPresent() ? "failed" : "delivered");
        error.ifPresent(text -> json.put("error", text));
        return ExtensionReply.of(json);
    }

    private Stream<DeadLetterRow> deadLetters(NotificationChannel channel) {
        Function<Optional<String>, DeadLetterPage> readPage =
                cursor -> queues.deadLetters().list(channel.queueName(), DeadLetterFilter.all(), PAGE_SIZE, cursor);
        return StorageCalls.pages(
                        readPage.apply(Optional.empty()),
                        page -> page.cursor().map(Optional::of).map(readPage))
                .flatMap(page -> page.letters().stream())
                .map(DeadLetterRow::of);
    }

    private ExtensionReply list(ExtensionRequest request) {
        NotificationChannel channel = findChannel(request);
        return LIST_SCHEMA.query(request, deadLetters(channel), letter -> {
            ObjectNode json = SnakeCaseJson.object(letter);
            json.put("message_id", Long.toString(letter.messageId()));
            // A concurrent request may have redriven the dead letter.
            StorageCalls.runIgnoring(ErrorCode.MESSAGE_NOT_FOUND, () -> {
                byte[] body = queues.deadLetters()
                        .get(channel.queueName(), letter.messageId())
                        .payload();
                json.set("notification", SnakeCaseJson.read(body, JsonNode.class));
            });
            return json;
        });
    }

    private ExtensionReply redrive(ExtensionRequest request) {
        NotificationChannel channel = findChannel(request);
        Set<String> requestedIds = Set.copyOf(request.distinctTexts(MESSAGE_IDS, List.of(), PAGE_SIZE));
        List<Long> ids = deadLetters(channel)
                .map(DeadLetterRow::messageId)
                .filter(id -> !request.has(MESSAGE_IDS) || requestedIds.contains(id.toString()))
                .sorted()
                .toList();
        return wakeWorkerAndReply(
                channel,
                ids.isEmpty()
                        ? 0
                        : queues.deadLetters().redrive(channel.queueName(), ids).done());
    }

    private ExtensionReply wakeWorkerAndReply(NotificationChannel channel, long count) {
        dispatcher.deliveryWorker(channel.project(), channel.id()).wake();
        return ExtensionReply.of(Map.of("count", count));
    }
}
