package io.synap.server.core.dispatch;

/** Counts the subscriptions of one transport on one event loop. Confined to it. */
public interface SubscriptionMetrics {
    /** @param kind the source: stream, queue, pubsub, kv, changes */
    void subscribed(String kind);

    void unsubscribed(String kind);

    /** A client lost its connection or subscription because it read too slowly. */
    void slowConsumer();

    /** Counts nothing. */
    SubscriptionMetrics NONE = new SubscriptionMetrics() {
        @Override
        public void subscribed(String kind) {}

        @Override
        public void unsubscribed(String kind) {}

        @Override
        public void slowConsumer() {}
    };
}
