package io.synap.server.transport.http;

import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.socket.TcpKeepAlive;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.http.WebSocketConnectOptions;
import io.vertx.core.net.ClientSSLOptions;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Opens internal WebSocket connections, called links, that forward one client's requests to the leader of this or
 * another shard group. Confined to one event loop.
 *
 * <p>The handshake carries the client's address and credentials, a ticket (the fencing token by which this node can
 * revoke the link), and the hook session (the client's state for the authorization callbacks to the application's
 * backend).
 */
public final class ShardGroupConnector {

    /** Effectively unlimited, because the sending group already limits its responses and events. */
    private static final int FRAME_BYTES_MAX = 1 << 30;

    /**
     * The prefix of a text message that carries a hook session longer than {@link #HOOK_HEADER_CHARS_MAX}. That message
     * is the first on its link.
     */
    public static final char HOOK_SESSION_MARK = '#';

    private static final int HOOK_HEADER_CHARS_MAX = 4096;

    /**
     * The client context that is forwarded to another shard group.
     *
     * @param authorization the client's credentials as an {@code Authorization} header; null if it has sent none
     */
    record ForwardedClient(String scheme, @Nullable String authorization) {
        @Override
        public String toString() {
            return "a client over " + scheme;
        }
    }

    /** The kind of peer that has opened a link. */
    public enum Mode {
        /**
         * A node of another shard group that does not serve its own clients, so its link does not survive a failover.
         * The handshake has this name, or names no mode.
         */
        LEGACY,
        /** A node of another shard group whose link survives a failover. */
        GROUP,
        /** A relay of the same group, whose requests the leader forwards to other groups. */
        MEMBER,
        /** Any other node of the same group. The leader returns its requests for other groups. */
        ROUTER;

        public boolean isFromOwnGroup() {
            return this == MEMBER || this == ROUTER;
        }

        public boolean survivesFailover() {
            return this != LEGACY;
        }
    }

    /** The path, the query and further headers of a link's handshake. */
    public record Target(String uri, Map<String, String> headers) {
        public static final Target COMMANDS = new Target("/ws", Map.of());
    }

    private final Vertx vertx;
    private final LeaderRouter router;
    private final PeerTls tls;
    private final int connectionsMax;

    /** Created when first needed. */
    private @Nullable WebSocketClient client;

    ShardGroupConnector(Vertx vertx, LeaderRouter router, PeerTls tls, int connectionsMax) {
        this.vertx = vertx;
        this.router = router;
        this.tls = tls;
        this.connectionsMax = connectionsMax;
    }

    /** Whether a request comes from {@link #open} on another server. */
    public static boolean isLink(HttpServerExchange exchange) {
        return exchange.connection.isFromMember() && exchange.header(HeaderNames.INTERNAL_LINK) != null;
    }

    public static Mode mode(HttpServerExchange exchange) {
        String header = isLink(exchange) ? exchange.header(HeaderNames.INTERNAL_LINK_MODE) : null;
        return header == null ? Mode.LEGACY : Mode.valueOf(header);
    }

    public LeaderRouter router() {
        return router;
    }

    /**
     * Opens a link to a leader for one client.
     *
     * @param withCredentials whether to forward the credentials of the client's handshake
     */
    public Future<WebSocket> open(
            Server leader,
            Ticket ticket,
            ProtocolUpgrade upgrade,
            String subprotocol,
            Mode mode,
            Target target,
            boolean withCredentials) {
        ClientSSLOptions sslOptions = tls.clientOptions();
        WebSocketConnectOptions options = new WebSocketConnectOptions()
                .setHost(leader.host())
                .setPort(leader.ports().http())
                .setURI(target.uri())
                .setSsl(sslOptions != null)
                .setSslOptions(sslOptions)
                .setAllowOriginHeader(false)
                .addSubProtocol(subprotocol);
        target.headers().forEach(options::putHeader);
        options.putHeader(HeaderNames.INTERNAL_LINK_MODE, mode.name());
        HookSession hookSession = upgrade.hookSession();
        // The header value "true" marks a link without a hook session.
        CharSequence encodedHookSession = hookSession == null ? HeaderNames.TRUE : hookSession.toForwardingHeader();
        boolean sendsHooksAsMessage = encodedHookSession.length() > HOOK_HEADER_CHARS_MAX
                && mode.isFromOwnGroup()
                && target.equals(Target.COMMANDS);
        options.putHeader(
                HeaderNames.INTERNAL_LINK, sendsHooksAsMessage ? HookSession.EMPTY_HEADER : encodedHookSession);
        options.putHeader(HeaderNames.MEMBER_TOKEN, leader.token());
        EndToEndHeaders.putTicket(options, ticket);
        options.putHeader(HeaderNames.FORWARDED_FOR, upgrade.authState().host());
        ForwardedClient forwardedClient = upgrade.forwardedClient();
        if (forwardedClient != null) {
            options.putHeader(HeaderNames.FORWARDED_PROTO, forwardedClient.scheme());
            if (withCredentials && forwardedClient.authorization() != null) {
                options.putHeader(HeaderNames.AUTHORIZATION, forwardedClient.authorization());
            }
        }
        Future<WebSocket> opening = client().connect(options)
                .onFailure(failure ->
                        tls.onOutboundFailure(leader.host(), leader.ports().http(), failure));
        return opening.map(socket -> {
            if (sendsHooksAsMessage) {
                var _ = socket.writeTextMessage(HOOK_SESSION_MARK + encodedHookSession.toString());
            }
            return socket;
        });
    }

    private WebSocketClient client() {
        WebSocketClient current = client;
        if (current == null) {
            WebSocketClientOptions options = new WebSocketClientOptions()
                    .setConnectTimeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS)
                    .setMaxConnections(connectionsMax)
                    .setMaxFrameSize(FRAME_BYTES_MAX)
                    .setTcpNoDelay(true);
            TcpKeepAlive.configure(options, 0);
            current = vertx.createWebSocketClient(options);
            client = current;
        }
        return current;
    }
}
