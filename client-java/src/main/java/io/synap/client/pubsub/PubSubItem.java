package io.synap.client.pubsub;

import java.time.Instant;
import java.util.Map;

/** An event of a subscription to channels. Immutable. */
public sealed interface PubSubItem<T> {
    /** A message. It is delivered at most once per subscription. */
    record Message<T>(String channel, String id, T payload, Map<String, String> metadata, Instant timestamp)
            implements PubSubItem<T> {}

    /**
     * This many messages were dropped because the subscriber was too slow, see
     * {@link SubscribeOptions.Policy#DROP_OLDEST}.
     */
    record Gap<T>(long dropped) implements PubSubItem<T> {}

    /**
     * The subscription has resumed after a lost connection, either between the client and its server or between that
     * server and the Raft leader. Messages published in between are missing.
     */
    record Reconnected<T>() implements PubSubItem<T> {}
}
