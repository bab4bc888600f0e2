package io.synap.server.transport.websocket;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.SubscriberConnection;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionMetrics;
import io.synap.server.core.dispatch.SubscriptionRegistry;
import io.synap.server.core.security.ConnectionAuthState;
import java.util.Objects;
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
    public boolean hasSubscriptionsOrWaits() {
        return connection.subscriptions() > 0 || connection.commands().hasLocalWait();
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
        reportProgress(outlet);
        connection.events().event(outlet.head(), event);
    }

    @Override
    public void credited(ConnectionSubscriptionSink outlet) {
        reportProgress(outlet);
    }

    private void reportProgress(ConnectionSubscriptionSink outlet) {
        ForwardingLinkServer link = connection.commands().link();
        if (link != null && (outlet.remainingCredit() >= 0 || outlet.cursor() != null)) {
            link.progress(
                    Objects.requireNonNullElse(outlet.name(), ForwardedPathSubscription.NAME),
                    SubscriptionProgress.of(outlet));
        }
    }

    @Override
    public boolean handsOver(ConnectionSubscriptionSink outlet) {
        ConnectionFailover failover = connection.commands().failoverIfUsed();
        return failover != null && connection.loop().isFollower() && failover.needsLeader(outlet.name());
    }

    @Override
    public void flush(long position) {
        connection.flush(position);
    }

    @Override
    public void ended(SynapException reason) {
        if (reason.code() == ErrorCode.SHUTTING_DOWN) {
            connection.commands().failover().closeAtStop();
        } else {
            connection.close(CloseCode.of(reason.code()), String.valueOf(reason.getMessage()));
        }
    }

    @Override
    public void released(String name) {
        ConnectionFailover failover = connection.commands().failoverIfUsed();
        if (failover != null) {
            failover.released(name);
        }
        ForwardingLinkServer link = connection.commands().link();
        if (link != null) {
            link.ended(name);
        }
    }
}
