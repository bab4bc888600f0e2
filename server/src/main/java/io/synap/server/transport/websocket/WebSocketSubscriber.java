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
    public ConnectionAuthState authState() {
        return connection.protocolUpgrade().authState();
    }

    @Override
    public boolean hasSubscriptionsOrWaits() {
        return connection.subscriptionCount() > 0 || connection.pipeline().hasLocalWait();
    }

    @Override
    public SubscriptionRegistry subscriptions() {
        return connection.subscriptionRegistry();
    }

    @Override
    public int subscriptionsMax() {
        return connection.endpoint().settings().subscriptionsMax();
    }

    @Override
    public SubscriptionMetrics metrics() {
        return connection.endpoint().metrics();
    }

    @Override
    public byte[] eventHead(@Nullable String name) {
        return connection.codec().eventHead(name);
    }

    @Override
    public int eventCapacity() {
        return connection.flowControl().eventCapacity();
    }

    @Override
    public void resumeWhenWritable(ConnectionSubscriptionSink sink) {
        connection.flowControl().resumeWhenWritable(sink);
    }

    @Override
    public void resumeLater(ConnectionSubscriptionSink sink) {
        connection.flowControl().resumeLater(sink);
    }

    @Override
    public void sendEvent(ConnectionSubscriptionSink sink, SubscriptionEvent event) {
        reportProgress(sink);
        connection.flowControl().sendEvent(sink.head(), event);
    }

    @Override
    public void onCreditAdded(ConnectionSubscriptionSink sink) {
        reportProgress(sink);
    }

    private void reportProgress(ConnectionSubscriptionSink sink) {
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (link != null && (sink.remainingCredit() >= 0 || sink.cursor() != null)) {
            link.progress(
                    Objects.requireNonNullElse(sink.name(), ForwardedPathSubscription.NAME),
                    SubscriptionProgress.of(sink));
        }
    }

    @Override
    public boolean failsOver(ConnectionSubscriptionSink sink) {
        ConnectionFailover failover = connection.pipeline().failoverIfUsed();
        return failover != null && connection.endpoint().isFollower() && failover.subscriptionNeedsLeader(sink.name());
    }

    @Override
    public void flush(long position) {
        connection.flowControl().flush(position);
    }

    @Override
    public void onSoleSubscriptionEnded(SynapException reason) {
        if (reason.code() == ErrorCode.SHUTTING_DOWN) {
            connection.pipeline().getOrCreateFailover().closeOnEndpointStop();
        } else {
            connection.close(CloseCode.of(reason.code()), String.valueOf(reason.getMessage()));
        }
    }

    @Override
    public void onNameReleased(String name) {
        ConnectionFailover failover = connection.pipeline().failoverIfUsed();
        if (failover != null) {
            failover.onSubscriptionReleased(name);
        }
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (link != null) {
            link.onSubscriptionEnded(name);
        }
    }

    @Override
    public void reauthorizeWaitsAndPathSubscription() {
        connection.pipeline().reauthorizeWaits();
        connection.reauthorizePathSubscription();
    }
}
