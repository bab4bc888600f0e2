package io.synap.server.transport.http;

import io.netty.channel.EventLoop;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.node.DataNode;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Sends events to clients that have connected over HTTP: WebSockets, or server-sent events. Confined to one event loop.
 */
public interface SubscriptionTransport {
    /**
     * An event loop that serves HTTP.
     *
     * @param executor runs tasks of any thread on the loop
     */
    record Loop(
            Vertx vertx,
            EventLoop timers,
            Executor executor,
            DataNode node,
            CommandExecutor commands,
            ShardGroupConnector groups) {}

    /** Creates a transport for each event loop. Thread-safe. */
    interface Factory {
        SubscriptionTransport create(Loop loop);
    }

    /** Returns the server's routes, merged with this transport's routes. */
    default List<HttpRoute> mergeRoutes(List<HttpRoute> routes, List<SubscriptionRoute> subscriptions) {
        return routes;
    }

    /** The routes for requests that switch to another protocol. */
    default List<HttpRoute> upgrades(List<SubscriptionRoute> subscriptions) {
        return List.of();
    }

    /** Called a few times per second, to close connections that have timed out. */
    default void sweep(long nowNanos) {}

    /** Called when this node has stepped down as leader but keeps its connections. */
    default void leadershipEnded() {}

    /** Called on each sweep while this node has had no leader for too long. */
    default void cutOff() {}

    /** Notifies the clients that the server is stopping. Completes when they have disconnected, or after a timeout. */
    Future<Void> stop();
}
