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
        SubscriptionTransport on(Loop loop);
    }

    /** The routes of the server, together with those that send events. */
    default List<HttpRoute> joinedWith(List<HttpRoute> routes, List<SubscriptionRoute> paths) {
        return routes;
    }

    /** The routes for requests that switch to another protocol. */
    default List<HttpRoute> upgrades(List<SubscriptionRoute> paths) {
        return List.of();
    }

    /** Called a few times per second, to close connections whose time is over. */
    default void sweep(long nowNanos) {}

    /** This node has stopped leading, and keeps its connections. */
    default void leadershipEnded() {}

    /** This node has had no leader for too long. Called with each sweep. */
    default void cutOff() {}

    /** Tells the clients that the server stops. Completes when they have disconnected, or after a time limit. */
    Future<Void> stop();
}
