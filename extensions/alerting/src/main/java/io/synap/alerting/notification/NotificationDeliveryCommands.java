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
    /** The request holds a thread that all projects share. */
    private static final Duration TEST_WAIT = Duration.ofSeconds(2);

    private static final int PAGE_LETTERS = 1000;

    private record Letter(long messageId, String reason, String error, int attempts, long diedMs) {
        static Letter of(StoredMessage message) {
            StoredMessage.Death death = message.death().orElseThrow();
            return new Letter(
                    message.messageId(),
                    String.valueOf(death.reason()).toLowerCase(Locale.ROOT),
                    message.lastError().orElse(""),
                    message.deliveryCount(),
                    death.last().toEpochMilli());
        }
    }

    private static final ListQuerySchema<Letter> FIELDS = ListQuerySchema.<Letter>of(
                    "message_id", row -> Long.toString(row.messageId()))
            .text("reason", Letter::reason)
            .text("error", Letter::error)
            .time("died_ms", Letter::diedMs)
            .searching("error")
            .orderedBy("died_ms", true);

    private final LogProjectStore store;
    private final NotificationDispatcher channels;
    private final BlockingQueues<byte[]> queues;

    NotificationDeliveryCommands(LogProjectStore store, NotificationDispatcher channels) {
        this.store = store;
        this.channels = channels;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(NotificationDescriptors.TEST_CHANNEL, request -> test(named(request)));
        handlers.add(NotificationDescriptors.LIST_DEAD_NOTIFICATIONS, this::list);
        handlers.add(NotificationDescriptors.REDRIVE_NOTIFICATIONS, this::redrive);
        handlers.add(NotificationDescriptors.PURGE_DEAD_NOTIFICATIONS, request -> {
            NotificationChannel channel = named(request);
            return changed(channel, queues.deadLetters().purge(channel.queue()));
        });
    }

    private NotificationChannel named(ExtensionRequest request) {
        NotificationChannel channel = channels.find(request.project(), request.text(ID));
        channels.restoreQueue(channel.project(), channel.id());
        return channel;
    }

    private ExtensionReply test(NotificationChannel channel) throws InterruptedIOException {
        long now = store.nowMillis();
        AlertNotificationPolicy origin = new AlertNotificationPolicy(
                channel.project(), "test", "Test of " + channel.id(), "info", new TreeMap<>(), List.of(), 0, 0);
        AlertTransition change = new AlertTransition(
                AlertStateTracker.FIRING, new TreeMap<>(), 1, "This is a test. No rule has fired.", "", now, null);
        AlertNotification example = AlertTransitionBatch.of(now, origin, List.of(change), 0)
                .notification()
                .orElseThrow();
        long messageId = queues.publish(
                        channel.queue(),
                        SnakeCaseJson.write(new AlertNotification(
                                example.id(), AlertNotification.TEST, example.timestamp(), example.data())),
                        PublishOptions.none().maxDeliveries(1))
                .messageId();
        NotificationWorker deliveryWorker = channels.deliveryWorker(channel.project(), channel.id());
        deliveryWorker.wake();
        Optional<NotificationWorker.Attempt> attempt;
        try {
            attempt = deliveryWorker.await(messageId, TEST_WAIT);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        ObjectNode json = SnakeCaseJson.object().put("id", example.id());
        Optional<String> error = attempt.map(NotificationWorker.Attempt::error);
        boolean waits = attempt.map(NotificationWorker.Attempt::isPostponed).orElse(true);
        json.put("status", waits ? "waiting" : error.isPresent() ? "failed" : "delivered");
        error.ifPresent(text -> json.put("error", text));
        return ExtensionReply.of(json);
    }

    private Stream<Letter> letters(NotificationChannel channel) {
        Function<Optional<String>, DeadLetterPage> read =
                cursor -> queues.deadLetters().list(channel.queue(), DeadLetterFilter.all(), PAGE_LETTERS, cursor);
        return StorageCalls.pages(
                        read.apply(Optional.empty()),
                        page -> page.cursor().map(Optional::of).map(read))
                .flatMap(page -> page.letters().stream())
                .map(Letter::of);
    }

    private ExtensionReply list(ExtensionRequest request) {
        NotificationChannel channel = named(request);
        return FIELDS.answer(request, letters(channel), letter -> {
            ObjectNode json = SnakeCaseJson.object(letter);
            json.put("message_id", Long.toString(letter.messageId()));
            // Another request can have redriven it.
            StorageCalls.unless(ErrorCode.MESSAGE_NOT_FOUND, () -> {
                byte[] body = queues.deadLetters()
                        .get(channel.queue(), letter.messageId())
                        .payload();
                json.set("notification", SnakeCaseJson.read(body, JsonNode.class));
            });
            return json;
        });
    }

    private ExtensionReply redrive(ExtensionRequest request) {
        NotificationChannel channel = named(request);
        Set<String> wanted = Set.copyOf(request.texts(MESSAGE_IDS, List.of(), PAGE_LETTERS));
        List<Long> ids = letters(channel)
                .map(Letter::messageId)
                .filter(id -> !request.has(MESSAGE_IDS) || wanted.contains(id.toString()))
                .sorted()
                .toList();
        return changed(
                channel,
                ids.isEmpty()
                        ? 0
                        : queues.deadLetters().redrive(channel.queue(), ids).done());
    }

    private ExtensionReply changed(NotificationChannel channel, long count) {
        channels.deliveryWorker(channel.project(), channel.id()).wake();
        return ExtensionReply.of(Map.of("count", count));
    }
}
