package io.synap.server.transport.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.cluster.forwarding.TcpTunnel;
import io.synap.server.core.socket.HttpClientFactory;
import io.synap.server.core.socket.TcpKeepAlive;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.DirectRoute;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.transport.http.grpc.GrpcCall;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.Future;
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
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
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
 * <li>{@link LeaderRouter} finds the leader, which is that of another group if a {@link DirectRoute} says so. If this node
 * has become the leader, the request runs locally. If no leader is found in time, it fails with NO_LEADER.
 * <li>The request gets a pooled connection and a ticket: a fencing token that this node revokes when it abandons the
 * request, so that the leader cannot start it later. A WebSocket upgrade gets a {@link TcpTunnel} instead of a pooled
 * connection.
 * <li>The request body and the response are streamed with backpressure.
 * </ol>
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

    /** How often a long poll may restart the timeout for finding a leader. */
    private static final int TIMEOUT_RESTARTS_MAX = 3;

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
        return client().request(options)
                .onFailure(failure -> tls.onOutboundFailure(options.getHost(), options.getPort(), failure))
                .map(request -> request.exceptionHandler(failure -> {
                    LOG.debug("a request to the leader has ended early", failure);
                    tls.onOutboundFailure(options.getHost(), options.getPort(), failure);
                }));
    }

    /**
     * Forwards a request to the leader of this shard group, or along its direct route. The body must be unread.
     *
     * @param localHandler executes the request if this node has become the leader
     */
    void forwardToLeader(HttpServerExchange exchange, Consumer<HttpServerExchange> localHandler) {
        pauseReading(exchange);
        markForwarded(exchange);
        new RetryableRequest(exchange, ShardGroupTopology.LEADER) {
            @Override
            public void executeLocally() {
                if (!abandonIfClosed(exchange)) {
                    resumeReading(exchange);
                    runLocally(exchange, localHandler);
                }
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
                if (ShardGroupConnector.mode(exchange).survivesFailover()) {
                    // This is another node's internal WebSocket. It is refused with NO_LEADER instead of being
                    // forwarded, because that node must know which leader its connection depends on.
                    onLeaderTimeout();
                } else if (leader.ports().http() == 0 || wasForwardedTwice(exchange) || mustAwaitFence(leader)) {
                    retry.run();
                } else {
                    acquireTicketAndSend(
                            exchange,
                            leader,
                            leaderRequestOptions(exchange, leader),
                            HttpLeaderForwarder::streamBody,
                            retry,
                            () -> resend(retry));
                }
            }
        }.route();
    }

    /**
     * Forwards a request to the shard group that serves a shard. The body must be fully read, or be an unopened stream.
     *
     * @param localHandler executes the request if the shard has returned to this node
     * @return false if the request has reached the hop limit, or if a part of its response was sent
     */
    boolean forward(HttpServerExchange exchange, int shard, Consumer<HttpServerExchange> localHandler) {
        String hops = Objects.requireNonNullElse(exchange.memberHeader(HeaderNames.GROUP_HOPS), "");
        // Each shard group appends one "+" to the header, so its length is the hop count.
        if (hops.length() >= GROUP_HOPS_MAX || exchange.request().response().headWritten()) {
            return false;
        }
        markForwarded(exchange);
        new RetryableRequest(exchange, shard) {
            @Override
            public void executeLocally() {
                // Runs in a separate task, because the handler may be the caller.
                vertx.runOnContext(later -> {
                    if (!abandonIfClosed(exchange)) {
                        // The handler runs again from the start, so its earlier deferral no longer applies.
                        exchange.deferred = false;
                        runLocally(exchange, localHandler);
                    }
                });
            }

            @Override
            public void onLeaderTimeout() {
                fail(ErrorCode.NO_LEADER);
            }

            private void fail(ErrorCode code) {
                if (!abandonIfClosed(exchange)) {
                    sendError(exchange, code);
                }
            }

            @Override
            public void forward(Server leader, Runnable retry) {
                if (abandonIfClosed(exchange)) {
                    return;
                }
                if (mustAwaitFence(leader)) {
                    retry.run();
                } else {
                    RequestOptions options =
                            leaderRequestOptions(exchange, leader).putHeader(HeaderNames.GROUP_HOPS, hops + "+");
                    // The count of hops between members restarts in the next shard group.
                    options.getHeaders().remove(HeaderNames.FORWARDED_TWICE);
                    acquireTicketAndSend(
                            exchange, leader, options, HttpLeaderForwarder::sendBody, retry, () -> resend(retry));
                }
            }
        }.route();
        return true;
    }

    /**
     * A request that waits for a leader. The router calls {@code forward}, {@code executeLocally} or
     * {@code onLeaderTimeout}.
     */
    private abstract class RetryableRequest implements LeaderRouter.Request {
        private final HttpServerExchange routed;
        private final int shard;
        private final @Nullable DirectRoute directRoute;
        private int timeoutRestarts;

        /** @param shard the shard that determines the destination, or {@link ShardGroupTopology#LEADER} */
        RetryableRequest(HttpServerExchange exchange, int shard) {
            this.routed = exchange;
            this.shard = shard;
            this.directRoute =
                    shard == ShardGroupTopology.LEADER ? exchange.dispatcher.routing.directRoute(exchange) : null;
            exchange.writtenShards = shard == ShardGroupTopology.LEADER
                    ? exchange.dispatcher.routing.writtenShards(exchange, directRoute)
                    : 0;
        }

        boolean mustAwaitFence(Server leader) {
            return leader.group() == ShardGroupTopology.OWN && router.blocksLeaderPath(routed.writtenShards);
        }

        void route() {
            if (directRoute == null) {
                router.routeToLeader(shard, this);
            } else {
                router.routeToLeader(directRoute, this);
            }
        }

        /**
         * Retries after a lost leader. Only a long poll gets a fresh timeout for finding a leader, because it may have
         * used up the timeout at the former leader.
         */
        void resend(Runnable retry) {
            if (routed.dispatcher.routing.mayLongPoll(routed) && timeoutRestarts++ < TIMEOUT_RESTARTS_MAX) {
                route();
            } else {
                retry.run();
            }
        }
    }

    /**
     * Gets a ticket and a connection, and sends the request.
     *
     * @param retry looks for the leader again if nothing was sent yet
     * @param resend repeats a request that was sent but whose response was lost
     */
    private void acquireTicketAndSend(
            HttpServerExchange exchange,
            Server leader,
            RequestOptions options,
            BiFunction<HttpServerExchange, HttpClientRequest, Future<HttpClientResponse>> bodySender,
            Runnable retry,
            Runnable resend) {
        Runnable onUnreachable = () -> {
            router.reportUnreachable(leader);
            retry.run();
        };
        Consumer<Ticket> sendWithTicket = ticket -> {
            EndToEndHeaders.putTicket(options, ticket);
            if (exchange.isWebSocketUpgrade) {
                connectTunnel(exchange, leader, ticket, options, retry);
            } else {
                LeaderRouter.openWithTimeout(
                        openRequest(options),
                        request -> sendAndRelay(
                                exchange, request, leader, ticket, () -> bodySender.apply(exchange, request), resend),
                        HttpClientRequest::reset,
                        onUnreachable);
            }
        };
        router.acquireTicket(leader, sendWithTicket, onUnreachable);
    }

    /** Sends the buffered request body, or streams it if the route takes a stream. */
    private static Future<HttpClientResponse> sendBody(HttpServerExchange exchange, HttpClientRequest leaderRequest) {
        if (exchange.route().body() == CommandRoute.Body.STREAM) {
            return streamBody(exchange, leaderRequest);
        }
        leaderRequest.headers().remove(HeaderNames.CONTENT_LENGTH);
        return exchange.body().length == 0 ? leaderRequest.send() : leaderRequest.send(Buffer.buffer(exchange.body()));
    }

    /** A request's time so far on this node and on others, which counts towards its client's timeout. */
    static long totalElapsedMillis(HttpServerExchange exchange) {
        String waited = exchange.memberHeader(HeaderNames.WAITED_MILLIS);
        long localMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - exchange.startNanos());
        return waited == null ? localMillis : localMillis + Long.parseLong(waited);
    }

    private void connectTunnel(
            HttpServerExchange exchange, Server leader, Ticket ticket, RequestOptions options, Runnable retry) {
        router.connect(
                leader,
                leader.ports().http(),
                tls,
                socket -> startTunnel(exchange, leader, ticket, options, socket),
                retry);
    }

    private static void markForwarded(HttpServerExchange exchange) {
        exchange.connection.setForwarded(true);
        if (exchange.dispatcher.routing.mayLongPoll(exchange)) {
            // Treats a half-close as a disconnect, so that no message is delivered to a client that may be gone.
            exchange.connection.markLongPoll();
        }
    }

    /**
     * Executes the request locally after all. This node is then responsible for ending it if the client's permissions
     * change.
     */
    private static void runLocally(HttpServerExchange exchange, Consumer<HttpServerExchange> localHandler) {
        exchange.connection.setForwarded(false);
        localHandler.accept(exchange);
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

    private RequestOptions leaderRequestOptions(HttpServerExchange exchange, Server leader) {
        return EndToEndHeaders.toLeader(exchange, leader, tls.clientOptions(), responseWriter.recorder)
                .putHeader(HeaderNames.WAITED_MILLIS, Long.toString(totalElapsedMillis(exchange)));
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

    /**
     * Sends the request and relays the response.
     *
     * @param resend sends the request to the next leader
     */
    private void sendAndRelay(
            HttpServerExchange exchange,
            HttpClientRequest request,
            Server leader,
            Ticket ticket,
            Supplier<Future<HttpClientResponse>> sending,
            Runnable resend) {
        HttpServerRequest clientRequest = exchange.request();
        HttpServerResponse clientResponse = clientRequest.response();

        if (clientResponse.closed()) {
            var _ = request.reset();
            responseWriter.abandon(exchange);
            return;
        }
        Runnable cancel = () -> {
            ticket.revoke();
            router.lostWrites().onRevoked(leader, ticket, exchange.writtenShards);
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
        sending.get()
                .compose(response -> {
                    if (response.headers().contains(HeaderNames.REQUEST_LOST)) {
                        router.lostWrites().onLostOnLeaderPath(exchange.writtenShards);
                    }
                    return relayResponse(exchange, response);
                })
                .onComplete(
                        done -> {
                            router.removeInFlight(cancel);
                            if (!clientRequest.isEnded()) {
                                // The leader has responded before the whole body was sent. Without a reset, it would
                                // wait for the rest.
                                var _ = request.reset();
                            }
                            responseWriter.onForwarded(exchange);
                        },
                        failure -> {
                            boolean wasInFlight = router.removeInFlight(cancel);
                            LOG.debug("the leader has not answered", failure);
                            // Cancels the leader request. After a failed write to the client, the rest of the response
                            // would otherwise be read and dropped.
                            cancel.run();
                            if (!clientResponse.closed()) {
                                onResponseLost(exchange, failure, resend);
                            } else if (wasInFlight) {
                                responseWriter.abandon(exchange);
                            }
                        });
    }

    /** Aborts a response that has started. Otherwise resends the request if that is safe, or fails it. */
    private void onResponseLost(HttpServerExchange exchange, Throwable failure, Runnable resend) {
        if (exchange.request().response().headWritten()) {
            // The client must see that the response is incomplete.
            exchange.connection.abort(exchange.request().version());
            responseWriter.abandon(exchange);
            return;
        }
        // Clears the headers of a leader response whose body did not arrive.
        exchange.request().response().headers().clear();
        exchange.setStatus(200);
        if (exchange.dispatcher.routing.prepareRetry(exchange)) {
            resend.run();
        } else {
            sendError(exchange, failure instanceof SynapException error ? error.code() : ErrorCode.LEADER_LOST);
        }
    }

    /** Streams the request body to the leader as it arrives. */
    private static Future<HttpClientResponse> streamBody(HttpServerExchange exchange, HttpClientRequest leaderRequest) {
        HttpServerRequest clientRequest = exchange.request();
        HttpConnectionCloser.sendContinue(exchange);
        if (!shouldForwardBody(clientRequest)) {
            resumeReading(exchange);
            return leaderRequest.send();
        }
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
        // Without a handler, Vert.x logs the reset of a response that is not relayed as an error.
        leaderResponse.exceptionHandler(failure -> LOG.debug("a response of the leader has ended early", failure));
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
