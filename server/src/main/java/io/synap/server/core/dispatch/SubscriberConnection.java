package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.ConnectionAuthState;
import org.jspecify.annotations.Nullable;

/** A client's connection, as its subscriptions use it. Confined to its event loop. */
public interface SubscriberConnection {
    EventExecutor executor();

    /** Whether the connection is closed or closing. Nothing is sent then. */
    boolean isClosing();

    /** The client at its other end. */
    ConnectionAuthState client();

    SubscriptionRegistry subscriptions();

    /** Whether it has any subscription, also one that its path has opened, or a command that waits for data. */
    boolean hasSubscriptionsOrWaits();

    int subscriptionsMax();

    SubscriptionMetrics metrics();

    /**
     * The bytes before each event of a subscription; created once for each.
     *
     * @param name null if the connection exists for this subscription only
     */
    byte[] eventHead(@Nullable String name);

    /** The current event capacity, ignoring credit. */
    int eventCapacity();

    /** Resumes the sink when there is space for events again. */
    void resumeWhenWritable(ConnectionSubscriptionSink outlet);

    /** As {@link #resumeWhenWritable}, for a sink that has received credit. */
    void resumeLater(ConnectionSubscriptionSink outlet);

    /** Sends an event; it is encoded immediately. */
    void event(ConnectionSubscriptionSink outlet, SubscriptionEvent event);

    /** Sends the events when that log position is synced; 0 for immediately. */
    void flush(long position);

    /** The subscription for which the connection exists has ended. */
    void ended(SynapException reason);

    /** A subscription has ended, so that its name is free. */
    default void released(String name) {}

    /** The client has added to the credit of a subscription. */
    default void credited(ConnectionSubscriptionSink outlet) {}

    /** Whether a subscription moves to the next leader, so that its client is not told of its end here. */
    default boolean handsOver(ConnectionSubscriptionSink outlet) {
        return false;
    }
}
