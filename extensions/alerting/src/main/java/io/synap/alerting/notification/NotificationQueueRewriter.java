package io.synap.alerting.notification;

import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.DeadLetterPage;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.MessagePage;
import io.synap.client.queue.Nack;
import io.synap.client.queue.Outgoing;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.Published;
import io.synap.client.queue.ReceiveOptions;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Replaces the waiting and dead notifications of a channel by copies without log text, because a queue cannot change a
 * message. A copy is published before its original is removed, so a crash can duplicate a notification, but not lose
 * it. The channel's worker must be stopped. Confined to one thread, which may block.
 */
final class NotificationQueueRewriter {
    private static final int MESSAGES_PER_WRITE = 64;

    /** The copy of a dead letter overtakes the waiting notifications, so that it can be received and rejected. */
    private static final int PRIORITY_MAX = 9;

    private record Copy(StoredMessage original, AlertNotification notification, boolean isChanged) {
        Outgoing<byte[]> with(PublishOptions options) {
            return new Outgoing<>(SnakeCaseJson.write(notification), options);
        }
    }

    private final BlockingQueues<byte[]> queues;
    private final String queue;
    private final IntConsumer depthMaxSetter;
    private final AlertRedaction redaction;

    NotificationQueueRewriter(
            BlockingQueues<byte[]> queues, String queue, IntConsumer depthMaxSetter, AlertRedaction redaction) {
        this.queues = queues;
        this.queue = queue;
        this.depthMaxSetter = depthMaxSetter;
        this.redaction = redaction;
    }

    void removeLogText() {
        Function<Optional<String>, MessagePage> waiting =
                cursor -> queues.messages(queue, NotificationDispatcher.MESSAGES_MAX, cursor);
        // All messages after the first changed one are replaced too, which keeps their order.
        StorageCalls.pages(
                        waiting.apply(Optional.empty()),
                        page -> page.cursor().map(Optional::of).map(waiting))
                .flatMap(page -> page.messages().stream())
                .sorted(Comparator.comparingLong(StoredMessage::messageId))
                .flatMap(message -> copy(message).stream())
                .dropWhile(copy -> !copy.isChanged())
                .gather(Gatherers.windowFixed(MESSAGES_PER_WRITE))
                .forEach(copies -> withCapacityFor(copies, () -> replaceWaiting(copies)));

        Function<Optional<String>, DeadLetterPage> dead = cursor ->
                queues.deadLetters().list(queue, DeadLetterFilter.all(), NotificationDispatcher.MESSAGES_MAX, cursor);
        StorageCalls.pages(
                        dead.apply(Optional.empty()),
                        page -> page.cursor().map(Optional::of).map(dead))
                .flatMap(page -> page.letters().stream())
                .collect(Collectors.groupingBy(letter -> letter.lastError().orElse("it was not delivered")))
                .forEach((error, letters) -> letters.stream()
                        .flatMap(letter -> copy(letter).stream())
                        .filter(Copy::isChanged)
                        .gather(Gatherers.windowFixed(MESSAGES_PER_WRITE))
                        .forEach(copies -> withCapacityFor(copies, () -> replaceDead(copies, error))));
    }

    /** Raises the maximum depth during a replacement, because the copies would push the oldest out of a full queue. */
    private void withCapacityFor(List<Copy> copies, Runnable replacement) {
        depthMaxSetter.accept(NotificationDispatcher.MESSAGES_MAX + copies.size());
        try {
            replacement.run();
        } finally {
            depthMaxSetter.accept(NotificationDispatcher.MESSAGES_MAX);
        }
    }

    /** Returns empty if the message was removed meanwhile. */
    private Optional<Copy> copy(StoredMessage message) {
        return StorageCalls.find(ErrorCode.MESSAGE_NOT_FOUND, () -> queues.peek(queue, message.messageId()))
                .map(detail -> {
                    AlertNotification stored = SnakeCaseJson.read(detail.payload(), AlertNotification.class);
                    String rule = stored.data().rule();
                    AlertNotification changed =
                            Instant.parse(stored.timestamp()).toEpochMilli() < redaction.sinceMillis()
                                    ? stored
                                    : stored.withAlerts(alert -> alert.redacted(redaction, rule));
                    return new Copy(message, changed, !changed.equals(stored));
                });
    }

    private void replaceWaiting(List<Copy> copies) {
        queues.publishEach(
                queue,
                copies.stream()
                        .map(copy -> copy.with(PublishOptions.none()
                                .orderingKey(copy.notification().data().rule())))
                        .toList());
        removeOriginals(copies);
    }

    private void replaceDead(List<Copy> copies, String error) {
        List<Outgoing<byte[]>> outgoing = copies.stream()
                .map(copy -> copy.with(PublishOptions.none().priority(PRIORITY_MAX)))
                .toList();
        Set<Long> ids = queues.publishEach(queue, outgoing).stream()
                .map(Published::messageId)
                .collect(Collectors.toSet());
        removeOriginals(copies);
        // The queue mixes in some messages of a lower priority, to prevent their starvation.
        List<Delivery<byte[]>> received =
                queues.receive(queue, ReceiveOptions.none().max(2 * copies.size()));
        List<Delivery<byte[]>> own =
                received.stream().filter(each -> ids.contains(each.messageId())).toList();
        List<Delivery<byte[]>> others = received.stream()
                .filter(each -> !ids.contains(each.messageId()))
                .toList();
        if (!own.isEmpty()) {
            queues.rejectAll(own, error);
        }
        if (!others.isEmpty()) {
            queues.nackAll(others, Nack.released());
        }
    }

    private void removeOriginals(List<Copy> copies) {
        queues.remove(
                queue, copies.stream().map(copy -> copy.original().messageId()).toList());
    }
}
