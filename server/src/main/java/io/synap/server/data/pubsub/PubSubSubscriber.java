package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.security.EffectivePermissions;

/**
 * Receives messages, as a rule for a connection. Its methods are called on its event loop, except where stated; it also
 * subscribes and unsubscribes there.
 */
public interface PubSubSubscriber {
    /** The event loop; always the same. */
    EventExecutor loop();

    /**
     * Adds a message to a buffer without writing it. Called once for each subscription that matches. It must not publish;
     * it may unsubscribe.
     */
    void receive(PubSubMessage message, PubSubSubscription through);

    /** Writes the messages in the buffer, after a batch of messages. */
    void flush();

    /** Reports that messages before the next one were dropped. */
    default void missed() {}

    /** Reports that this member had no link to a leader, so that messages before the next one may be lost. */
    default void interrupted(boolean byFailover) {}

    /** Reports that the leader has no heap for one of its subscriptions, which receives nothing. The subscriber has to end. */
    default void refusedByLeader() {}

    /** Its permissions. Thread-safe. */
    EffectivePermissions rights();

    /** Whether the buffer is full, so that a queue group selects another member. Thread-safe. */
    default boolean isFull() {
        return false;
    }
}
