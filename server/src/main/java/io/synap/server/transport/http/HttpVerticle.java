package io.synap.server.transport.http;

import io.netty.channel.EventLoop;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.socket.Http1ResponseEncoder;
import io.synap.server.core.socket.TcpKeepAlive;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.transport.http.grpc.OtlpGrpcService;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.tracing.TracingPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The verticle of the HTTP server on one event loop. Confined to it. */
final class HttpVerticle extends VerticleBase {
    private static final long SWEEP_MILLIS = 250;

    /** Requests that a client can send at the same time on one connection with HTTP/2. */
    private static final int HTTP2_STREAMS_MAX = 100;

    /** The flow control window of one request body. It limits the throughput of distant clients. */
    private static final int HTTP2_WINDOW_BYTES = 512 * 1024;

    private final HttpApiServer.Setup setup;
    private final int port;
    private final AtomicInteger actualPort;

    /** The result of the first {@link #stop} call; null before it. */
    private @Nullable Future<?> stopFuture;

    /** The endpoints that add their own routes, such as SSE, WebSocket and MCP. */
    private List<SubscriptionTransport> transports = List.of();

    HttpVerticle(HttpApiServer.Setup setup, int port, AtomicInteger actualPort) {
        this.setup = setup;
        this.port = port;
        this.actualPort = actualPort;
    }

    @Override
    public Future<?> start() {
        HttpLimits limits = setup.limits();
        EventLoopExecutor loop = new EventLoopExecutor(context);
        EventLoop timers = VertxInternals.eventLoop(context);
        HttpCommandProvider services = setup.services();
        CommandExecutor commands = new CommandExecutor(
                services.node(), services.control(), services.limits(), setup.commandMetrics(), timers, loop);
        commands.access().allowInlineLogWrites();
        HttpRouteBinder routeBinder = services.routes(commands, setup.commandMetrics());
        HttpConnectionTracker connections = new HttpConnectionTracker(
                services.connectionRegistry(),
                services.control().authenticator(),
                loop,
                limits,
                setup.proxies(),
                setup.metrics(),
                new Http1ResponseEncoder.Shared(timers));
        LeaderRouter leaderRouter = new LeaderRouter(services.node(), vertx, context);
        ShardGroupConnector groupConnector =
                new ShardGroupConnector(vertx, leaderRouter, setup.peers(), limits.connectionsMax());
        SubscriptionTransport.Loop transportLoop =
                new SubscriptionTransport.Loop(vertx, timers, loop, services.node(), commands, groupConnector);
        transports = setup.subscriptionTransports().stream()
                .map(factory -> factory.create(transportLoop))
                .toList();
        List<HttpRoute> routes = routeBinder.all();
        List<HttpRoute> upgrades = new ArrayList<>();
        for (SubscriptionTransport transport : transports) {
            routes = transport.mergeRoutes(routes, routeBinder.subscriptions());
            upgrades.addAll(transport.upgrades(routeBinder.subscriptions()));
        }
        HttpResponseWriter responseWriter = new HttpResponseWriter(context, setup, services.newAccessRecordSink());
        HttpRequestDispatcher dispatcher =
                new HttpRequestDispatcher(setup, transportLoop, routes, upgrades, connections, responseWriter);
        vertx.setPeriodic(SWEEP_MILLIS, timer -> {
            long now = System.nanoTime();
            if (services.node().failure() != null) {
                // A failed log commits nothing more, so replies and events that await a commit would wait for ever.
                connections.closeAll();
            }
            connections.sweep(now);
            dispatcher.sweep(now);
            sweepAndDisconnectStaleSubscribers(now);
            services.sweepPresence();
        });
        HttpServerOptions options = createServerOptions(setup);
        setup.tls().secure(options);
        if (options.isSsl()) {
            offerHttp2(options, limits);
        }
        HttpServer server = vertx.createHttpServer(options)
                .connectionHandler(connections::opened)
                .requestHandler(createRequestHandler(dispatcher, connections))
                .invalidRequestHandler(dispatcher::handleInvalid);
        return listen(server, port)
                .onSuccess(bound -> actualPort.set(bound.actualPort()))
                .compose(
                        _ -> setup.grpcPort() == 0 ? Future.succeededFuture() : listenForGrpc(dispatcher, connections));
    }

    private Future<HttpServer> listen(HttpServer server, int listenPort) {
        return server.listen(listenPort, setup.host())
                .onSuccess(_ -> setup.tls()
                        .registerForReload(
                                (changed, force) -> server.updateSSLOptions(changed.setUseAlpn(true), force)));
    }

    /**
     * Opens the OTLP/gRPC port. It is separate, because cleartext HTTP/2 would change how the HTTP port accepts and
     * limits connections.
     */
    private Future<HttpServer> listenForGrpc(HttpRequestDispatcher dispatcher, HttpConnectionTracker connections) {
        HttpServerOptions options = createServerOptions(setup).setHttp2ClearTextEnabled(true);
        setup.tls().secure(options);
        offerHttp2(options, setup.limits());
        HttpServer server = vertx.createHttpServer(options)
                .connectionHandler(connections::opened)
                .requestHandler(new OtlpGrpcService(vertx, dispatcher::handle));
        return listen(server, setup.grpcPort())
                .recover(failed -> Future.failedFuture(new HttpApiServer.GrpcPortException(setup, failed)));
    }

    /**
     * Returns the request handler. In a cluster, it intercepts the internal handshakes and heartbeats of other members
     * before dispatching.
     */
    private Handler<HttpServerRequest> createRequestHandler(
            HttpRequestDispatcher dispatcher, HttpConnectionTracker connections) {
        DataNode node = setup.services().node();
        LeaderTracker leadership = node.leaderTracker();
        if (leadership == null) {
            return dispatcher::handle;
        }
        notifyOnStepDown(node, dispatcher.commands());
        MemberLinkHandshake links = new MemberLinkHandshake(node, context, setup.peers(), connections);
        HttpMemberSessions sessions =
                new HttpMemberSessions(leadership, node.groups(), context, setup.peers(), connections);
        return request -> {
            if (!links.accept(request) && !sessions.intercept(request)) {
                dispatcher.handle(request);
            }
        };
    }

    /**
     * Notifies the transports and the waiting requests when this node steps down as leader but keeps its client
     * connections.
     */
    private void notifyOnStepDown(DataNode node, CommandExecutor commands) {
        // A role change affects every shard, so watching shard 0 suffices. A leader that steps down has the role
        // LOADING.
        node.onRoleOrPlacementChange(0, () -> {
            if (node.role() == ReplicationRole.LOADING && LeaderForwardingPolicy.servesOwnClients(node)) {
                context.runOnContext(_ -> {
                    transports.forEach(SubscriptionTransport::leadershipEnded);
                    commands.replyScheduler().retryPollsAfterStepDown();
                });
            }
        });
    }

    private void sweepAndDisconnectStaleSubscribers(long now) {
        transports.forEach(transport -> transport.sweep(now));
        LeaderTracker leadership = setup.services().node().leaderTracker();
        if (leadership != null && leadership.links().isReloading()) {
            // This member is restarting to reload its data, and the Raft library (Ratis) takes seconds to close.
            // Subscribers are disconnected first, so that they can use another member meanwhile.
            var _ = stop();
        } else if (leadership != null && leadership.links().isCutOff()) {
            // This member has lost the leader or lags far behind it, so its subscribers would get stale data.
            transports.forEach(SubscriptionTransport::cutOff);
        }
    }

    /** Notifies subscribers that the server is stopping. Other connections close with the verticle. */
    @Override
    public Future<?> stop() {
        if (stopFuture == null) {
            stopFuture = Future.join(
                    transports.stream().map(SubscriptionTransport::stop).toList());
        }
        return stopFuture;
    }

    /** Offers HTTP/2 through ALPN. WebSockets are opened with HTTP/1.1. */
    private static void offerHttp2(HttpServerOptions options, HttpLimits limits) {
        options.setUseAlpn(true);
        // Vert.x responds with 501 to unlisted versions, even without ALPN. By default, nginx uses HTTP/1.0 for
        // upstream servers.
        options.setAlpnVersions(List.of(HttpVersion.HTTP_2, HttpVersion.HTTP_1_1, HttpVersion.HTTP_1_0));
        options.setInitialSettings(new Http2Settings()
                .setMaxConcurrentStreams(HTTP2_STREAMS_MAX)
                .setInitialWindowSize(HTTP2_WINDOW_BYTES)
                // Twice the limits, so that InvalidRequestClassifier can refuse a request before Netty does.
                .setMaxHeaderListSize(2L * (limits.headerBytesMax() + limits.uriBytesMax())));
        options.setHttp2ConnectionWindowSize(2 * HTTP2_WINDOW_BYTES);
        // Limits the time from the end of the handshake to the client's first frame. HttpConnectionTracker enforces the
        // later timeouts.
        options.setWriteIdleTimeout((int) limits.headerTimeoutMillis());
    }

    /** Features that the server does not use are off, because each request would pay for them. */
    private static HttpServerOptions createServerOptions(HttpApiServer.Setup setup) {
        HttpLimits limits = setup.limits();
        HttpServerOptions options = new HttpServerOptions();
        options.setMaxHeaderSize(limits.headerBytesMax());
        options.setMaxInitialLineLength(limits.uriBytesMax());
        options.setCompressionSupported(false);
        options.setDecompressionSupported(false);
        options.setHttp2ClearTextEnabled(false);
        options.setHandle100ContinueAutomatically(false);
        options.setTracingPolicy(TracingPolicy.IGNORE);
        options.setStrictThreadMode(true);
        options.setTcpNoDelay(true);
        options.setSslHandshakeTimeout(limits.headerTimeoutMillis()).setSslHandshakeTimeoutUnit(TimeUnit.MILLISECONDS);
        TcpKeepAlive.configure(options, setup.stallMillis());
        // WebSockets have handlers of their own; those of Vert.x would cost memory for each connection.
        options.setPerMessageWebSocketCompressionSupported(false);
        options.setPerFrameWebSocketCompressionSupported(false);
        options.setIdleTimeout(0);
        options.setIdleTimeoutUnit(TimeUnit.MILLISECONDS);
        return options;
    }
}
