package io.synap.server.transport.http;

import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.cluster.forwarding.MemberLinkAcceptor;
import io.synap.server.cluster.forwarding.MemberLinkConnector;
import io.synap.server.cluster.forwarding.MemberLinkSocket;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.HttpClientFactory;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and accepts member links: the persistent internal connections from each cluster member to its leader. A link
 * starts as an HTTP upgrade that is authenticated by the leader's token. Confined to one event loop.
 */
final class MemberLinkHandshake {
    private static final int SWITCHING_PROTOCOLS = 101;
    private static final Logger LOG = LoggerFactory.getLogger(MemberLinkHandshake.class);

    private final LeaderTracker leadership;
    private final PeerTls tls;
    private final HttpConnectionTracker connections;
    private final MemberLinkAcceptor acceptor;

    MemberLinkHandshake(DataNode node, Context context, PeerTls tls, HttpConnectionTracker connections) {
        this.leadership = Objects.requireNonNull(node.leaderTracker());
        this.tls = tls;
        this.connections = connections;
        this.acceptor = new MemberLinkAcceptor(node, context);
        leadership.links().start(() -> {
            HttpClientOptions options = new HttpClientOptions().setConnectTimeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS);
            HttpClient client = HttpClientFactory.create(context.owner(), options, new PoolOptions());
            return new MemberLinkConnector(node, context, leader -> open(client, leader));
        });
    }

    /** Builds this node's own request to the leader: a health check, to which the caller adds its headers. */
    static RequestOptions requestTo(Server leader, PeerTls tls) {
        ClientSSLOptions sslOptions = tls.clientOptions();
        return new RequestOptions()
                .setHost(leader.host())
                .setPort(leader.ports().http())
                .setURI("/health")
                .setSsl(sslOptions != null)
                .setSslOptions(sslOptions)
                .setConnectTimeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS)
                .setIdleTimeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS)
                .putHeader(HeaderNames.MEMBER_TOKEN, leader.token());
    }

    private Future<MemberLinkSocket.Upgraded> open(HttpClient client, Server leader) {
        RequestOptions options = requestTo(leader, tls)
                .putHeader(HeaderNames.CONNECTION, HeaderNames.UPGRADE)
                .putHeader(HeaderNames.UPGRADE, MemberLinkSocket.PROTOCOL)
                .putHeader(HeaderNames.INTERNAL_LINK, leadership.self());
        return client.request(options)
                .compose(request -> request.exceptionHandler(
                                failure -> LOG.debug("no member link to {}", leader.name(), failure))
                        .connect())
                .onFailure(failure ->
                        tls.onOutboundFailure(leader.host(), leader.ports().http(), failure))
                .compose(response -> {
                    HttpConnection connection = response.request().connection();
                    connection.exceptionHandler(failure -> LOG.debug("the member link has failed", failure));
                    if (response.statusCode() == SWITCHING_PROTOCOLS) {
                        return Future.succeededFuture(
                                new MemberLinkSocket.Upgraded(response.netSocket(), connection::close));
                    }
                    response.exceptionHandler(failure -> LOG.debug("the body of the refusal is dropped", failure));
                    var _ = connection.close();
                    return Future.failedFuture(leader.name() + " has refused the member link");
                });
    }

    /** Accepts the upgrade to a member link. Returns false for any other request, or if the token is invalid. */
    boolean accept(HttpServerRequest request) {
        String member = request.getHeader(HeaderNames.INTERNAL_LINK);
        if (member == null
                || !MemberLinkSocket.PROTOCOL.equals(request.getHeader(HeaderNames.UPGRADE))
                || !leadership.isValidToken(request.getHeader(HeaderNames.MEMBER_TOKEN))) {
            return false;
        }
        connections.detach(request.connection());
        request.toNetSocket().onComplete(socket -> acceptor.accept(socket, member), failed -> {
            LOG.debug("no member link from {}", member, failed);
            var _ = request.connection().close();
        });
        return true;
    }
}
