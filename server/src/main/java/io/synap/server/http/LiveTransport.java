package io.synap.server.http;

import io.netty.channel.EventLoop;
import io.synap.server.call.CommandLoop;
import io.synap.server.call.LivePath;
import io.synap.server.node.Node;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Sends events to clients that have connected over HTTP: WebSockets, or server-sent events. Confined to one event loop.
 */
public interface LiveTransport {
    /**
     * An event loop that serves HTTP.
     *
     * @param executor runs tasks of any thread on the loop
     */
    record Loop(
            Vertx vertx, EventLoop timers, Executor executor, Node node, CommandLoop commands, GroupSockets groups) {}

    /** Creates a transport for each event loop. Thread-safe. */
    interface Factory {
        LiveTransport on(Loop loop);
    }

    /** The routes of the server, together with those that send events. */
    default List<Route> joinedWith(List<Route> routes, List<LivePath> paths) {
        return routes;
    }

    /** The routes for requests that switch to another protocol. */
    default List<Route> upgrades(List<LivePath> paths) {
        return List.of();
    }

    /** Called a few times per second, to close connections whose time is over. */
    default void sweep(long nowNanos) {}

    /** Tells the clients that the server stops. Completes when they have disconnected, or after a time limit. */
    Future<Void> stop();
}
