package io.synap.server.transport.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.timeout.IdleStateHandler;
import io.synap.server.control.admin.ClientListEntry;
import io.synap.server.control.admin.HttpConnectionRegistry;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.ConnectionLimit;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.core.socket.Http1ResponseEncoder;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.transport.http.grpc.GrpcPortHint;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The HTTP connections of one event loop and their timeouts. Confined to its event loop, except for the list of all
 * connections, which the loops share.
 *
 * <p>Netty does not count a client as idle that sends a byte now and then, so the limits are checked here: from opening
 * to the first request, between requests, and for a body.
 */
final class HttpConnectionTracker {
    private final IdentityHashMap<HttpConnection, HttpConnectionState> states = new IdentityHashMap<>();
    private final HttpConnectionRegistry clients;
    private final Authenticator authenticator;
    private final Executor loop;
    private final HttpLimits limits;
    private final TrustedProxies proxies;
    private final HttpMetrics metrics;
    private final Http1ResponseEncoder.Shared encoders;

    HttpConnectionTracker(
            HttpConnectionRegistry clients,
            Authenticator authenticator,
            Executor loop,
            HttpLimits limits,
            TrustedProxies proxies,
            HttpMetrics metrics,
            Http1ResponseEncoder.Shared encoders) {
        this.encoders = encoders;
        this.authenticator = authenticator;
        this.loop = loop;
        this.clients = clients;
        this.limits = limits;
        this.proxies = proxies;
        this.metrics = metrics;
    }

    void opened(HttpConnection connection) {
        int beyond = clients.opened(limits.connectionsMax());
        metrics.connectionOpened();
        boolean http2 = connection.protocolVersion() == HttpVersion.HTTP_2;
        HttpConnectionState state = new HttpConnectionState(
                loop, clients.nextId(), connection, proxies, beyond > 0, System.nanoTime(), authenticator.guest());
        if (http2) {
            state = new Http2Connection(state, authenticator.guest());
        }
        states.put(connection, state);
        clients.add(state);
        connection.closeHandler(closed -> closed(connection));
        ChannelHandlerContext context = VertxInternals.handlerContext(connection);
        if (connection.isSsl() || http2) {
            // It has limited the time until here.
            context.pipeline().remove(IdleStateHandler.class);
        }
        if (!http2) {
            state.encoder = Http1ResponseEncoder.install(context.pipeline(), encoders);
            context.pipeline().addBefore(context.name(), "state", state);
            HalfCloseHandler.allow(context.channel(), true);
            if (!connection.isSsl()) {
                context.pipeline().addBefore(context.name(), "grpc-hint", new GrpcPortHint());
            }
        }
        // A limited number of connections above the limit is accepted, to send them an error.
        if (beyond > 0) {
            LimitHitCounter.HTTP_CONNECTIONS.reached();
        }
        if (beyond > ConnectionLimit.TOLD_MAX) {
            connection.close();
        }
    }

    private void closed(HttpConnection connection) {
        HttpConnectionState state = states.remove(connection);
        if (state != null) {
            clients.closed(state);
            metrics.connectionClosed();
        }
    }

    /**
     * The connection switches to another protocol. It stays counted and listed until {@link #closed(ClientListEntry)}.
     */
    void upgraded(HttpConnectionState state, ClientListEntry now) {
        states.remove(state.connection);
        clients.replace(state, now);
    }

    /** A connection that had switched to another protocol is closed. */
    void closed(ClientListEntry upgraded) {
        clients.closed(upgraded);
        metrics.connectionClosed();
    }

    /** The state for a request. */
    HttpConnectionState of(HttpServerRequest request) {
        return of(request.connection()).of(request.response(), authenticator.guest());
    }

    private HttpConnectionState of(HttpConnection connection) {
        HttpConnectionState state = states.get(connection);
        if (state == null) {
            opened(connection);
            state = states.get(connection);
        }
        if (state == null) {
            throw new IllegalStateException("the connection is closed");
        }
        return state;
    }

    /** Closes the connections whose time is over. */
    void sweep(long now) {
        List<HttpConnectionState> overdue = new ArrayList<>();
        for (HttpConnectionState state : states.values()) {
            state.addOverdue(limits, now, overdue);
        }
        overdue.forEach(HttpConnectionState::end);
    }

    /** The connection is a member link or carries heartbeats, so it is no client. Only the first call counts. */
    void detach(HttpConnection connection) {
        HttpConnectionState state = states.get(connection);
        if (state == null) {
            return;
        }
        ChannelHandlerContext context = VertxInternals.handlerContext(connection);
        context.pipeline().remove(state);
        HalfCloseHandler.allow(context.channel(), false);
        closed(connection);
    }
}
