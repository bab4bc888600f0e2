package io.synap.server.data.pubsub;

import java.util.Objects;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A subscriber and its state on its event loop. Confined to that loop. */
final class PubSubSubscriberState {
    private static final Logger LOG = LoggerFactory.getLogger(PubSubSubscriberState.class);

    private final PubSubSubscriber subscriber;
    private final PubSubDispatcher loop;
    private int subscriptions;
    /** Whether it has received messages since the last flush. */
    private boolean unflushed;

    PubSubSubscriberState(PubSubSubscriber subscriber, PubSubDispatcher loop) {
        this.subscriber = Objects.requireNonNull(subscriber);
        this.loop = loop;
    }

    PubSubSubscriber subscriber() {
        return subscriber;
    }

    PubSubDispatcher loop() {
        return loop;
    }

    void subscribed() {
        subscriptions++;
    }

    void unsubscribed() {
        subscriptions--;
    }

    boolean isIdle() {
        return subscriptions == 0;
    }

    void receive(PubSubMessage message, PubSubSubscription through) {
        try {
            subscriber.receive(message, through);
        } catch (RuntimeException fault) {
            LOG.error("a subscriber failed to handle a message", fault);
        }
        if (!unflushed) {
            unflushed = true;
            loop.unflushed(this);
        }
    }

    void reportGap(Consumer<PubSubSubscriber> report) {
        try {
            report.accept(subscriber);
        } catch (RuntimeException fault) {
            LOG.error("a subscriber failed to handle a gap", fault);
        }
    }

    void flush() {
        unflushed = false;
        try {
            subscriber.flush();
        } catch (RuntimeException fault) {
            LOG.error("a subscriber failed to write its messages", fault);
        }
    }
}
