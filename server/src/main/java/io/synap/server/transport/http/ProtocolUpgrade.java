package io.synap.server.transport.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.synap.server.control.admin.ClientListEntry;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.transport.http.header.HeaderNames;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Upgrades a connection from HTTP to another protocol, and holds the client's context afterwards. Confined to its event
 * loop. To save memory per connection, it keeps no reference to the request or to the HTTP handlers.
 *
 * <p>Hooks are HTTP callbacks by which the application's backend authorizes clients; the hook session is their
 * per-connection state.
 */
public final class ProtocolUpgrade {
    private final HttpConnectionTracker connections;
    private final long id;
    private final String address;
    private final String template;
    private final long openedNanos;
    private final boolean allowsStaleReads;
    private final ConnectionAuthState authState;

    /** The scheme and credentials to forward to other nodes; null on a standalone server. */
    private ShardGroupConnector.@Nullable ForwardedClient forwardedClient;

    private @Nullable HookSession hookSession;

    ProtocolUpgrade(
            HttpConnectionTracker connections,
            HttpServerExchange exchange,
            ShardGroupConnector.@Nullable ForwardedClient forwardedClient) {
        this.forwardedClient = forwardedClient;
        this.connections = connections;
        this.id = exchange.connection.id();
        this.address = exchange.connection.address();
        this.template = exchange.route().template();
        this.allowsStaleReads =
                forwardedClient != null && exchange.route().spec().needsData() && exchange.allowsStaleReads();
        this.openedNanos = System.nanoTime();
        this.authState = new ConnectionAuthState(exchange.identity(), exchange.clientAddress());
    }

    /** The id of the connection in the list of clients. */
    public long id() {
        return id;
    }

    /** Returns the client's authentication state. */
    public ConnectionAuthState authState() {
        return authState;
    }

    /** Returns the client's hook session; null if the server has neither hooks nor namespace policies. */
    public @Nullable HookSession hookSession() {
        return hookSession;
    }

    /**
     * Starts the hook session, or resumes the session that another shard group has forwarded. It ends with the
     * connection.
     */
    public void startHookSession(HookClient hookClient, HttpServerExchange exchange) {
        String forwardedSession =
                ShardGroupConnector.isLink(exchange) ? exchange.header(HeaderNames.INTERNAL_LINK) : null;
        // The header value "true" marks a forwarded connection without a hook session.
        hookSession = forwardedSession == null || forwardedSession.contentEquals(HeaderNames.TRUE)
                ? HookSession.of(
                        hookClient,
                        "websocket",
                        authState.host(),
                        exchange.request().headers()::getAll)
                : HookSession.fromForwardingHeader(hookClient, forwardedSession, authState);
    }

    /** Resumes a forwarded hook session that was too large for a handshake header. */
    public void resumeHookSession(HookClient hookClient, String forwardedSession) {
        hookSession = HookSession.fromForwardingHeader(hookClient, forwardedSession, authState);
    }

    ShardGroupConnector.@Nullable ForwardedClient forwardedClient() {
        return forwardedClient;
    }

    /**
     * Replaces the forwarded credentials after the client has authenticated again, because those of its handshake may
     * expire.
     *
     * @param token null for a password login
     */
    public void renewToken(@Nullable String token) {
        if (token != null && forwardedClient != null && forwardedClient.authorization() != null) {
            forwardedClient = new ShardGroupConnector.ForwardedClient(forwardedClient.scheme(), "Bearer " + token);
        }
    }

    /** Returns whether the subscription of the upgrade's route may continue without a leader. */
    public boolean allowsStaleReads() {
        return allowsStaleReads;
    }

    public String address() {
        return address;
    }

    /** Returns the path template of the route that was upgraded. */
    public String template() {
        return template;
    }

    public long openedNanos() {
        return openedNanos;
    }

    /** Adds a handler after those of HTTP, where no data reaches it yet. */
    public static ChannelHandlerContext prepare(HttpServerExchange exchange, ChannelHandler handler) {
        ChannelPipeline pipeline = pipeline(exchange);
        pipeline.addLast(handler);
        return pipeline.context(handler);
    }

    /**
     * Sends the handshake response and removes all other handlers except TLS, so that the given handler receives all
     * further data.
     */
    public void complete(
            HttpServerExchange exchange, ChannelHandler handler, byte[] handshakeResponse, ClientListEntry listEntry) {
        ChannelPipeline pipeline = pipeline(exchange);
        List<ChannelHandler> httpHandlers = new ArrayList<>(pipeline.toMap().values());
        httpHandlers.remove(handler);
        httpHandlers.removeIf(SslHandler.class::isInstance);
        Collections.reverse(httpHandlers);
        // The HTTP decoder is first in the pipeline, and therefore last in the reversed list.
        ChannelHandler decoder = httpHandlers.removeLast();
        httpHandlers.forEach(pipeline::remove);
        ChannelHandlerContext context = pipeline.context(handler);
        var _ = context.writeAndFlush(Unpooled.wrappedBuffer(handshakeResponse), context.voidPromise());
        connections.upgraded(exchange.connection, listEntry);
        exchange.onUpgraded();
        // The decoder is removed last: it forwards the data that it has read after the request.
        pipeline.remove(decoder);
        HalfCloseHandler.allow(context.channel(), handler instanceof HalfCloseHandler);
        if (exchange.connection.isInputEnded()) {
            var _ = context.close();
        }
    }

    private static ChannelPipeline pipeline(HttpServerExchange exchange) {
        return VertxInternals.handlerContext(exchange.request().connection()).pipeline();
    }

    /** Called when the connection has closed. */
    public void onClosed(ClientListEntry listEntry) {
        connections.closed(listEntry);
        if (hookSession != null) {
            hookSession.end();
        }
    }
}
