package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import io.synap.client.SynapClient;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.queue.BlockingDeadLetters;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.StoredMessage;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.SharedGroupSettings;
import io.synap.client.work.Handler;
import io.synap.client.work.WorkerListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Creates the soak test loads with a publisher and a consumer: a queue, a consumer group, a subscription to a stream (a
 * "room"), and a pub/sub channel. The test kills servers on purpose while these loads run. Closing the clients ends the
 * consumers. Confined to the thread that sets up the run.
 */
final class MessagingSoakLoads {
    static final Duration LEASE = Duration.ofSeconds(3);

    /** The failures of these workers are planned; the verifier detects lost messages. */
    static final WorkerListener SILENT = new WorkerListener() {};

    /**
     * The delivery delay. It keeps undelivered messages in the queue at all times, so that every kill tests durability.
     */
    private static final Duration DELIVERY_DELAY = Duration.ofSeconds(2);

    private static final Duration BACKOFF = Duration.ofMillis(100);
    private static final Duration SLOW_HANDLER = Duration.ofMillis(500);
    private static final int DELIVERIES_MAX = 3;
    private static final int RETRIED_EVERY = 10;
    private static final int DEAD_LETTER_EVERY = 50;
    private static final int SLOW_EVERY = 101;
    private static final int RETAINED_EVENTS = 2_000;
    private static final int DEAD_LETTERS_MAX = 100;

    private final SoakContext context;
    private final SynapClient publisher;
    private final SynapClient consumer;

    MessagingSoakLoads(SoakContext context, SynapClient publisher, SynapClient consumer) {
        this.context = context;
        this.publisher = publisher;
        this.consumer = consumer;
    }

    /** Creates the queue load. Some messages fail once and are retried; others always fail and become dead letters. */
    SoakLoad queue(String name) {
        BlockingQueues<String> queues = publisher.queues().blocking();
        queues.create(name, QueueSettings.none().maxDeliveries(DELIVERIES_MAX).backoff(BACKOFF, DELIVERY_DELAY));
        AckedWriteVerifier verifier = context.verifier(name);
        startWorker(name, delivery -> {
            if (AckedWriteVerifier.parseNumber(delivery.payload()) % DEAD_LETTER_EVERY == 0) {
                throw new IllegalStateException("planned dead letter");
            }
            handleDelivery(verifier, delivery.payload(), delivery.deliveryCount());
        });
        DeliveryCheckedLoad messages = new DeliveryCheckedLoad(
                verifier,
                (_, value) -> queues.publish(name, value, PublishOptions.none().delay(DELIVERY_DELAY)));
        return new SoakLoad() {
            @Override
            public void step() throws IOException, InterruptedException {
                if (verifier.writeCount() % DEAD_LETTER_EVERY == 0) {
                    drainDeadLetters(queues.deadLetters(), name, verifier);
                }
                messages.step();
            }

            @Override
            public void finish() throws IOException, InterruptedException {
                messages.finish(() -> drainDeadLetters(queues.deadLetters(), name, verifier));
            }
        };
    }

    void startWorker(String queue, Handler.OfOne<Delivery<String>> handler) {
        failOnTermination(
                queue,
                consumer.queues()
                        .worker(queue)
                        .concurrency(4)
                        .lease(LEASE)
                        .listener(SILENT)
                        .handle(handler)
                        .ended());
    }

    private static void drainDeadLetters(
            BlockingDeadLetters<String> letters, String queue, AckedWriteVerifier verifier) {
        List<Long> ids =
                letters.list(queue, DeadLetterFilter.all(), DEAD_LETTERS_MAX, Optional.empty()).letters().stream()
                        .map(StoredMessage::messageId)
                        .toList();
        ids.forEach(id -> verifier.onDelivery(letters.get(queue, id).payload()));
        if (!ids.isEmpty()) {
            letters.discard(queue, ids);
        }
    }

    /**
     * Creates the consumer group load: a room with retention, and a group of the same name whose workers compete for
     * the events.
     */
    SoakLoad group(String name) {
        BlockingRooms<String> rooms = createRoom(name);
        publisher
                .rooms()
                .group(name, name)
                .blocking()
                .create(
                        From.first(),
                        SharedGroupSettings.unchanged()
                                .lease(LEASE)
                                .maxDeliveries(100)
                                .backoff(BACKOFF, DELIVERY_DELAY));
        AckedWriteVerifier verifier = context.verifier(name);
        failOnTermination(
                name,
                consumer.rooms()
                        .worker(name, name)
                        .concurrency(4)
                        .lease(LEASE)
                        .listener(SILENT)
                        .handle(delivery -> handleDelivery(verifier, delivery.value(), delivery.deliveryCount()))
                        .ended());
        return new DeliveryCheckedLoad(verifier, (_, value) -> rooms.publish(name, value));
    }

    /**
     * Reports a delivery to the verifier. Depending on the write's number, it first fails once to force a retry, or
     * sleeps to simulate a slow consumer.
     */
    static void handleDelivery(AckedWriteVerifier verifier, String value, int deliveryCount)
            throws InterruptedException {
        long number = AckedWriteVerifier.parseNumber(value);
        if (number % RETRIED_EVERY == 0 && deliveryCount == 1) {
            throw new IllegalStateException("planned retry");
        }
        if (number % SLOW_EVERY == 0) {
            Thread.sleep(SLOW_HANDLER);
        }
        verifier.onDelivery(value);
    }

    /** Creates a load whose subscriber must receive each event of a room once and in order. */
    SoakLoad roomSubscription(String name) {
        BlockingRooms<String> rooms = createRoom(name);
        AckedWriteVerifier verifier = context.verifier(name);
        startRoomSubscriber(name, name, verifier);
        return new DeliveryCheckedLoad(verifier, (_, value) -> rooms.publish(name, value));
    }

    void startRoomSubscriber(String room, String subscriber, AckedWriteVerifier verifier) {
        RoomSequenceCheck check = new RoomSequenceCheck(context, subscriber, verifier);
        failOnTermination(
                subscriber,
                Live.forEach(consumer.rooms().follow(room, From.first()), check).ended());
    }

    /**
     * Subscribes to a channel, and returns the verifier with which the publisher must register its writes. Each message
     * must arrive once and in order, except around a kill.
     */
    AckedWriteVerifier subscribe(String channel, String subscriber) {
        AckedWriteVerifier verifier = context.verifier(subscriber, context.outages()::mayBeUndelivered)
                .withValues(channel, AckedWriteVerifier.PADDING_MAX);
        AtomicLong lastReceivedNumber = new AtomicLong(-1);
        AtomicBoolean hasReconnected = new AtomicBoolean();
        Listening listening = Live.forEach(consumer.pubsub().subscribe(channel), item -> {
            if (item instanceof PubSubItem.Message<String> message) {
                long number = AckedWriteVerifier.parseNumber(message.payload());
                if (hasReconnected.getAndSet(false)) {
                    verifier.excuseGap(lastReceivedNumber.get(), number);
                }
                checkOrder(subscriber, lastReceivedNumber.getAndSet(number), number);
                verifier.onDelivery(message.payload());
            } else if (item instanceof PubSubItem.Reconnected && context.plan().busyMachine()) {
                // A leader that steps down disconnects its subscribers while it reloads its data, possibly long after
                // the election. The messages missed until the reconnect do not count as lost.
                hasReconnected.set(true);
            }
        });
        failOnTermination(subscriber, listening.ended());
        // A round trip on the same connection ensures that the subscription is active.
        var _ = consumer.pubsub().blocking().subscribers(channel);
        return verifier;
    }

    private BlockingRooms<String> createRoom(String name) {
        BlockingRooms<String> rooms = publisher.rooms().blocking();
        rooms.create(
                name,
                RoomSettings.unchanged()
                        .keepEvents(Math.round(RETAINED_EVENTS * context.plan().loadScale())));
        return rooms;
    }

    private void checkOrder(String name, long before, long next) {
        if (next <= before) {
            context.findings().fault(Kind.ERROR, name + ": received " + next + " after " + before);
        }
    }

    /** Reports a fault if a consumer terminates with an error, because consumers must survive every kill. */
    private void failOnTermination(String name, CompletionStage<Void> ended) {
        var _ = ended.exceptionally(reason -> {
            Throwable cause = reason instanceof CompletionException ? reason.getCause() : reason;
            if (!(cause instanceof SynapClientException failed && failed.is(ClientFault.CLIENT_CLOSED))) {
                context.findings().fault(Kind.ERROR, name + ": the consumer has ended: " + reason);
            }
            return null;
        });
    }
}
