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

/** Opens WebSockets to the leaders of this and other shard groups, on behalf of clients. Confined to one event loop. */
public final class ShardGroupConnector {

    /** Replies and events have their limits in the group that sends them. */
    private static final int FRAME_BYTES_MAX = 1 << 30;

    /** Begins the text message with a hook session that is longer than {@link #HOOK_HEADER_CHARS_MAX}. It is a link's first. */
    public static final char HOOK_SESSION_MARK = '#';

    private static final int HOOK_HEADER_CHARS_MAX = 4096;

    /**
     * The client context for another shard group.
     *
     * @param authorization its credentials, as in the header of that name; null if it has sent none
     */
    record ForwardedClient(String scheme, @Nullable String authorization) {
        @Override
        public String toString() {
            return "a client over " + scheme;
        }
    }

    /** The kind of peer that has opened a link. */
    public enum Mode {
        /** Another group without member links. */
        LEGACY,
        GROUP,
        /** A node of the same group, whose requests the leader forwards to other groups. */
        MEMBER;

        public boolean survivesFailover() {
            return this != LEGACY;
        }
    }

    /** The path, the query and further headers of a link's handshake. */
    public record Target(String uri, Map<String, String> headers) {
        public static final Target COMMANDS = new Target("/ws", Map.of());
    }

    private final Vertx vertx;
    private final LeaderRouter route;
    private final PeerTls tls;
    private final int connectionsMax;

    /** Created when first needed. */
    private @Nullable WebSocketClient client;

    ShardGroupConnector(Vertx vertx, LeaderRouter route, PeerTls tls, int connectionsMax) {
        this.vertx = vertx;
        this.route = route;
        this.tls = tls;
        this.connectionsMax = connectionsMax;
    }

    /** Whether a request comes from {@link #open} on another server. */
    public static boolean isLink(HttpServerExchange exchange) {
        return exchange.connection.isFromMember() && exchange.header(HeaderNames.LINK) != null;
    }

    public static Mode mode(HttpServerExchange exchange) {
        String sent = isLink(exchange) ? exchange.header(HeaderNames.LINK_MODE) : null;
        return sent == null ? Mode.LEGACY : Mode.valueOf(sent);
    }

    public LeaderRouter route() {
        return route;
    }

    /** @param withCredentials whether to send those with which the client has connected */
    public Future<WebSocket> open(
            Server leader,
            Ticket ticket,
            ProtocolUpgrade from,
            String subprotocol,
            Mode mode,
            Target target,
            boolean withCredentials) {
        ClientSSLOptions secure = tls.connection();
        WebSocketConnectOptions options = new WebSocketConnectOptions()
                .setHost(leader.host())
                .setPort(leader.ports().http())
                .setURI(target.uri())
                .setSsl(secure != null)
                .setSslOptions(secure)
                .setAllowOriginHeader(false)
                .addSubProtocol(subprotocol);
        target.headers().forEach(options::putHeader);
        options.putHeader(HeaderNames.LINK_MODE, mode.name());
        HookSession hookSession = from.hookSession();
        CharSequence hooks = hookSession == null ? HeaderNames.TRUE : hookSession.toForwardingHeader();
        boolean hooksFollow =
                hooks.length() > HOOK_HEADER_CHARS_MAX && mode == Mode.MEMBER && target.equals(Target.COMMANDS);
        options.putHeader(HeaderNames.LINK, hooksFollow ? HookSession.EMPTY_HEADER : hooks);
        options.putHeader(HeaderNames.MEMBER, leader.token());
        EndToEndHeaders.putTicket(options, ticket);
        options.putHeader(HeaderNames.FORWARDED_FOR, from.client().host());
        ForwardedClient forwardedClient = from.forwardedClient();
        if (forwardedClient != null) {
            options.putHeader(HeaderNames.FORWARDED_PROTO, forwardedClient.scheme());
            if (withCredentials && forwardedClient.authorization() != null) {
                options.putHeader(HeaderNames.AUTHORIZATION, forwardedClient.authorization());
            }
        }
        return client().connect(options).map(socket -> {
            if (hooksFollow) {
                var _ = socket.writeTextMessage(HOOK_SESSION_MARK + hooks.toString());
            }
            return socket;
        });
    }

    private WebSocketClient client() {
        WebSocketClient present = client;
        if (present == null) {
            WebSocketClientOptions options = new WebSocketClientOptions()
                    .setConnectTimeout(LeaderRouter.CONNECT_MILLIS_MAX)
                    .setMaxConnections(connectionsMax)
                    .setMaxFrameSize(FRAME_BYTES_MAX)
                    .setTcpNoDelay(true);
            TcpKeepAlive.detect(options, 0);
            present = vertx.createWebSocketClient(options);
            client = present;
        }
        return present;
    }
}
