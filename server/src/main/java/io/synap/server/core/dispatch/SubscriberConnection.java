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

    /** The authentication state of the client. */
    ConnectionAuthState authState();

    SubscriptionRegistry subscriptions();

    /**
     * Whether the connection has a subscription, including one opened by its URL path, or a command that waits for
     * data.
     */
    boolean hasSubscriptionsOrWaits();

    /** Called after a renewal of the credentials, for the work that {@link #subscriptions} does not hold. */
    default void reauthorizeWaitsAndPathSubscription() {}

    int subscriptionsMax();

    SubscriptionMetrics metrics();

    /**
     * Encodes the prefix of every event of a subscription. Called once per subscription.
     *
     * @param name null if the connection exists for this subscription only
     */
    byte[] eventHead(@Nullable String name);

    /** How many more events the connection can take, ignoring credit. */
    int eventCapacity();

    /** Resumes the sink when there is space for events again. */
    void resumeWhenWritable(ConnectionSubscriptionSink sink);

    /** As {@link #resumeWhenWritable}, for a sink that has received credit. */
    void resumeLater(ConnectionSubscriptionSink sink);

    /** Sends an event; it is encoded immediately. */
    void sendEvent(ConnectionSubscriptionSink sink, SubscriptionEvent event);

    /** Sends the events when that log position is synced; 0 for immediately. */
    void flush(long position);

    /** Called when the subscription of a single-subscription connection has ended. */
    void onSoleSubscriptionEnded(SynapException reason);

    /** Called when a subscription has ended and its name can be reused. */
    default void onNameReleased(String name) {}

    /** Called when the client has added credit to a subscription. */
    default void onCreditAdded(ConnectionSubscriptionSink sink) {}

    /**
     * Whether the subscription fails over to the next leader, so that the client is not notified of its end on this
     * node.
     */
    default boolean failsOver(ConnectionSubscriptionSink sink) {
        return false;
    }
}
