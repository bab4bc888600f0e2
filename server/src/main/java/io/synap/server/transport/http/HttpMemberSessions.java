package io.synap.server.transport.http;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.ForwardedChannel;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.core.socket.HttpClientFactory;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient;
import io.synap.server.core.topology.SessionHeartbeat;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.PoolOptions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP transport of member sessions, which fence the requests that a cluster member forwards to a leader. Confined
 * to one event loop.
 *
 * <p>A member opens and renews its session with heartbeats, and the leader responds with the session's epoch. Each
 * forwarded request carries the leader's token, which authenticates the member, and a ticket: the epoch plus a request
 * number. The leader refuses a ticket that was revoked or whose session has ended, so an abandoned request cannot run
 * after its retry. A follower also asks its leader here to fence the lost writes that it has relayed to another group.
 */
final class HttpMemberSessions {
    private static final Logger LOG = LoggerFactory.getLogger(HttpMemberSessions.class);

    /** The value of the epoch header with which the leader rejects a ticket or heartbeat. */
    private static final String REFUSED = "refused";

    /**
     * The connections to one leader. A request for a fence waits for another group, so each group can occupy one, and
     * the heartbeats need further ones.
     */
    private static final int CONNECTIONS_MAX = HashSlots.SHARDS + PoolOptions.DEFAULT_MAX_POOL_SIZE;

    private final LeaderTracker leadership;
    private final ShardGroupTopology topology;
    private final Context context;
    private final PeerTls tls;
    private final HttpConnectionTracker connections;
    private final HttpClient client;

    HttpMemberSessions(
            LeaderTracker leadership,
            ShardGroupTopology topology,
            Context context,
            PeerTls tls,
            HttpConnectionTracker connections) {
        this.leadership = leadership;
        this.topology = topology;
        this.context = context;
        this.tls = tls;
        this.connections = connections;
        HttpClientOptions options = new HttpClientOptions()
                .setConnectTimeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS)
                .setKeepAliveTimeout(LeaderRouter.HEARTBEAT_IDLE_SECONDS_MAX);
        this.client =
                HttpClientFactory.create(context.owner(), options, new PoolOptions().setHttp1MaxSize(CONNECTIONS_MAX));
        MemberSessionClient sessions = leadership.sessionClient();
        sessions.setHttpTransport(LeaderRouter.heartbeatTransportOn(
                context, (leader, heartbeat) -> send(leader, HeaderNames.MEMBER_HEARTBEAT, heartbeat.text())));
        sessions.setFenceTransport((leader, owner) -> LeaderRouter.callOn(
                context, () -> send(leader, HeaderNames.MEMBER_FENCE, owner.group() + " " + owner.token())));
    }

    /** Whether the leader has refused a ticket or a heartbeat, and has executed nothing of that request. */
    static boolean isRefusal(HttpClientResponse response) {
        return REFUSED.equals(response.getHeader(HeaderNames.MEMBER_EPOCH));
    }

    /** Sends a heartbeat or the request for a fence to the leader, and returns the epoch of its response. */
    private Future<Long> send(Server leader, CharSequence header, String value) {
        return client.request(MemberLinkHandshake.requestTo(leader, tls).putHeader(header, value))
                .compose(request ->
                        request.exceptionHandler(HttpMemberSessions::logFailure).send())
                .onFailure(failure ->
                        tls.onOutboundFailure(leader.host(), leader.ports().http(), failure))
                .map(response -> epochOf(response.exceptionHandler(HttpMemberSessions::logFailure)));
    }

    private static void logFailure(Throwable cause) {
        LOG.debug("a request of a member session has failed", cause);
    }

    private static long epochOf(HttpClientResponse response) {
        String epoch = response.getHeader(HeaderNames.MEMBER_EPOCH);
        if (epoch == null || isRefusal(response)) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        return Long.parseLong(epoch);
    }

    /**
     * Answers a heartbeat or the request for a fence, or refuses a request whose ticket is not valid. Returns false for a
     * request that is to be executed.
     */
    boolean intercept(HttpServerRequest request) {
        String token = request.getHeader(HeaderNames.MEMBER_TOKEN);
        if (token == null) {
            return false;
        }
        // Ignores these headers on a client's request, so that a forged one cannot borrow a member's token.
        boolean isForClient = request.getHeader(HeaderNames.FORWARDED_FOR) != null;
        String heartbeat = isForClient ? null : request.getHeader(HeaderNames.MEMBER_HEARTBEAT);
        String fence = isForClient ? null : request.getHeader(HeaderNames.MEMBER_FENCE);
        if (heartbeat != null && leadership.isValidToken(token)) {
            respond(request, () -> leadership.sessionTable().heartbeat(SessionHeartbeat.parse(heartbeat)));
            return true;
        }
        if (fence != null && leadership.isValidToken(token)) {
            respond(request, () -> confirmFence(fence));
            return true;
        }
        String ticket = request.getHeader(HeaderNames.MEMBER_TICKET);
        // An invalid token means that the ticket's epoch belongs to an earlier process.
        if (heartbeat != null
                || fence != null
                || (ticket != null && !(leadership.isValidToken(token) && admit(request, ticket)))) {
            refuse(request);
            return true;
        }
        return false;
    }

    /**
     * Binds the connection to the ticket, so that revoking the ticket closes it. Returns false if the ticket is
     * invalid.
     */
    private boolean admit(HttpServerRequest request, String ticket) {
        // The last argument tells whether the request has finished, which is never true for an upgraded connection.
        return ForwardedChannel.admit(
                leadership.sessionTable(),
                ticket,
                VertxInternals.handlerContext(request.connection()).channel(),
                request.getHeader(HeaderNames.UPGRADE) == null ? request.response()::ended : () -> false);
    }

    private CompletableFuture<Long> confirmFence(String groupAndToken) {
        String[] parts = groupAndToken.split(" ", 2);
        Server owner = topology.leader(Integer.parseInt(parts[0]));
        return leadership.sessionClient().confirmFence(owner, parts[1], topology.ownGroup());
    }

    private void respond(HttpServerRequest request, Supplier<CompletableFuture<Long>> handler) {
        // A heartbeat connection is not tracked as a client connection.
        connections.detach(request.connection());
        Future.succeededFuture()
                .compose(_ -> Future.fromCompletionStage(handler.get(), context))
                .onComplete(
                        epoch -> request.response()
                                .putHeader(HeaderNames.MEMBER_EPOCH, epoch.toString())
                                .end(),
                        failure -> {
                            logFailure(failure);
                            refuse(request);
                        });
    }

    private static void refuse(HttpServerRequest request) {
        request.response()
                .setStatusCode(ErrorCode.NO_LEADER.httpStatus())
                .putHeader(HeaderNames.MEMBER_EPOCH, REFUSED)
                .putHeader(HeaderNames.CONNECTION, HeaderNames.CLOSE)
                .end()
                .onComplete(_ -> request.connection().close());
    }
}
