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
 * The messages that the server delivers to one worker, many in one event. Thread-safe. It is made for
 * {@link io.synap.client.work.Work}, whose subscriber never blocks and accepts items from several threads at once. So
 * the items are emitted directly from the transport's thread.
 */
final class WorkerDeliverySource<T> implements Flow.Publisher<Held<T>> {
    private static final Command SUBSCRIBE = Command.once("queue.subscribe");
    /** The maximum number of messages in one event. */
    private static final int BATCH_MAX = 512;

    private final QueueWorkerDependencies workerDependencies;
    private final String queue;
    private final Codec<T> codec;
    private final ConsumeOptions options;
    private final InHand<T> heldMessages;
    private final QueueAcknowledger<T> leases;

    WorkerDeliverySource(
            QueueWorkerDependencies workerDependencies,
            String queue,
            Codec<T> codec,
            ConsumeOptions options,
            InHand<T> heldMessages,
            QueueAcknowledger<T> leases) {
        this.workerDependencies = workerDependencies;
        this.queue = queue;
        this.codec = codec;
        this.options = options;
        this.heldMessages = heldMessages;
        this.leases = leases;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Held<T>> subscriber) {
        Stream stream = new Stream(subscriber);
        subscriber.onSubscribe(stream);
        stream.open();
    }

    private Arguments arguments() {
        int batch = Math.min(BATCH_MAX, Math.max(2, options.prefetch() / 2));
        return options.writeTo(Arguments.none().text("queue", queue), Math.min(batch, options.prefetch()));
    }

    /** One subscription. Thread-safe. */
    private final class Stream implements RevocableSubscription, Feed.Listener {
        private final Flow.Subscriber<? super Held<T>> subscriber;

        // Guarded by this.
        private final ArrayDeque<Held<T>> beyondDemand = new ArrayDeque<>();
        private @Nullable Feed feed;
        private boolean connected;
        private boolean over;
        private long demand;
        /** The demand was revoked, so messages that still arrive are released. */
        private boolean revoked;
        /** The server's remaining credit, in messages. */
        private long allowed;

        Stream(Flow.Subscriber<? super Held<T>> subscriber) {
            this.subscriber = subscriber;
        }

        void open() {
            Feed opened =
                    workerDependencies.caller().transport().open(new Feed.Request(SUBSCRIBE, arguments(), options.prefetch()), this);
            boolean unwanted;
            synchronized (this) {
                feed = opened;
                unwanted = over;
            }
            if (unwanted) {
                var _ = opened.close();
            } else {
                giveCredit();
            }
        }

        /**
         * The same credit as at the start, even if no more messages may be requested: the server probably delivers the
         * messages again that the worker still holds, and they replace the waiting ones.
         */
        @Override
        public synchronized int credit(int usual) {
            beyondDemand.removeIf(heldMessages::isOver);
            allowed = revoked ? 0 : Math.max(0, usual - beyondDemand.size());
            return (int) allowed;
        }

        @Override
        public void request(long count) {
            List<Held<T>> items;
            synchronized (this) {
                demand += count;
                revoked = false;
                items = due();
            }
            items.forEach(subscriber::onNext);
            giveCredit();
        }

        @Override
        public void revokeDemand() {
            Feed open;
            List<Held<T>> rest;
            synchronized (this) {
                revoked = true;
                demand = 0;
                allowed = 0;
                open = feed;
                rest = List.copyOf(beyondDemand);
                beyondDemand.clear();
            }
            if (open != null) {
                open.revokeCredit();
            }
            leases.unused(rest);
        }

        private void giveCredit() {
            Feed open;
            long more;
            synchronized (this) {
                open = feed;
                more = demand - allowed - beyondDemand.size();
                if (over || open == null || !connected || more <= 0) {
                    return;
                }
                allowed += more;
            }
            open.credit(more);
        }

        /** The waiting messages that may be emitted. */
        private List<Held<T>> due() {
            if (beyondDemand.isEmpty() || demand == 0) {
                return List.of();
            }
            List<Held<T>> items = new ArrayList<>();
            while (demand > 0 && !beyondDemand.isEmpty()) {
                Held<T> item = beyondDemand.remove();
                if (!heldMessages.isOver(item)) {
                    items.add(item);
                    demand--;
                }
            }
            return items;
        }

        @Override
        public void cancel() {
            var _ = end();
        }

        @Override
        public void opened(Value description) {
            synchronized (this) {
                connected = true;
            }
            leases.verifyLeases();
            giveCredit();
        }

        @Override
        public void interrupted() {
            heldMessages.markLeasesUnverified();
            synchronized (this) {
                connected = false;
            }
        }

        @Override
        public void event(WireEvent event) {
            try {
                switch (event.type()) {
                    case "messages" -> arrived(ReceivedMessage.all(event.get("messages")));
                    case "message" -> arrived(List.of(ReceivedMessage.of(event.members())));
                    default -> arrived(List.of());
                }
            } catch (BadFrameException | NumberFormatException e) {
                SynapClientException broken = SynapClientException.of(
                        ClientFault.PROTOCOL_BROKEN, "invalid message of a queue: " + e.getMessage(), e);
                if (end()) {
                    subscriber.onError(broken);
                }
            }
        }

        private void arrived(List<ReceivedMessage> messages) {
            List<Held<T>> items = new ArrayList<>(messages.size());
            for (ReceivedMessage each : messages) {
                Delivery<T> delivery = new Delivery<>(queue, each, codec);
                switch (heldMessages.arrived(delivery, leases.endsNanos())) {
                    case InHand.Arrival.New<T>(Held<T> item) -> items.add(item);
                    case InHand.Arrival.AtWork<T> _ -> {}
                    case InHand.Arrival.Handled<T> _ -> leases.acknowledge(delivery);
                }
            }
            boolean unwanted;
            synchronized (this) {
                unwanted = revoked;
                if (!unwanted) {
                    allowed -= messages.size();
                    beyondDemand.addAll(items);
                    items = due();
                }
            }
            if (unwanted) {
                leases.unused(items);
                return;
            }
            items.forEach(subscriber::onNext);
            giveCredit();
        }

        @Override
        public void ended(Optional<SynapClientException> reason) {
            heldMessages.allLost();
            if (end()) {
                reason.ifPresentOrElse(subscriber::onError, subscriber::onComplete);
            }
        }

        /** Ends the subscription; returns whether it was still open. */
        private boolean end() {
            Feed open;
            List<Held<T>> rest;
            synchronized (this) {
                if (over) {
                    return false;
                }
                over = true;
                open = feed;
                rest = List.copyOf(beyondDemand);
                beyondDemand.clear();
            }
            heldMessages.forgetAll(rest);
            if (open != null) {
                var _ = open.close();
            }
            return true;
        }
    }
}
