package io.synap.server.transport.embedded;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.SubscriberConnection;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionMetrics;
import io.synap.server.core.dispatch.SubscriptionRegistry;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The connection between an embedded client and its subscriptions. Confined to the client's loop. */
final class EmbeddedConnection implements SubscriberConnection {
    /** The events a source may send per capacity check. */
    private static final int EVENTS_MAX = 256;

    private static final byte[] EMPTY = new byte[0];

    /** An event that is not delivered yet. */
    private record PendingEvent(EmbeddedSubscription subscription, SubscriptionEvent event) {}

    private final EmbeddedTransport transport;
    private final EmbeddedEventLoop loop;
    /** The permissions are those of {@link EmbeddedTransport#identity}. */
    private final ConnectionAuthState authState = new ConnectionAuthState(ClientIdentity.OPEN, "");

    private final SubscriptionRegistry subscriptions = new SubscriptionRegistry(this);
    /** Events since the last flush. */
    private List<PendingEvent> pending = new ArrayList<>();

    EmbeddedConnection(EmbeddedTransport transport, EmbeddedEventLoop loop) {
        this.transport = transport;
        this.loop = loop;
    }

    @Override
    public EventExecutor executor() {
        return loop.eventLoop();
    }

    @Override
    public boolean isClosing() {
        return transport.isClosed();
    }

    @Override
    public ConnectionAuthState authState() {
        return authState;
    }

    @Override
    public boolean hasSubscriptionsOrWaits() {
        return subscriptions.size() > 0;
    }

    @Override
    public SubscriptionRegistry subscriptions() {
        return subscriptions;
    }

    @Override
    public int subscriptionsMax() {
        return loop.subscriptionsMax();
    }

    @Override
    public SubscriptionMetrics metrics() {
        return SubscriptionMetrics.NONE;
    }

    @Override
    public byte[] eventHead(@Nullable String name) {
        return EMPTY;
    }

    /** Returns a constant, because only the subscription's credit limits the queued events. */
    @Override
    public int eventCapacity() {
        return EVENTS_MAX;
    }

    @Override
    public void resumeWhenWritable(ConnectionSubscriptionSink sink) {
        throw new IllegalStateException("there is always capacity");
    }

    @Override
    public void resumeLater(ConnectionSubscriptionSink sink) {
        loop.eventLoop().execute(sink::resume);
    }

    @Override
    public void sendEvent(ConnectionSubscriptionSink sink, SubscriptionEvent event) {
        String name = sink.name();
        EmbeddedSubscription subscription = name == null ? null : transport.subscription(name);
        if (subscription != null) {
            // Encodes the event immediately, because its source may change before delivery.
            var _ = event.proto();
            pending.add(new PendingEvent(subscription, event));
        }
    }

    @Override
    public void flush(long position) {
        List<PendingEvent> batch = pending;
        if (!batch.isEmpty()) {
            pending = new ArrayList<>();
            loop.commands().commitBarrier().await(position, () -> deliver(batch));
        }
    }

    private void deliver(List<PendingEvent> batch) {
        EmbeddedSubscription previous = null;
        for (PendingEvent pendingEvent : batch) {
            pendingEvent.subscription().event(pendingEvent.event());
            if (pendingEvent.subscription() != previous) {
                previous = pendingEvent.subscription();
                loop.markForDelivery(previous);
            }
        }
    }

    @Override
    public void onSoleSubscriptionEnded(SynapException reason) {
        throw new IllegalStateException("no subscription without a name", reason);
    }

    /** Gives a subscription more credit, if it still exists. */
    void credit(String name, long amount, boolean replace) {
        if (subscriptions.find(name) != null) {
            var _ = subscriptions.addCredit(name, amount, replace);
        }
    }
}
