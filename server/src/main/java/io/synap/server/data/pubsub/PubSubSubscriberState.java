package io.synap.server.data.pubsub;

import java.util.Comparator;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A dispatcher's bookkeeping for one subscriber. It also catches and logs the subscriber's exceptions. Confined to the
 * subscriber's event loop.
 */
final class PubSubSubscriberState {
    private static final Logger LOG = LoggerFactory.getLogger(PubSubSubscriberState.class);

    /** The next broadcast that a subscription has to receive. */
    private static final class Cursor {
        static final Comparator<Cursor> OLDEST_FIRST = Comparator.comparingLong(cursor -> cursor.next.position);

        final PubSubSubscription subscription;
        final LoopPatternSubscriptions pattern;
        BroadcastMessage next;

        Cursor(PubSubSubscription subscription, LoopPatternSubscriptions pattern, BroadcastMessage next) {
            this.subscription = subscription;
            this.pattern = pattern;
            this.next = next;
        }
    }

    private final PubSubSubscriber subscriber;
    private final PubSubDispatcher dispatcher;
    private int subscriptionCount;
    /** Whether the subscriber has received messages since the last flush. */
    private boolean unflushed;

    /** The subscriptions with pending broadcasts; null unless the subscriber is in the {@link BroadcastQueue}. */
    private @Nullable PriorityQueue<Cursor> pending;

    PubSubSubscriberState(PubSubSubscriber subscriber, PubSubDispatcher dispatcher) {
        this.subscriber = Objects.requireNonNull(subscriber);
        this.dispatcher = dispatcher;
    }

    PubSubSubscriber subscriber() {
        return subscriber;
    }

    PubSubDispatcher dispatcher() {
        return dispatcher;
    }

    void subscribed() {
        subscriptionCount++;
    }

    void unsubscribed() {
        subscriptionCount--;
    }

    boolean isIdle() {
        return subscriptionCount == 0;
    }

    void addPending(PubSubSubscription subscription, LoopPatternSubscriptions pattern, BroadcastMessage first) {
        if (pending == null) {
            pending = new PriorityQueue<>(1, Cursor.OLDEST_FIRST);
            dispatcher.broadcasts().add(this);
        }
        pending.add(new Cursor(subscription, pattern, first));
    }

    /** Delivers and writes the pending broadcasts in the subscriber's turn. Returns their size. */
    long flushBroadcasts() {
        long bytes = catchUp();
        pending = null;
        flushSubscriber();
        return bytes;
    }

    /** Delivers the pending broadcasts in publication order, so that nothing overtakes them. Returns their size. */
    long catchUp() {
        PriorityQueue<Cursor> cursors = pending;
        if (cursors == null) {
            return 0;
        }
        long bytes = 0;
        int delivered = 0;
        for (Cursor cursor; (cursor = cursors.poll()) != null; ) {
            long end = cursors.isEmpty() ? Long.MAX_VALUE : cursors.element().next.position;
            BroadcastMessage next = cursor.next;
            for (; next != null && next.position <= end; next = next.next) {
                bytes += next.size;
                if (cursor.subscription.accepts(next.message)) {
                    receiveBroadcast(next, cursor.subscription);
                    delivered++;
                }
            }
            if (next == null) {
                cursor.pattern.onCaughtUp(cursor.subscription);
            } else {
                cursor.next = next;
                cursors.add(cursor);
            }
        }
        dispatcher.countDeliveries(delivered);
        return bytes;
    }

    private void receiveBroadcast(BroadcastMessage broadcast, PubSubSubscription subscription) {
        try {
            if (subscriber instanceof ChannelSubscription channels) {
                channels.sendOrBuffer(broadcast.message, broadcast);
            } else {
                subscriber.receive(broadcast.message, subscription);
            }
        } catch (RuntimeException e) {
            LOG.error("a subscriber failed to handle a message", e);
        }
    }

    void receive(PubSubMessage message, PubSubSubscription subscription) {
        catchUp();
        try {
            subscriber.receive(message, subscription);
        } catch (RuntimeException e) {
            LOG.error("a subscriber failed to handle a message", e);
        }
        if (!unflushed) {
            unflushed = true;
            dispatcher.scheduleFlush(this);
        }
    }

    void reportGap(Consumer<PubSubSubscriber> report) {
        if (catchUp() > 0) {
            flushSubscriber();
        }
        try {
            report.accept(subscriber);
        } catch (RuntimeException e) {
            LOG.error("a subscriber failed to handle a gap", e);
        }
    }

    void flush() {
        unflushed = false;
        flushSubscriber();
    }

    private void flushSubscriber() {
        try {
            subscriber.flush();
        } catch (RuntimeException e) {
            LOG.error("a subscriber failed to write its messages", e);
        }
    }
}
