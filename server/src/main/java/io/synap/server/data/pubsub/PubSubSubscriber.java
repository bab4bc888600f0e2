package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.security.EffectivePermissions;

/**
 * A receiver of pub/sub messages, usually a connection. Its methods are called on its event loop, except where stated.
 * It must also subscribe and unsubscribe on that loop.
 */
public interface PubSubSubscriber {
    /** The event loop; always the same. */
    EventExecutor loop();

    /**
     * Adds a message to a buffer without writing it. Called once for each subscription that matches. It must not publish;
     * it may unsubscribe.
     */
    void receive(PubSubMessage message, PubSubSubscription subscription);

    /** Writes the messages in the buffer, after a batch of messages. */
    void flush();

    /** Reports that messages before the next one were dropped. */
    default void onMessagesDropped() {}

    /**
     * Reports that messages before the next one may have been lost on their way to this member: in a failover, without a
     * connection to the leader, or between shard groups.
     */
    default void onInterrupted(boolean byFailover) {}

    /**
     * Reports that the leader has no heap left for one of the subscriptions, which will receive nothing. The subscriber
     * must close.
     */
    default void onRefusedByLeader() {}

    /** Returns the client's permissions. Thread-safe. */
    EffectivePermissions permissions();

    /** Whether the buffer is full, so that a queue group selects another member. Thread-safe. */
    default boolean isFull() {
        return false;
    }
}
