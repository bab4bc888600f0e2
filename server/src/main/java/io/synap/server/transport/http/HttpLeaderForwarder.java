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
 * Forwards HTTP requests from a follower to its leader, and the responses to the clients. Confined to one event loop.
 * The follower has matched the route and checked the origin; the leader checks everything else.
 */
final class HttpLeaderForwarder {
    private static final Logger LOG = LoggerFactory.getLogger(HttpLeaderForwarder.class);
    /** Below the time after which the leader closes an idle connection. */
    private static final int IDLE_SECONDS_MAX = 5;
    /** Each group knows where it has sent a shard, so a request follows these moves. */
    private static final int GROUP_HOPS_MAX = 4;

    private static final int TIMEOUT_RESTARTS_MAX = 3;

    /** A former leader forwards what it has received, also long polls. */
    private static final long AFTER_TRANSFER_MILLIS_MAX = 70_000;

    private final Vertx vertx;
    private final LeaderRouter route;
    private final PeerTls tls;
    private final HttpResponseWriter replies;
    private final int connectionsMax;
    /** Created when first needed. */
    private @Nullable HttpClient client;

    HttpLeaderForwarder(Vertx vertx, LeaderRouter route, PeerTls tls, int connectionsMax, HttpResponseWriter replies) {
        this.vertx = vertx;
        this.route = route;
        this.tls = tls;
        this.replies = replies;
        this.connectionsMax = connectionsMax;
    }

    private HttpClient client() {
        HttpClient present = client;
        if (present == null) {
            HttpClientOptions options = new HttpClientOptions()
                    .setConnectTimeout(LeaderRouter.CONNECT_MILLIS_MAX)
                    .setKeepAliveTimeout(IDLE_SECONDS_MAX)
                    .setTcpNoDelay(true);
            TcpKeepAlive.detect(options, 0);
            // Requests can wait for messages, so each can need a connection of its own.
            present = HttpClientFactory.create(
                    vertx,
                    options,
                    new PoolOptions().setHttp1MaxSize(connectionsMax).setMaxWaitQueueSize(0));
            client = present;
        }
        return present;
    }

    /** Without a handler, Vert.x logs each reset as an error, also that of a request that has opened too late. */
    private Future<HttpClientRequest> request(RequestOptions options) {
        return client().request(options)
                .map(request -> request.exceptionHandler(
                        broken -> LOG.debug("a request to the leader has ended early", broken)));
    }

    /** @param here executes the request on this node, if it leads by now */
    void forward(HttpServerExchange exchange, Consumer<HttpServerExchange> here) {
        pause(exchange);
        leave(exchange);
        route.find(new RepeatableRequest() {
            @Override
            public void executeHere() {
                if (!isGone(exchange)) {
                    resume(exchange);
                    stay(exchange, here);
                }
            }

            @Override
            public void giveUp() {
                if (!isGone(exchange)) {
                    refuse(exchange, ErrorCode.NO_LEADER);
                }
            }

            @Override
            public void passOn(Server leader, Runnable again) {
                if (isGone(exchange)) {
                    return;
                }
                if (ShardGroupConnector.mode(exchange).survivesFailover()) {
                    // The other node has to know which leader its link depends on.
                    giveUp();
                } else if (leader.ports().http() == 0 || wasForwardedTwice(exchange)) {
                    again.run();
                } else {
                    Runnable repeat = () -> repeat(exchange, ShardGroupTopology.LEADER, again);
                    open(exchange, leader, options(exchange, leader), HttpLeaderForwarder::pipe, again, repeat);
                }
            }
        });
    }

    /**
     * Forwards a request whose body was read, or is a stream that nobody has opened, to the group that serves a shard.
     *
     * @param here executes the request on this node, if the shard has come back
     * @return false if it has gone from group to group too often, or if a part of its answer was sent
     */
    boolean forward(HttpServerExchange exchange, int shard, Consumer<HttpServerExchange> here) {
        String passed = Objects.requireNonNullElse(exchange.header(HeaderNames.GROUP_HOPS), "");
        if (passed.length() >= GROUP_HOPS_MAX || exchange.request().response().headWritten()) {
            return false;
        }
        leave(exchange);
        route.find(shard, new RepeatableRequest() {
            @Override
            public void executeHere() {
                // In a separate task, because the handler may be the caller.
                vertx.runOnContext(later -> {
                    if (!isGone(exchange)) {
                        // The handler starts again.
                        exchange.deferred = false;
                        stay(exchange, here);
                    }
                });
            }

            @Override
            public void giveUp() {
                fail(ErrorCode.NO_LEADER);
            }

            private void fail(ErrorCode code) {
                if (!isGone(exchange)) {
                    refuse(exchange, code);
                }
            }

            @Override
            public void passOn(Server leader, Runnable again) {
                if (!isGone(exchange)) {
                    RequestOptions options = options(exchange, leader).putHeader(HeaderNames.GROUP_HOPS, passed + "+");
                    options.getHeaders().remove(HeaderNames.FORWARDED_TWICE);
                    open(
                            exchange,
                            leader,
                            options,
                            HttpLeaderForwarder::sendBody,
                            again,
                            () -> repeat(exchange, shard, again));
                }
            }
        });
        return true;
    }

    private abstract class RepeatableRequest implements LeaderRouter.Request {
        private int repeats;

        /** Only a long poll gets another timeout for finding a leader, because it can have used it up at the former one. */
        void repeat(HttpServerExchange exchange, int shard, Runnable again) {
            if (exchange.dispatcher.routing.waits(exchange) && repeats++ < TIMEOUT_RESTARTS_MAX) {
                route.find(shard, this);
            } else {
                again.run();
            }
        }
    }

    /** Gets a ticket and a connection, and sends the request. */
    private void open(
            HttpServerExchange exchange,
            Server leader,
            RequestOptions options,
            BiFunction<HttpServerExchange, HttpClientRequest, Future<HttpClientResponse>> bodySender,
            Runnable again,
            Runnable repeat) {
        Consumer<Ticket> use = ticket -> {
            EndToEndHeaders.putTicket(options, ticket);
            if (exchange.opensSocket) {
                tunnel(exchange, leader, ticket, options, again);
            } else {
                LeaderRouter.open(
                        request(options),
                        request -> send(
                                exchange, request, leader, ticket, () -> bodySender.apply(exchange, request), repeat),
                        HttpClientRequest::reset,
                        again);
            }
        };
        route.ticket(leader, use, again);
    }

    private static Future<HttpClientResponse> sendBody(HttpServerExchange exchange, HttpClientRequest to) {
        if (exchange.route().body() == CommandRoute.Body.STREAM) {
            return pipe(exchange, to);
        }
        to.headers().remove(HeaderNames.CONTENT_LENGTH);
        return exchange.body().length == 0 ? to.send() : to.send(Buffer.buffer(exchange.body()));
    }

    /** A request's time so far on this node and on others, which counts towards its client's timeout. */
    static long waitedMillis(HttpServerExchange exchange) {
        String waited = exchange.connection.isFromMember() ? exchange.header(HeaderNames.WAITED_MILLIS) : null;
        long here = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - exchange.startNanos());
        return waited == null ? here : here + Long.parseLong(waited);
    }

    private void tunnel(
            HttpServerExchange exchange, Server leader, Ticket ticket, RequestOptions options, Runnable again) {
        route.connect(
                leader,
                leader.ports().http(),
                tls.connection(),
                socket -> connect(exchange, leader, ticket, options, socket),
                again);
    }

    private static void leave(HttpServerExchange exchange) {
        exchange.connection.setForwarded(true);
        if (exchange.dispatcher.routing.waits(exchange)) {
            // A message must not go to a client that may be gone.
            exchange.connection.awaitsOthers();
        }
    }

    /** This server executes the request after all, so it must end it if the client's permissions change. */
    private static void stay(HttpServerExchange exchange, Consumer<HttpServerExchange> here) {
        exchange.connection.setForwarded(false);
        here.accept(exchange);
    }

    private boolean isGone(HttpServerExchange exchange) {
        boolean gone = exchange.request().response().closed();
        if (gone) {
            replies.abandon(exchange);
        }
        return gone;
    }

    /** Members can take each other for the leader for a moment. */
    private static boolean wasForwardedTwice(HttpServerExchange exchange) {
        return exchange.connection.isFromMember() && exchange.header(HeaderNames.FORWARDED_TWICE) != null;
    }

    /** With HTTP/2, a request that has ended cannot be resumed. */
    static void resume(HttpServerExchange exchange) {
        if (!exchange.request().isEnded()) {
            exchange.request().resume();
        }
    }

    static void pause(HttpServerExchange exchange) {
        if (!exchange.request().isEnded()) {
            exchange.request().pause();
        }
    }

    private void refuse(HttpServerExchange exchange, ErrorCode code) {
        resume(exchange);
        exchange.fail(code, code.message());
        replies.send(exchange);
    }

    private RequestOptions options(HttpServerExchange exchange, Server leader) {
        return EndToEndHeaders.toLeader(exchange, leader, tls.connection(), replies.recorder)
                .putHeader(HeaderNames.WAITED_MILLIS, Long.toString(waitedMillis(exchange)));
    }

    /** The body of another request would be dropped. */
    static boolean hasBody(HttpServerRequest request) {
        return !request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD);
    }

    static String scheme(HttpServerExchange exchange) {
        TrustedProxies.Sender sender = exchange.connection.sender();
        if (sender != null && sender.scheme() != null) {
            return sender.scheme();
        }
        return exchange.connection.secure ? "https" : "http";
    }

    /** @param repeat sends the request to the next leader */
    private void send(
            HttpServerExchange exchange,
            HttpClientRequest request,
            Server leader,
            Ticket ticket,
            Supplier<Future<HttpClientResponse>> sending,
            Runnable repeat) {
        HttpServerRequest from = exchange.request();
        HttpServerResponse to = from.response();

        if (to.closed()) {
            var _ = request.reset();
            replies.abandon(exchange);
            return;
        }
        Runnable end = () -> {
            ticket.revoke();
            var _ = request.reset();
        };
        route.add(end, leader, ticket, AFTER_TRANSFER_MILLIS_MAX);
        request.earlyHintsHandler(_ -> HttpMemberRouting.awaitsOthers(exchange));
        to.closeHandler(closed -> {
            // With HTTP/2, the stream of a request closes after each reply.
            if (!to.ended() && route.remove(end)) {
                end.run();
                replies.abandon(exchange);
            }
        });
        sending.get()
                .compose(response -> answer(exchange, response))
                .onComplete(
                        done -> {
                            route.remove(end);
                            if (!from.isEnded()) {
                                // The leader has refused a part of the body, and would wait for the rest.
                                var _ = request.reset();
                            }
                            replies.forwarded(exchange);
                        },
                        lost -> {
                            boolean wasOpen = route.remove(end);
                            LOG.debug("the leader has not answered", lost);
                            // If a write to the client has failed, the rest of the answer would be read and dropped.
                            end.run();
                            if (!to.closed()) {
                                unanswered(exchange, lost, repeat);
                            } else if (wasOpen) {
                                replies.abandon(exchange);
                            }
                        });
    }

    private void unanswered(HttpServerExchange exchange, Throwable lost, Runnable repeat) {
        if (exchange.request().response().headWritten()) {
            // The client sees an incomplete answer.
            exchange.connection.abort(exchange.request().version());
            replies.abandon(exchange);
            return;
        }
        // Those of an answer whose body has not arrived.
        exchange.request().response().headers().clear();
        exchange.status(200);
        if (exchange.dispatcher.routing.prepareRepeat(exchange)) {
            repeat.run();
        } else {
            refuse(exchange, lost instanceof SynapException own ? own.code() : ErrorCode.LEADER_LOST);
        }
    }

    /** Sends the body while it arrives. */
    private static Future<HttpClientResponse> pipe(HttpServerExchange exchange, HttpClientRequest to) {
        HttpServerRequest from = exchange.request();
        HttpConnectionCloser.sendContinue(exchange);
        if (!hasBody(from)) {
            resume(exchange);
            return to.send();
        }
        to.setChunked(!to.headers().contains(HeaderNames.CONTENT_LENGTH));
        // After a last chunk the leader would take a part of the body for the whole.
        var _ = from.pipe().endOnFailure(false).to(to);
        Promise<HttpClientResponse> answer = Promise.promise();
        to.response().onComplete(answer::tryComplete, answer::tryFail);
        from.exceptionHandler(broken -> {
            answer.tryFail(new SynapException(ErrorCode.MALFORMED));
            var _ = to.reset();
        });
        return answer.future();
    }

    /** Completes when the client has the answer. */
    private static Future<Void> answer(HttpServerExchange exchange, HttpClientResponse from) {
        HttpServerResponse to = exchange.request().response();
        if (to.closed()) {
            return Future.failedFuture("the client has disconnected");
        }
        if (HttpMemberSessions.isRefusal(from)) {
            return Future.failedFuture(new SynapException(ErrorCode.NO_LEADER));
        }
        exchange.loginAudit = null;
        exchange.status(from.statusCode());
        if (exchange.request() instanceof GrpcCall call) {
            return call.reply(from);
        }
        to.setStatusCode(from.statusCode());
        EndToEndHeaders.copy(from.headers(), to.headers()::add);
        boolean isWhole = exchange.request().isEnded();
        if (!isWhole) {
            // The leader has refused a part of the body. The rest is read and dropped, so that the client can read the
            // answer.
            if (exchange.request().version() != HttpVersion.HTTP_2) {
                to.putHeader(HeaderNames.CONNECTION, HeaderNames.CLOSE);
            }
            exchange.request().handler(dropped -> {}).endHandler(ended -> exchange.closeConnection());
            exchange.request().resume();
        }
        boolean hasBody = from.statusCode() != 204 && from.statusCode() != 304;
        boolean knowsChunks = exchange.request().version() != HttpVersion.HTTP_1_0;
        if (hasBody && knowsChunks && !to.headers().contains(HeaderNames.CONTENT_LENGTH)) {
            to.setChunked(true);
        }
        if (exchange.waits()) {
            exchange.connection.watch(exchange.request());
        }
        // An answer that breaks off must not end as if it were complete.
        return from.pipe().endOnFailure(false).to(to);
    }

    /**
     * Forwards a whole connection, whose request opens a WebSocket. If the leader refuses it, it closes the connection
     * after its answer.
     */
    private void connect(
            HttpServerExchange exchange, Server leader, Ticket ticket, RequestOptions options, NetSocket socket) {
        if (exchange.request().response().closed()) {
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
        ProtocolUpgrade upgrade = exchange.upgrade();
        TunnelClientListEntry listed = new TunnelClientListEntry(tunnel, upgrade);
        Runnable end = () -> {
            ticket.revoke();
            tunnel.close();
        };
        route.add(end, leader, ticket);
        tunnel.onEnd(() -> {
            route.remove(end);
            upgrade.closed(listed);
        });
        ChannelHandlerContext context = ProtocolUpgrade.prepare(exchange, tunnel);
        upgrade.complete(exchange, tunnel, new byte[0], listed);
        tunnel.begin(context, false);
    }
}
