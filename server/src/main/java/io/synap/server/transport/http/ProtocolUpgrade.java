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
 * Upgrades a connection from HTTP to another protocol. Confined to its event loop. It keeps no reference to the request
 * or to the handlers of HTTP, to save memory for each connection.
 */
public final class ProtocolUpgrade {
    private final HttpConnectionTracker connections;
    private final long id;
    private final String address;
    private final String template;
    private final long openedNanos;
    private final boolean allowsStaleReads;
    private final ConnectionAuthState client;

    /** Null on a server that is no member of a cluster. */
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
        this.client = new ConnectionAuthState(exchange.identity(), exchange.clientAddress());
    }

    /** The id of the connection in the list of clients. */
    public long id() {
        return id;
    }

    /** Who the client is. */
    public ConnectionAuthState client() {
        return client;
    }

    /** The client as hooks describe it; null on a server without namespaces and hooks. */
    public @Nullable HookSession hookSession() {
        return hookSession;
    }

    /** Starts the hook session, or continues the one of another group. It ends with the connection. */
    public void hookSession(HookClient hookClient, HttpServerExchange exchange) {
        String passed = ShardGroupConnector.isLink(exchange) ? exchange.header(HeaderNames.LINK) : null;
        hookSession = passed == null || passed.contentEquals(HeaderNames.TRUE)
                ? HookSession.of(
                        hookClient,
                        "websocket",
                        client.host(),
                        exchange.request().headers()::getAll)
                : HookSession.fromForwardingHeader(hookClient, passed, client);
    }

    /** Continues a hook session that was too large for the handshake of this link. */
    public void hookSession(HookClient hookClient, String passed) {
        hookSession = HookSession.fromForwardingHeader(hookClient, passed, client);
    }

    ShardGroupConnector.@Nullable ForwardedClient forwardedClient() {
        return forwardedClient;
    }

    /** The client has logged in again, so the credentials of its handshake may expire. Null for a login by password. */
    public void renewToken(@Nullable String token) {
        if (token != null && forwardedClient != null && forwardedClient.authorization() != null) {
            forwardedClient = new ShardGroupConnector.ForwardedClient(forwardedClient.scheme(), "Bearer " + token);
        }
    }

    /** Whether the subscription of its path may go on without a leader. */
    public boolean allowsStaleReads() {
        return allowsStaleReads;
    }

    public String address() {
        return address;
    }

    /** The route at which it switched. */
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

    /** Sends the answer and removes all other handlers except TLS, so that this one receives all further data. */
    public void complete(HttpServerExchange exchange, ChannelHandler handler, byte[] answer, ClientListEntry listed) {
        ChannelPipeline pipeline = pipeline(exchange);
        List<ChannelHandler> others = new ArrayList<>(pipeline.toMap().values());
        others.remove(handler);
        others.removeIf(SslHandler.class::isInstance);
        Collections.reverse(others);
        ChannelHandler decoder = others.removeLast();
        others.forEach(pipeline::remove);
        ChannelHandlerContext context = pipeline.context(handler);
        var _ = context.writeAndFlush(Unpooled.wrappedBuffer(answer), context.voidPromise());
        connections.upgraded(exchange.connection, listed);
        exchange.upgraded();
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

    /** The connection is closed. */
    public void closed(ClientListEntry listed) {
        connections.closed(listed);
        if (hookSession != null) {
            hookSession.end();
        }
    }
}
