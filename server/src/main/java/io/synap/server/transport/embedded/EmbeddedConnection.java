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

    private static final byte[] NOTHING = new byte[0];

    /** An event that is not delivered yet. */
    private record Sent(EmbeddedSubscription feed, SubscriptionEvent event) {}

    private final EmbeddedTransport transport;
    private final EmbeddedEventLoop loop;
    /** The permissions are those of {@link EmbeddedTransport#identity}. */
    private final ConnectionAuthState client = new ConnectionAuthState(ClientIdentity.OPEN, "");

    private final SubscriptionRegistry subscriptions = new SubscriptionRegistry(this);
    /** Events since the last flush. */
    private List<Sent> sent = new ArrayList<>();

    EmbeddedConnection(EmbeddedTransport transport, EmbeddedEventLoop loop) {
        this.transport = transport;
        this.loop = loop;
    }

    @Override
    public EventExecutor executor() {
        return loop.executor();
    }

    @Override
    public boolean isClosing() {
        return transport.isClosed();
    }

    @Override
    public ConnectionAuthState client() {
        return client;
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
        return NOTHING;
    }

    /** Only credit limits the waiting events. */
    @Override
    public int eventCapacity() {
        return EVENTS_MAX;
    }

    @Override
    public void resumeWhenWritable(ConnectionSubscriptionSink outlet) {
        throw new IllegalStateException("there is always capacity");
    }

    @Override
    public void resumeLater(ConnectionSubscriptionSink outlet) {
        loop.executor().execute(outlet::resume);
    }

    @Override
    public void event(ConnectionSubscriptionSink outlet, SubscriptionEvent event) {
        String name = outlet.name();
        EmbeddedSubscription feed = name == null ? null : transport.feed(name);
        if (feed != null) {
            // Encodes the event now, because its source may have changed at delivery.
            var _ = event.proto();
            sent.add(new Sent(feed, event));
        }
    }

    @Override
    public void flush(long position) {
        List<Sent> batch = sent;
        if (!batch.isEmpty()) {
            sent = new ArrayList<>();
            loop.commands().gate().await(position, () -> deliver(batch));
        }
    }

    private void deliver(List<Sent> batch) {
        EmbeddedSubscription before = null;
        for (Sent each : batch) {
            each.feed().event(each.event());
            if (each.feed() != before) {
                before = each.feed();
                loop.touched(before);
            }
        }
    }

    @Override
    public void ended(SynapException reason) {
        throw new IllegalStateException("no subscription without a name", reason);
    }

    /** Gives a subscription more credit, if it still exists. */
    void credit(String name, long more, boolean replace) {
        if (subscriptions.find(name) != null) {
            var _ = subscriptions.credit(name, more, replace);
        }
    }
}
