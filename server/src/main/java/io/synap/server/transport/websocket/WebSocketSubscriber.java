package io.synap.server.transport.websocket;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.SubscriberConnection;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionMetrics;
import io.synap.server.core.dispatch.SubscriptionRegistry;
import io.synap.server.core.security.ConnectionAuthState;
import org.jspecify.annotations.Nullable;

/** Adapts a WebSocket to its subscriptions. Confined to its event loop. */
record WebSocketSubscriber(WebSocketConnection connection) implements SubscriberConnection {
    @Override
    public EventExecutor executor() {
        return connection.executor();
    }

    @Override
    public boolean isClosing() {
        return connection.isClosing();
    }

    @Override
    public ConnectionAuthState client() {
        return connection.upgrade().client();
    }

    @Override
    public boolean hasSubscriptions() {
        return connection.subscriptions() > 0;
    }

    @Override
    public SubscriptionRegistry subscriptions() {
        return connection.session();
    }

    @Override
    public int subscriptionsMax() {
        return connection.loop().settings().subscriptionsMax();
    }

    @Override
    public SubscriptionMetrics metrics() {
        return connection.loop().metrics();
    }

    @Override
    public byte[] eventHead(@Nullable String name) {
        return connection.codec().eventHead(name);
    }

    @Override
    public int eventCapacity() {
        return connection.events().eventCapacity();
    }

    @Override
    public void resumeWhenWritable(ConnectionSubscriptionSink outlet) {
        connection.events().resumeWhenWritable(outlet);
    }

    @Override
    public void resumeLater(ConnectionSubscriptionSink outlet) {
        connection.events().resumeLater(outlet);
    }

    @Override
    public void event(ConnectionSubscriptionSink outlet, SubscriptionEvent event) {
        connection.events().event(outlet.head(), event);
    }

    @Override
    public void flush(long position) {
        connection.flush(position);
    }

    @Override
    public void ended(SynapException reason) {
        connection.close(CloseCode.of(reason.code()), String.valueOf(reason.getMessage()));
    }

    @Override
    public void released(String name) {
        ForwardingLinkServer link = connection.commands().link();
        if (link != null) {
            link.ended(name);
        }
    }
}
