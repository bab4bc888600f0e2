package io.synap.server.data.pubsub;

import java.util.Objects;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A dispatcher's bookkeeping for one subscriber. It also catches and logs the subscriber's exceptions. Confined to the
 * subscriber's event loop.
 */
final class PubSubSubscriberState {
    private static final Logger LOG = LoggerFactory.getLogger(PubSubSubscriberState.class);

    private final PubSubSubscriber subscriber;
    private final PubSubDispatcher dispatcher;
    private int subscriptionCount;
    /** Whether the subscriber has received messages since the last flush. */
    private boolean unflushed;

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

    void receive(PubSubMessage message, PubSubSubscription subscription) {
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
        try {
            report.accept(subscriber);
        } catch (RuntimeException e) {
            LOG.error("a subscriber failed to handle a gap", e);
        }
    }

    void flush() {
        unflushed = false;
        try {
            subscriber.flush();
        } catch (RuntimeException e) {
            LOG.error("a subscriber failed to write its messages", e);
        }
    }
}
