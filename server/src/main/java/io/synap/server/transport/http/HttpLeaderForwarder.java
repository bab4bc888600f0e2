package io.synap.server.transport.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.cluster.forwarding.TcpTunnel;
import io.synap.server.core.socket.HttpClientFactory;
import io.synap.server.core.socket.TcpKeepAlive;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.transport.http.grpc.GrpcCall;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.NetSocket;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards HTTP requests to the Raft leader, or to the shard group (a separate Raft group) that serves a shard, and
 * relays the responses. Confined to one event loop. This node has matched the route and checked the origin; the leader
 * checks everything else.
 *
 * <p>A request takes these steps:
 *
 * <ol>
 * <li>{@link LeaderRouter} finds the leader for the request's shard. If that is this node, the request runs locally. If
 * no leader is found in time, it fails with NO_LEADER.
 * <li>The request gets a pooled connection and a ticket: a fencing token that this node revokes when it abandons the
 * request, so that the leader cannot start it later. A WebSocket upgrade gets a {@link TcpTunnel} instead of a pooled
 * connection.
 * <li>The request body and the response are streamed with backpressure.
 * </ol>
 *
 * <p>A request is <em>returnable</em> if its sender has the whole body and can reach every shard group. A receiver
 * does not forward such a request. It returns it unexecuted with its shard, and the sender starts again at the first
 * step. The receiver does forward a streamed body, a WebSocket upgrade, and the requests of a relay or of version 1.2.
 *
 * <p>If the leader is lost before the response starts, the request is retried if {@link HttpMemberRouting} finds that
 * safe. Otherwise it fails with LEADER_LOST, and its outcome is unknown. A response that has started is aborted, so
 * that the client sees that it is incomplete. Hop limits prevent forwarding loops between members and between shard
 * groups.
 */
final class HttpLeaderForwarder {
    private static final Logger LOG = LoggerFactory.getLogger(HttpLeaderForwarder.class);
    /**
     * The keep-alive time of pooled connections. It is shorter than the time after which the leader closes an idle
     * connection.
     */
    private static final int IDLE_SECONDS_MAX = 5;
    /**
     * The hop limit between shard groups. Each group knows where it has migrated a shard, so a request can follow a
     * chain of migrations.
     */
    private static final int GROUP_HOPS_MAX = 4;

    /** The limit on restarts of the timeout for finding a leader: for another shard, or after a long poll. */
    private static final int TIMEOUT_RESTARTS_MAX = 4;

    /** A long poll restarts that timeout only if it has used this much of it. */
    private static final long RESTART_AFTER_MILLIS = 1_000;

    /** The status of a returned request: Misdirected Request (RFC 9110, section 15.5.20). */
    private static final int RETURNED_STATUS = 421;

    /**
     * How long a request may stay at a former leader after a leadership transfer. That node forwards its open requests,
     * including long polls.
     */
    private static final long AFTER_TRANSFER_MILLIS_MAX = 70_000;

    private final Vertx vertx;
    private final LeaderRouter router;
    private final PeerTls tls;
    private final HttpResponseWriter responseWriter;
    private final int connectionsMax;
    /** Created when first needed. */
    private @Nullable HttpClient client;

    HttpLeaderForwarder(
            Vertx vertx, LeaderRouter router, PeerTls tls, int connectionsMax, HttpResponseWriter responseWriter) {
        this.vertx = vertx;
        this.router = router;
        this.tls = tls;
        this.responseWriter = responseWriter;
        this.connectionsMax = connectionsMax;
    }

    private HttpClient client() {
        HttpClient current = client;
        if (current == null) {
            HttpClientOptions options = new HttpClientOptions()
                    .setConnectTimeout(LeaderRouter.CONNECT_TIMEOUT_MILLIS)
                    .setKeepAliveTimeout(IDLE_SECONDS_MAX)
                    .setTcpNoDelay(true);
            TcpKeepAlive.configure(options, 0);
            // Requests can wait for messages, so each can need a connection of its own.
            current = HttpClientFactory.create(
                    vertx,
                    options,
                    new PoolOptions().setHttp1MaxSize(connectionsMax).setMaxWaitQueueSize(0));
            client = current;
        }
        return current;
    }

    /**
     * Opens a request with an exception handler. Without it, Vert.x logs every reset as an error, including the reset
     * of a request that opened too late.
     */
    private Future<HttpClientRequest> openRequest(RequestOptions options) {
        Future<HttpClientRequest> opening;
        try {
            opening = client().request(options);
        } catch (IllegalStateException e) {
            // A shutdown closes the client before the last connections.
            return Future.failedFuture(e);
        }
        return opening.onFailure(failure -> tls.onOutboundFailure(options.getHost(), options.getPort(), failure))
                .map(request -> request.exceptionHandler(failure -> {
                    LOG.debug("a request to the leader has ended early", failure);
                    tls.onOutboundFailure(options.getHost(), options.getPort(), failure);
                }));
    }

    /**
     * Forwards a request to the leader that serves a shard, or returns it to its sender. The body must be complete or
     * unread.
     *
     * @param shard a shard, or {@link ShardGroupTopology#LEADER} for the leader of this node's group
     * @param localHandler executes the request if this node has become that leader
     */
    void forward(HttpServerExchange exchange, int shard, Consumer<HttpServerExchange> localHandler) {
        pauseReading(exchange);
        exchange.connection.setForwarded(true);
        if (exchange.dispatcher.routing.mayLongPoll(exchange)) {
            // Treats a half-close as a disconnect, so that no message is delivered to a client that may be gone.
            exchange.connection.markLongPoll();
        }
        new RoutedRequest(exchange, shard, localHandler).route();
    }

    /** Returns false if the request has reached the hop limit, or if a part of its response was sent. */
    static boolean mayForward(HttpServerExchange exchange) {
        return groupHops(exchange).length() < GROUP_HOPS_MAX
                && !exchange.request().response().headWritten();
    }

    /** Returns one "+" for each hop of the request to another shard group. */
    private static String groupHops(HttpServerExchange exchange) {
        return Objects.requireNonNullElse(exchange.memberHeader(HeaderNames.GROUP_HOPS), "");
    }

    /** A request on its way to a leader. The router calls one of the three public methods for each attempt. */
    private final class RoutedRequest implements LeaderRouter.Request {
        private final HttpServerExchange exchange;
        private final Consumer<HttpServerExchange> localHandler;
        private int shard;
        private int timeoutRestarts;

        /** The request's elapsed time at the last start of the timeout for finding a leader. */
        private long routedAtMillis;

        RoutedRequest(HttpServerExchange exchange, int shard, Consumer<HttpServerExchange> localHandler) {
            this.exchange = exchange;
            this.shard = shard;
            this.localHandler = localHandler;
        }

        void route() {
            routedAtMillis = totalElapsedMillis(exchange);
            router.routeToLeader(shard, this);
        }

        @Override
        public void executeLocally() {
            runAfterHandler(() -> {
                // This node must now end the request if the client's permissions change.
                exchange.connection.setForwarded(false);
                // The handler runs again from the start, so its earlier deferral no longer applies.
                exchange.deferred = false;
                localHandler.accept(exchange);
            });
        }

        /** Continues the request in a separate task, because its handler may be the caller. */
        private void runAfterHandler(Runnable action) {
            vertx.runOnContext(_ -> {
                if (!abandonIfClosed(exchange)) {
                    resumeReading(exchange);
                    action.run();
                }
            });
        }

        @Override
        public void onLeaderTimeout() {
            if (!abandonIfClosed(exchange)) {
                sendError(exchange, ErrorCode.NO_LEADER);
            }
        }

        @Override
        public void forward(Server leader, Runnable retry) {
            if (abandonIfClosed(exchange)) {
                return;
            }
            HttpMemberRouting routing = exchange.dispatcher.routing;
            boolean isOwnGroup = leader.group() == ShardGroupTopology.OWN;
            if (exchange.memberHeader(HeaderNames.MEMBER_RETURN) != null) {
                // The request has waited here for the end of an election or a cutover, so its sender need not poll.
                runAfterHandler(this::returnToSender);
            } else if (isOwnGroup && ShardGroupConnector.mode(exchange).survivesFailover()) {
                // This is another node's internal WebSocket. It is refused with NO_LEADER instead of being
                // forwarded, because that node must know which leader its connection depends on.
                onLeaderTimeout();
            } else if (leader.ports().http() == 0
                    || (isOwnGroup && (wasForwardedTwice(exchange) || routing.mustAwaitFence(exchange)))) {
                retry.run();
            } else {
                boolean isRelayed = isOwnGroup && routing.isRelayed(exchange);
                router.acquireTicket(leader, isRelayed, ticket -> connect(leader, ticket, retry), retry);
            }
        }

        private void returnToSender() {
            exchange.loginAudit = null;
            exchange.reset();
            exchange.setStatus(RETURNED_STATUS).addResponseHeader(HeaderNames.MEMBER_RETURN, Integer.toString(shard));
            responseWriter.send(exchange);
        }

        private void connect(Server leader, Ticket ticket, Runnable retry) {
            RequestOptions options = requestOptions(exchange, leader, ticket);
            if (exchange.isWebSocketUpgrade) {
                Consumer<NetSocket> tunnel = socket -> startTunnel(exchange, leader, ticket, options, socket);
                router.connect(leader, leader.ports().http(), tls, tunnel, retry);
            } else {
                LeaderRouter.openWithTimeout(
                        openRequest(options),
                        request -> sendAndRelay(request, leader, ticket, retry),
                        HttpClientRequest::reset,
                        retry);
            }
        }

        private void sendAndRelay(HttpClientRequest request, Server leader, Ticket ticket, Runnable retry) {
            HttpServerResponse clientResponse = exchange.request().response();
            if (abandonIfClosed(exchange)) {
                var _ = request.reset();
                return;
            }
            Runnable cancel = () -> {
                ticket.revoke();
                var _ = request.reset();
            };
            // The router runs cancel if this leader is lost. The callback is also the request's key in the router.
            router.addInFlight(cancel, leader, ticket, AFTER_TRANSFER_MILLIS_MAX);
            // The leader sends 103 Early Hints when the request starts to long-poll.
            request.earlyHintsHandler(_ -> HttpMemberRouting.markLongPoll(exchange));
            clientResponse.closeHandler(closed -> {
                // With HTTP/2, this handler also runs after each complete response, which is not a disconnect.
                if (!clientResponse.ended() && router.removeInFlight(cancel)) {
                    cancel.run();
                    responseWriter.abandon(exchange);
                }
            });
            Handler<Throwable> onFailure = failure -> onResponseLost(failure, cancel, retry);
            sendBody(exchange, request).onFailure(onFailure).onSuccess(response -> {
                // Without a handler, Vert.x logs the reset of a response that is not relayed as an error.
                response.exceptionHandler(failure -> LOG.debug("a response of the leader has ended early", failure));
                String returnedShard = response.getHeader(HeaderNames.MEMBER_RETURN);
                if (returnedShard != null) {
                    router.removeInFlight(cancel);
                    onReturned(Integer.parseInt(returnedShard), retry);
                    return;
                }
                if (response.headers().contains(HeaderNames.REQUEST_LOST)) {
                    ticket.reportLostRequest();
                }
                relayResponse(exchange, response).onFailure(onFailure).onSuccess(_ -> {
                    router.removeInFlight(cancel);
                    if (!exchange.request().isEnded()) {
                        // The leader has responded before the whole body was sent. Without a reset, it would wait for
                        // the rest.
                        var _ = request.reset();
                    }
                    responseWriter.onForwarded(exchange);
                });
            });
        }

        /** @param returnedShard {@link ShardGroupTopology#LEADER} if the receiver does not lead its group */
        private void onReturned(int returnedShard, Runnable retry) {
            if (returnedShard == shard || returnedShard == ShardGroupTopology.LEADER) {
                // This node's topology is stale, and the retry refreshes it.
                resend(retry);
            } else if (timeoutRestarts++ < TIMEOUT_RESTARTS_MAX) {
                shard = returnedShard;
                route();
            } else {
                onLeaderTimeout();
            }
        }

        /** Aborts a response that has started. Otherwise resends the request if that is safe, or fails it. */
        private void onResponseLost(Throwable failure, Runnable cancel, Runnable retry) {
            LOG.debug("the leader has not answered", failure);
            boolean wasInFlight = router.removeInFlight(cancel);
            // After a failed write to the client, the rest of the response would otherwise be read and dropped.
            cancel.run();
            HttpServerResponse clientResponse = exchange.request().response();
            if (clientResponse.closed()) {
                if (wasInFlight) {
                    responseWriter.abandon(exchange);
                }
                return;
            }
            if (clientResponse.headWritten()) {
                // The client must see that the response is incomplete.
                exchange.connection.abort(exchange.request().version());
                responseWriter.abandon(exchange);
                return;
            }
            // Clears the headers of a leader response whose body did not arrive.
            clientResponse.headers().clear();
            exchange.setStatus(200);
            if (exchange.dispatcher.routing.prepareRetry(exchange)) {
                resend(retry);
            } else {
                sendError(exchange, failure instanceof SynapException error ? error.code() : ErrorCode.LEADER_LOST);
            }
        }

        /** Only a long poll gets a fresh timeout for finding a leader, because it may have used it up at a leader. */
        private void resend(Runnable retry) {
            boolean hasPolled = exchange.dispatcher.routing.mayLongPoll(exchange)
                    && totalElapsedMillis(exchange) - routedAtMillis >= RESTART_AFTER_MILLIS;
            if (hasPolled && timeoutRestarts++ < TIMEOUT_RESTARTS_MAX) {
                route();
            } else {
                retry.run();
            }
        }
    }

    /** Sends the buffered request body, or streams an unread one. */
    private static Future<HttpClientResponse> sendBody(HttpServerExchange exchange, HttpClientRequest leaderRequest) {
        if (exchange.hasUnreadBody()) {
            return streamBody(exchange, leaderRequest);
        }
        resumeReading(exchange);
        leaderRequest.headers().remove(HeaderNames.CONTENT_LENGTH);
        return exchange.body().length == 0 ? leaderRequest.send() : leaderRequest.send(Buffer.buffer(exchange.body()));
    }

    /** A request's time so far on this node and on others, which counts towards its client's timeout. */
    static long totalElapsedMillis(HttpServerExchange exchange) {
        String waited = exchange.memberHeader(HeaderNames.WAITED_MILLIS);
        long localMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - exchange.startNanos());
        return waited == null ? localMillis : localMillis + Long.parseLong(waited);
    }

    private boolean abandonIfClosed(HttpServerExchange exchange) {
        boolean closed = exchange.request().response().closed();
        if (closed) {
            responseWriter.abandon(exchange);
        }
        return closed;
    }

    /** Detects a forwarding loop: two members can briefly each consider the other the leader. */
    private static boolean wasForwardedTwice(HttpServerExchange exchange) {
        return exchange.memberHeader(HeaderNames.FORWARDED_TWICE) != null;
    }

    /** Resumes reading the request unless it has ended, because HTTP/2 does not allow resuming an ended request. */
    static void resumeReading(HttpServerExchange exchange) {
        if (!exchange.request().isEnded()) {
            exchange.request().resume();
        }
    }

    static void pauseReading(HttpServerExchange exchange) {
        if (!exchange.request().isEnded()) {
            exchange.request().pause();
        }
    }

    private void sendError(HttpServerExchange exchange, ErrorCode code) {
        resumeReading(exchange);
        exchange.fail(code, code.message());
        responseWriter.send(exchange);
    }

    private RequestOptions requestOptions(HttpServerExchange exchange, Server leader, Ticket ticket) {
        RequestOptions options = EndToEndHeaders.toLeader(
                        exchange, leader, tls.clientOptions(), responseWriter.recorder)
                .putHeader(HeaderNames.WAITED_MILLIS, Long.toString(totalElapsedMillis(exchange)));
        EndToEndHeaders.putTicket(options, ticket);
        if (leader.group() != ShardGroupTopology.OWN) {
            options.putHeader(HeaderNames.GROUP_HOPS, groupHops(exchange) + "+");
            // The count of hops between members restarts in the next shard group.
            options.getHeaders().remove(HeaderNames.FORWARDED_TWICE);
        }
        if (exchange.dispatcher.routing.isReturnable(exchange)) {
            // The header is hop-by-hop, so that a receiver of version 1.2 drops it when it forwards the request.
            options.putHeader(HeaderNames.MEMBER_RETURN, HeaderNames.TRUE)
                    .putHeader(HeaderNames.CONNECTION, HeaderNames.MEMBER_RETURN);
        }
        return options;
    }

    /** Returns whether the request's body is forwarded. The body of a GET or HEAD request is dropped. */
    static boolean shouldForwardBody(HttpServerRequest request) {
        return !request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD);
    }

    static String originalClientScheme(HttpServerExchange exchange) {
        TrustedProxies.Sender sender = exchange.connection.sender();
        if (sender != null && sender.scheme() != null) {
            return sender.scheme();
        }
        return exchange.connection.secure ? "https" : "http";
    }

    /** Streams the request body to the leader as it arrives. */
    private static Future<HttpClientResponse> streamBody(HttpServerExchange exchange, HttpClientRequest leaderRequest) {
        HttpServerRequest clientRequest = exchange.request();
        HttpConnectionCloser.sendContinue(exchange);
        leaderRequest.setChunked(!leaderRequest.headers().contains(HeaderNames.CONTENT_LENGTH));
        // No final chunk after a failure, because the leader would mistake a truncated body for a complete one.
        var _ = clientRequest.pipe().endOnFailure(false).to(leaderRequest);
        Promise<HttpClientResponse> response = Promise.promise();
        leaderRequest.response().onComplete(response::tryComplete, response::tryFail);
        clientRequest.exceptionHandler(failure -> {
            response.tryFail(new SynapException(ErrorCode.MALFORMED));
            var _ = leaderRequest.reset();
        });
        return response.future();
    }

    /**
     * Relays the leader's response, and drops this node's deferred login audit event, because the leader audits the
     * login. The future completes when the response is written to the client.
     */
    private static Future<Void> relayResponse(HttpServerExchange exchange, HttpClientResponse leaderResponse) {
        HttpServerResponse clientResponse = exchange.request().response();
        if (clientResponse.closed()) {
            return Future.failedFuture("the client has disconnected");
        }
        // The leader has rejected the ticket, and has not executed the request.
        if (HttpMemberSessions.isRefusal(leaderResponse)) {
            return Future.failedFuture(new SynapException(ErrorCode.NO_LEADER));
        }
        exchange.loginAudit = null;
        exchange.setStatus(leaderResponse.statusCode());
        if (exchange.request() instanceof GrpcCall call) {
            return call.reply(leaderResponse);
        }
        clientResponse.setStatusCode(leaderResponse.statusCode());
        EndToEndHeaders.copy(leaderResponse.headers(), clientResponse.headers()::add);
        if (exchange.connection.isFromMember() && leaderResponse.headers().contains(HeaderNames.REQUEST_LOST)) {
            clientResponse.putHeader(HeaderNames.REQUEST_LOST, HeaderNames.TRUE);
        }
        boolean isRequestComplete = exchange.request().isEnded();
        if (!isRequestComplete) {
            // The leader has refused a part of the body. The rest is read and dropped, so that the client can read the
            // response.
            if (exchange.request().version() != HttpVersion.HTTP_2) {
                clientResponse.putHeader(HeaderNames.CONNECTION, HeaderNames.CLOSE);
            }
            exchange.request().handler(dropped -> {}).endHandler(ended -> exchange.closeConnection());
            exchange.request().resume();
        }
        boolean hasBody = leaderResponse.statusCode() != 204 && leaderResponse.statusCode() != 304;
        boolean supportsChunked = exchange.request().version() != HttpVersion.HTTP_1_0;
        if (hasBody && supportsChunked && !clientResponse.headers().contains(HeaderNames.CONTENT_LENGTH)) {
            clientResponse.setChunked(true);
        }
        if (exchange.mayWait()) {
            exchange.connection.watchRelayedResponse(exchange.request());
        }
        // A truncated response must not end as if it were complete.
        return leaderResponse.pipe().endOnFailure(false).to(clientResponse);
    }

    /**
     * Tunnels the whole connection of a WebSocket upgrade. If the leader refuses the upgrade, it closes the connection
     * after its response.
     */
    private void startTunnel(
            HttpServerExchange exchange, Server leader, Ticket ticket, RequestOptions options, NetSocket socket) {
        if (abandonIfClosed(exchange)) {
            var _ = socket.close();
            return;
        }
        exchange.request().resume();
        exchange.request().response().closeHandler(null);
        StringBuilder head = new StringBuilder("GET " + exchange.request().uri() + " HTTP/1.1\r\n");
        options.getHeaders()
                .forEach((name, value) ->
                        head.append(name).append(": ").append(value).append("\r\n"));
        exchange.loginAudit = null;
        TcpTunnel tunnel = new TcpTunnel(socket);
        tunnel.send(Unpooled.copiedBuffer(head.append("\r\n"), StandardCharsets.ISO_8859_1));
        ProtocolUpgrade upgrade = exchange.createProtocolUpgrade();
        TunnelClientListEntry listEntry = new TunnelClientListEntry(tunnel, upgrade);
        Runnable cancel = () -> {
            ticket.revoke();
            tunnel.close();
        };
        router.addInFlight(cancel, leader, ticket);
        tunnel.onEnd(() -> {
            router.removeInFlight(cancel);
            upgrade.onClosed(listEntry);
        });
        ChannelHandlerContext context = ProtocolUpgrade.prepare(exchange, tunnel);
        upgrade.complete(exchange, tunnel, new byte[0], listEntry);
        tunnel.start(context);
    }
}
