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
    private static final int STREAMS_MAX = 100;
    /** The flow control window of one request body. It limits the throughput of distant clients. */
    private static final int WINDOW_BYTES = 512 * 1024;

    private final HttpApiServer.Setup setup;
    private final int port;
    private final AtomicInteger actualPort;
    private @Nullable Future<?> stopped;
    private List<SubscriptionTransport> live = List.of();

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
                services.node(), services.control(), services.limits(), setup.calls(), timers, loop);
        HttpRouteBinder declared = services.routes(commands, setup.calls());
        HttpConnectionTracker connections = new HttpConnectionTracker(
                services.clients(),
                services.control().authenticator(),
                loop,
                limits,
                setup.proxies(),
                setup.metrics(),
                new Http1ResponseEncoder.Shared(timers));
        LeaderRouter route = new LeaderRouter(services.node(), vertx, context);
        ShardGroupConnector groups = new ShardGroupConnector(vertx, route, setup.peers(), limits.connectionsMax());
        SubscriptionTransport.Loop own =
                new SubscriptionTransport.Loop(vertx, timers, loop, services.node(), commands, groups);
        live = setup.live().stream().map(factory -> factory.on(own)).toList();
        List<HttpRoute> routes = declared.all();
        List<HttpRoute> upgrades = new ArrayList<>();
        for (SubscriptionTransport each : live) {
            routes = each.joinedWith(routes, declared.subscriptions());
            upgrades.addAll(each.upgrades(declared.subscriptions()));
        }
        HttpResponseWriter replies =
                new HttpResponseWriter(context, limits.gzipBytesMin(), setup.metrics(), services.newAccessRecordSink());
        HttpRequestDispatcher dispatcher =
                new HttpRequestDispatcher(setup, own, routes, upgrades, connections, replies);
        vertx.setPeriodic(SWEEP_MILLIS, timer -> {
            long now = System.nanoTime();
            connections.sweep(now);
            dispatcher.sweep(now);
            sweepSubscriptions(now);
            services.sweepPresence();
        });
        HttpServerOptions options = options(setup);
        setup.tls().secure(options);
        if (options.isSsl()) {
            offerHttp2(options, limits);
        }
        HttpServer server = vertx.createHttpServer(options)
                .connectionHandler(connections::opened)
                .requestHandler(requestHandler(dispatcher, connections))
                .invalidRequestHandler(dispatcher::handleInvalid);
        return listen(server, port)
                .onSuccess(bound -> actualPort.set(bound.actualPort()))
                .compose(
                        _ -> setup.grpcPort() == 0 ? Future.succeededFuture() : listenForGrpc(dispatcher, connections));
    }

    private Future<HttpServer> listen(HttpServer server, int number) {
        return server.listen(number, setup.host())
                .onSuccess(_ -> setup.tls()
                        .keepCurrent((changed, force) -> server.updateSSLOptions(changed.setUseAlpn(true), force)));
    }

    /** It has its own port, because cleartext HTTP/2 would change how the HTTP port accepts and limits connections. */
    private Future<HttpServer> listenForGrpc(HttpRequestDispatcher dispatcher, HttpConnectionTracker connections) {
        HttpServerOptions options = options(setup).setHttp2ClearTextEnabled(true);
        setup.tls().secure(options);
        offerHttp2(options, setup.limits());
        HttpServer server = vertx.createHttpServer(options)
                .connectionHandler(connections::opened)
                .requestHandler(new OtlpGrpcService(vertx, dispatcher::handle));
        return listen(server, setup.grpcPort())
                .recover(failed -> Future.failedFuture(new HttpApiServer.GrpcPortException(setup, failed)));
    }

    private Handler<HttpServerRequest> requestHandler(
            HttpRequestDispatcher dispatcher, HttpConnectionTracker connections) {
        DataNode node = setup.services().node();
        LeaderTracker leadership = node.leadership();
        if (leadership == null) {
            return dispatcher::handle;
        }
        followLeadership(node, dispatcher.commands());
        MemberLinkHandshake links = new MemberLinkHandshake(node, context, setup.peers(), connections);
        HttpMemberSessions sessions = new HttpMemberSessions(leadership, context, setup.peers(), connections);
        return request -> {
            if (!links.accept(request) && !sessions.intercept(request)) {
                dispatcher.handle(request);
            }
        };
    }

    private void followLeadership(DataNode node, CommandExecutor commands) {
        node.onServingChange(0, () -> {
            if (node.role() == ReplicationRole.LOADING && LeaderForwardingPolicy.servesOwnClients(node)) {
                context.runOnContext(_ -> {
                    live.forEach(SubscriptionTransport::leadershipEnded);
                    commands.runner().leadershipEnded();
                });
            }
        });
    }

    private void sweepSubscriptions(long now) {
        live.forEach(each -> each.sweep(now));
        LeaderTracker leadership = setup.services().node().leadership();
        if (leadership != null && leadership.links().isReloading()) {
            // Ratis takes seconds to close, and the clients can use another member meanwhile.
            var _ = stop();
        } else if (leadership != null && leadership.links().isCutOff()) {
            live.forEach(SubscriptionTransport::cutOff);
        }
    }

    /** Tells the clients of subscriptions that the server stops. Other connections close with the verticle. */
    @Override
    public Future<?> stop() {
        if (stopped == null) {
            stopped = Future.join(live.stream().map(SubscriptionTransport::stop).toList());
        }
        return stopped;
    }

    /** A client chooses the protocol during the TLS handshake. WebSockets are opened with HTTP/1.1. */
    private static void offerHttp2(HttpServerOptions options, HttpLimits limits) {
        options.setUseAlpn(true);
        // Vert.x answers 501 to every other version, also without ALPN. By default nginx speaks HTTP/1.0 to a server
        // behind it.
        options.setAlpnVersions(List.of(HttpVersion.HTTP_2, HttpVersion.HTTP_1_1, HttpVersion.HTTP_1_0));
        options.setInitialSettings(new Http2Settings()
                .setMaxConcurrentStreams(STREAMS_MAX)
                .setInitialWindowSize(WINDOW_BYTES)
                // Twice the limits, so that InvalidRequestClassifier can refuse a request before Netty does.
                .setMaxHeaderListSize(2L * (limits.headerBytesMax() + limits.uriBytesMax())));
        options.setHttp2ConnectionWindowSize(2 * WINDOW_BYTES);
        // From the server's last byte of the handshake to the client's first frame; HttpConnectionTracker limits the
        // time after it.
        options.setWriteIdleTimeout((int) limits.headerTimeoutMillis());
    }

    /** Features that the server does not use are off, because each request would pay for them. */
    private static HttpServerOptions options(HttpApiServer.Setup setup) {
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
        TcpKeepAlive.detect(options, setup.stallMillis());
        // WebSockets have handlers of their own; those of Vert.x would cost memory for each connection.
        options.setPerMessageWebSocketCompressionSupported(false);
        options.setPerFrameWebSocketCompressionSupported(false);
        options.setIdleTimeout(0);
        options.setIdleTimeoutUnit(TimeUnit.MILLISECONDS);
        return options;
    }
}
