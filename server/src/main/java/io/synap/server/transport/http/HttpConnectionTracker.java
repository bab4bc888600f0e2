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
 * The HTTP connections of one event loop and their timeouts. Confined to its event loop, except for the shared list of
 * all connections.
 *
 * <p>Netty's idle detection misses a client that trickles bytes (slowloris), so this class checks the timeouts: until
 * the first request, between requests, and for a body.
 */
final class HttpConnectionTracker {
    private final IdentityHashMap<HttpConnection, HttpConnectionState> states = new IdentityHashMap<>();
    private final HttpConnectionRegistry connectionRegistry;
    private final Authenticator authenticator;
    private final Executor loop;
    private final HttpLimits limits;
    private final TrustedProxies proxies;
    private final HttpMetrics metrics;
    private final Http1ResponseEncoder.Shared encoders;

    HttpConnectionTracker(
            HttpConnectionRegistry connectionRegistry,
            Authenticator authenticator,
            Executor loop,
            HttpLimits limits,
            TrustedProxies proxies,
            HttpMetrics metrics,
            Http1ResponseEncoder.Shared encoders) {
        this.encoders = encoders;
        this.authenticator = authenticator;
        this.loop = loop;
        this.connectionRegistry = connectionRegistry;
        this.limits = limits;
        this.proxies = proxies;
        this.metrics = metrics;
    }

    void opened(HttpConnection connection) {
        int excess = connectionRegistry.opened(limits.connectionsMax());
        metrics.connectionOpened();
        boolean http2 = connection.protocolVersion() == HttpVersion.HTTP_2;
        HttpConnectionState state = new HttpConnectionState(
                loop,
                connectionRegistry.nextId(),
                connection,
                proxies,
                excess > 0,
                System.nanoTime(),
                authenticator.guest());
        if (http2) {
            state = new Http2Connection(state, authenticator.guest());
        }
        states.put(connection, state);
        connectionRegistry.add(state);
        connection.closeHandler(closed -> closed(connection));
        ChannelHandlerContext context = VertxInternals.handlerContext(connection);
        if (connection.isSsl() || http2) {
            // Netty's idle handler has limited the handshake; this class checks the timeouts from here on.
            context.pipeline().remove(IdleStateHandler.class);
        }
        if (!http2) {
            state.encoder = Http1ResponseEncoder.install(context.pipeline(), encoders);
            context.pipeline().addBefore(context.name(), "state", state);
            HalfCloseHandler.allow(context.channel(), /* allowed= */ true);
            if (!connection.isSsl()) {
                context.pipeline().addBefore(context.name(), "grpc-hint", new GrpcPortHint());
            }
        }
        // A limited number of connections above the limit is accepted, to send them an error.
        if (excess > 0) {
            LimitHitCounter.HTTP_CONNECTIONS.recordHit();
        }
        if (excess > ConnectionLimit.OVER_LIMIT_CONNECTIONS_MAX) {
            connection.close();
        }
    }

    private void closed(HttpConnection connection) {
        HttpConnectionState state = states.remove(connection);
        if (state != null) {
            connectionRegistry.closed(state);
            metrics.connectionClosed();
        }
    }

    /**
     * Called when a connection switches protocols. It stays counted and listed until {@link #closed(ClientListEntry)}.
     */
    void upgraded(HttpConnectionState state, ClientListEntry upgradedEntry) {
        states.remove(state.connection);
        connectionRegistry.replace(state, upgradedEntry);
    }

    /** Called when an upgraded connection has closed. */
    void closed(ClientListEntry upgraded) {
        connectionRegistry.closed(upgraded);
        metrics.connectionClosed();
    }

    /** The state for a request. */
    HttpConnectionState stateOf(HttpServerRequest request) {
        return stateOf(request.connection()).forRequest(request.response(), authenticator.guest());
    }

    private HttpConnectionState stateOf(HttpConnection connection) {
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

    /** Closes the connections that have timed out. */
    void sweep(long now) {
        List<HttpConnectionState> overdue = new ArrayList<>();
        for (HttpConnectionState state : states.values()) {
            state.collectIfTimedOutOrRevoked(limits, now, overdue);
        }
        overdue.forEach(HttpConnectionState::terminate);
    }

    void closeAll() {
        List.copyOf(states.values()).forEach(HttpConnectionState::close);
    }

    /**
     * Stops tracking a connection that carries internal traffic between cluster members, because it is not a client.
     * Idempotent.
     */
    void detach(HttpConnection connection) {
        HttpConnectionState state = states.get(connection);
        if (state == null) {
            return;
        }
        ChannelHandlerContext context = VertxInternals.handlerContext(connection);
        context.pipeline().remove(state);
        HalfCloseHandler.allow(context.channel(), /* allowed= */ false);
        closed(connection);
    }
}
