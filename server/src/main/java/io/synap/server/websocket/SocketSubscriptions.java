package io.synap.server.websocket;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.LiveConnection;
import io.synap.server.call.LiveEvent;
import io.synap.server.call.LiveOutlet;
import io.synap.server.call.LiveSubscriptions;
import io.synap.server.call.SubscriptionMetrics;
import io.synap.server.security.ConnectedClient;
import org.jspecify.annotations.Nullable;

/** Adapts a WebSocket to its subscriptions. Confined to its event loop. */
record SocketSubscriptions(WebSocketConnection connection) implements LiveConnection {
    @Override
    public EventExecutor executor() {
        return connection.executor();
    }

    @Override
    public boolean isClosing() {
        return connection.isClosing();
    }

    @Override
    public ConnectedClient client() {
        return connection.upgrade().client();
    }

    @Override
    public boolean hasSubscriptions() {
        return connection.subscriptions() > 0;
    }

    @Override
    public LiveSubscriptions subscriptions() {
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
    public int eventRoom() {
        return connection.events().eventRoom();
    }

    @Override
    public void starved(LiveOutlet outlet) {
        connection.events().starved(outlet);
    }

    @Override
    public void later(LiveOutlet outlet) {
        connection.events().later(outlet);
    }

    @Override
    public void event(LiveOutlet outlet, LiveEvent event) {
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
        LinkEnd link = connection.commands().link();
        if (link != null) {
            link.ended(name);
        }
    }
}
