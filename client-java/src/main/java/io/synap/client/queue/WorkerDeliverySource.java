package io.synap.client.queue;

import io.synap.client.codec.Codec;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.live.RevocableSubscription;
import io.synap.client.transport.Command;
import io.synap.client.transport.Feed;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.BadFrameException;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Subscribes to a queue and publishes the delivered messages to one worker. The subscriber's demand is granted to the
 * server as credit: the number of messages that the server may send. Thread-safe.
 *
 * <p>Items are emitted directly on the transport's thread. This is safe only for the subscriber of
 * {@link io.synap.client.work.Work}, which never blocks and accepts concurrent calls.
 */
final class WorkerDeliverySource<T> implements Flow.Publisher<Held<T>> {
    private static final Command SUBSCRIBE = Command.once("queue.subscribe");
    /** The maximum number of messages in one event. */
    private static final int BATCH_MAX = 512;

    private final QueueWorkerDependencies workerDependencies;
    private final String queue;
    private final Codec<T> codec;
    private final ConsumeOptions options;

    /**
     * Tracks the worker's in-flight messages ({@link Held}) across reconnects, and detects redeliveries. A "finished"
     * message was removed or replaced by a redelivery.
     */
    private final InHand<T> inFlightTracker;

    private final QueueAcknowledger<T> acknowledger;

    WorkerDeliverySource(
            QueueWorkerDependencies workerDependencies,
            String queue,
            Codec<T> codec,
            ConsumeOptions options,
            InHand<T> inFlightTracker,
            QueueAcknowledger<T> acknowledger) {
        this.workerDependencies = workerDependencies;
        this.queue = queue;
        this.codec = codec;
        this.options = options;
        this.inFlightTracker = inFlightTracker;
        this.acknowledger = acknowledger;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Held<T>> subscriber) {
        QueueSubscription subscription = new QueueSubscription(subscriber);
        subscriber.onSubscribe(subscription);
        subscription.open();
    }

    private Arguments arguments() {
        // One event carries up to half of the prefetch count, but at least two messages if the prefetch count allows
        // it.
        int batch = Math.min(BATCH_MAX, Math.max(2, options.prefetch() / 2));
        return options.writeTo(Arguments.none().text("queue", queue), Math.min(batch, options.prefetch()));
    }

    /** One subscription. Thread-safe. */
    private final class QueueSubscription implements RevocableSubscription, Feed.Listener {
        private final Flow.Subscriber<? super Held<T>> subscriber;

        // Received messages that wait for demand. This field and the following ones are guarded by this.
        private final ArrayDeque<Held<T>> buffered = new ArrayDeque<>();

        /** The server-side subscription; null until it is opened. */
        private @Nullable Feed feed;

        private boolean connected;
        private boolean terminated;
        private long demand;
        /** The demand was revoked, so messages that still arrive are released. */
        private boolean revoked;
        /** The server's remaining credit, in messages. */
        private long serverCredit;

        QueueSubscription(Flow.Subscriber<? super Held<T>> subscriber) {
            this.subscriber = subscriber;
        }

        void open() {
            Feed opened = workerDependencies
                    .caller()
                    .transport()
                    .open(new Feed.Request(SUBSCRIBE, arguments(), options.prefetch()), this);
            boolean shouldClose;
            synchronized (this) {
                feed = opened;
                shouldClose = terminated;
            }
            if (shouldClose) {
                var unused = opened.close();
            } else {
                grantCredit();
            }
        }

        /**
         * Returns the credit with which the subscription is opened or reopened. It is granted even without demand:
         * after a reconnect the server will probably redeliver the messages that wait in the worker, and those replace
         * the old copies instead of adding to them.
         */
        @Override
        public synchronized int credit(int initialCredit) {
            buffered.removeIf(inFlightTracker::isFinished);
            serverCredit = revoked ? 0 : Math.max(0, initialCredit - buffered.size());
            return (int) serverCredit;
        }

        @Override
        public void request(long count) {
            List<Held<T>> items;
            synchronized (this) {
                demand += count;
                revoked = false;
                items = takeDeliverable();
            }
            items.forEach(subscriber::onNext);
            grantCredit();
        }

        /**
         * Pauses delivery until the next {@code request}: withdraws the server's credit, and releases the buffered
         * messages to the queue.
         */
        @Override
        public void revokeDemand() {
            Feed currentFeed;
            List<Held<T>> undelivered;
            synchronized (this) {
                revoked = true;
                demand = 0;
                serverCredit = 0;
                currentFeed = feed;
                undelivered = List.copyOf(buffered);
                buffered.clear();
            }
            if (currentFeed != null) {
                currentFeed.revokeCredit();
            }
            acknowledger.unused(undelivered);
        }

        /** Grants credit for the demand that neither the server's remaining credit nor buffered messages cover. */
        private void grantCredit() {
            Feed currentFeed;
            long additionalCredit;
            synchronized (this) {
                currentFeed = feed;
                additionalCredit = demand - serverCredit - buffered.size();
                if (terminated || currentFeed == null || !connected || additionalCredit <= 0) {
                    return;
                }
                serverCredit += additionalCredit;
            }
            currentFeed.credit(additionalCredit);
        }

        /** Removes and returns the buffered messages that the current demand allows. */
        private List<Held<T>> takeDeliverable() {
            if (buffered.isEmpty() || demand == 0) {
                return List.of();
            }
            List<Held<T>> items = new ArrayList<>();
            while (demand > 0 && !buffered.isEmpty()) {
                Held<T> item = buffered.remove();
                if (!inFlightTracker.isFinished(item)) {
                    items.add(item);
                    demand--;
                }
            }
            return items;
        }

        @Override
        public void cancel() {
            var unused = terminate();
        }

        @Override
        public void opened(Value description) {
            synchronized (this) {
                connected = true;
            }
            acknowledger.verifyLeases();
            grantCredit();
        }

        /** Called when the connection is lost. No handler starts until the leases are verified after the reconnect. */
        @Override
        public void interrupted() {
            inFlightTracker.markLeasesUnverified();
            synchronized (this) {
                connected = false;
            }
        }

        @Override
        public void event(WireEvent event) {
            try {
                switch (event.type()) {
                    case "messages" -> onMessages(ReceivedMessage.decodeAll(event.get("messages")));
                    case "message" -> onMessages(List.of(ReceivedMessage.of(event.members())));
                    default -> onMessages(List.of());
                }
            } catch (BadFrameException | NumberFormatException e) {
                SynapClientException broken = SynapClientException.of(
                        ClientFault.PROTOCOL_BROKEN, "invalid message of a queue: " + e.getMessage(), e);
                if (terminate()) {
                    subscriber.onError(broken);
                }
            }
        }

        private void onMessages(List<ReceivedMessage> messages) {
            List<Held<T>> items = new ArrayList<>(messages.size());
            for (ReceivedMessage each : messages) {
                Delivery<T> delivery = new Delivery<>(queue, each, codec);
                InHand.Arrival<T> arrival = inFlightTracker.register(delivery, acknowledger.nextLeaseDeadlineNanos());
                // The redelivery of a message that a handler already has needs no action.
                if (arrival instanceof InHand.Arrival.New<T> first) {
                    items.add(first.item());
                } else if (arrival instanceof InHand.Arrival.Handled<T>) {
                    // This is a redelivery of a message that was processed, so only the ack is missing.
                    acknowledger.acknowledge(new Held<>(delivery, acknowledger.nextLeaseDeadlineNanos()));
                } else if (arrival instanceof InHand.Arrival.Completed<T> completed) {
                    acknowledger.acknowledge(completed.item());
                }
            }
            boolean shouldRelease;
            synchronized (this) {
                shouldRelease = revoked;
                if (!shouldRelease) {
                    serverCredit -= messages.size();
                    buffered.addAll(items);
                    items = takeDeliverable();
                }
            }
            if (shouldRelease) {
                acknowledger.unused(items);
                return;
            }
            items.forEach(subscriber::onNext);
            grantCredit();
        }

        @Override
        public void ended(Optional<SynapClientException> reason) {
            inFlightTracker.markAllLeasesLost();
            if (terminate()) {
                reason.ifPresentOrElse(subscriber::onError, subscriber::onComplete);
            }
        }

        /** Ends the subscription; returns whether it was still open. */
        private boolean terminate() {
            Feed currentFeed;
            List<Held<T>> undelivered;
            synchronized (this) {
                if (terminated) {
                    return false;
                }
                terminated = true;
                currentFeed = feed;
                undelivered = List.copyOf(buffered);
                buffered.clear();
            }
            inFlightTracker.removeAll(undelivered);
            if (currentFeed != null) {
                var unused = currentFeed.close();
            }
            return true;
        }
    }
}
