package io.synap.server.transport.http;

import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.ReplyScheduler;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonHeapEstimate;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.transport.http.grpc.GrpcPortHint;
import io.synap.server.transport.http.header.ContentTypes;
import io.synap.server.transport.http.header.CorsOriginGuard;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Takes each HTTP request from routing to its response. Each event loop has one dispatcher, which is confined to it.
 *
 * <p>A request passes these steps:
 *
 * <ol>
 *   <li>A pipelined request waits while the client does not read earlier responses.
 *   <li>{@link HttpAuthenticator} identifies the client.
 *   <li>The connection limit and the origin are checked, and {@link HttpRouter} finds the route.
 *   <li>A follower forwards a request that needs the leader, or serves it after a read fence. It reads the body first if
 *       it may have to send the request again.
 *   <li>The body is read, within the event loop's memory budget.
 *   <li>The permissions are checked and the handler runs, see {@link ReplyScheduler}.
 *   <li>The response waits until the log position that it depends on is durable.
 * </ol>
 *
 * <p>The loop never blocks: password checks, parsing of large bodies and compression run on other threads. All requests
 * share one output buffer, so a response that waits must copy its content out first. Every exception becomes an error
 * response.
 */
final class HttpRequestDispatcher {
    /** The JSON nesting depth of the arguments in a command envelope, where they are inside {@code payload}. */
    private static final int ENVELOPE_ARGUMENT_DEPTH = 2;

    /** The JSON nesting depth of the arguments in any other request body. */
    private static final int BODY_ARGUMENT_DEPTH = 1;

    /** Larger JSON bodies are parsed by a worker thread, because that takes milliseconds. */
    static final int PARSED_INLINE_BYTES_MAX = 256 * 1024;
    /** The cache TTL of a CORS preflight response. */
    private static final String PREFLIGHT_MAX_AGE_SECONDS = "7200";

    private final Vertx vertx;
    private final CommandExecutor commands;
    private final HttpRouter routes;
    private final HttpRouter upgradeRoutes;
    private final CorsOriginGuard origins;
    private final HttpLimits limits;
    private final HttpConnectionTracker connections;
    private final RequestIdGenerator requestIds;
    private final RequestBodyReader.Budget bodyBudget;
    private final HttpResponseWriter responseWriter;
    private final DataNode node;
    private final HttpLeaderForwarder forwarder;
    private final JsonResultEncoder out = new JsonResultEncoder(32 * 1024);
    private final HttpAuthenticator authenticator;
    private final Executor executor;
    final HttpMemberRouting routing;

    HttpRequestDispatcher(
            HttpApiServer.Setup setup,
            SubscriptionTransport.Loop loop,
            List<HttpRoute> routes,
            List<HttpRoute> upgrades,
            HttpConnectionTracker connections,
            HttpResponseWriter responseWriter) {
        this.vertx = loop.vertx();
        this.commands = loop.commands();
        this.routes = new HttpRouter(vertx, routes, commands, setup.metrics());
        this.upgradeRoutes = new HttpRouter(vertx, upgrades, commands, setup.metrics());
        this.origins = setup.origins();
        this.limits = setup.limits();
        this.connections = connections;
        this.requestIds = setup.requestIds();
        this.bodyBudget = new RequestBodyReader.Budget(limits.pendingBodyBytesMax(), loop.timers(), loop.executor());
        this.responseWriter = responseWriter;
        this.node = loop.node();
        this.executor = loop.executor();
        this.routing = new HttpMemberRouting(node);
        this.forwarder = new HttpLeaderForwarder(
                vertx, loop.groups().router(), setup.peers(), limits.connectionsMax(), responseWriter);
        this.authenticator = new HttpAuthenticator(commands.accessControl().authenticator(), node, loop.executor());
    }

    void handle(HttpServerRequest request) {
        HttpConnectionState connection = connections.stateOf(request);
        if (connection.isClosing()) {
            return;
        }
        boolean mustWait = PipeliningBackpressure.mustWait(request, connection);
        HttpServerExchange exchange = createExchange(request, connection, out);
        if (mustWait) {
            PipeliningBackpressure.await(
                    exchange, () -> checkAndAuthenticate(exchange), () -> responseWriter.abandon(exchange));
        } else {
            checkAndAuthenticate(exchange);
        }
    }

    private void checkAndAuthenticate(HttpServerExchange exchange) {
        HttpServerRequest request = exchange.request();
        out.clear();
        HttpConnectionCloser.beforeRequest(exchange);
        if (exchange.connection.isFromMember() && isWebSocketUpgrade(exchange, request.method())) {
            // The other member tunnels the client's whole connection, so it must not carry further requests if the
            // upgrade is refused.
            closeWhenSent(exchange);
        }
        ErrorCode sizeError = InvalidRequestClassifier.checkSizeLimits(request, limits);
        if (sizeError != null) {
            exchange.fail(sizeError, sizeError.message());
            responseWriter.send(exchange);
            return;
        }
        authenticator.identify(exchange, () -> dispatch(exchange, null), error -> dispatch(exchange, error));
    }

    /**
     * Routes a request after authentication, and executes or forwards it.
     *
     * @param authFailure null if authentication succeeded. A follower forwards the request despite a failure, because
     *     the leader may already know the credentials
     */
    private void dispatch(HttpServerExchange exchange, @Nullable Throwable authFailure) {
        if (exchange.isClientDisconnected()) {
            // The client disconnected during authentication, so its body would never end.
            responseWriter.abandon(exchange);
            return;
        }
        // Clears the flag: a permission change from before this request must not end it.
        var _ = exchange.authState().pollPermissionsChanged();
        // Other requests may have used the shared buffer during a slow authentication.
        out.clear();
        try {
            if (authFailure != null && !node.isNonLeaderMember()) {
                // Sets the CORS origin, so that an allowed page can read the error.
                exchange.origin = exchange.header(HeaderNames.ORIGIN) == null
                        ? null
                        : checkOrigin(exchange, /* isPublic= */ false, /* isWrite= */ false);
                sendError(exchange, authFailure);
            } else if (!routeAndValidate(exchange, exchange.request().method())) {
                responseWriter.send(exchange);
            } else if (requiresLeader(exchange)) {
                if (authFailure == null && routing.readsBodyFirst(exchange)) {
                    readBody(exchange, () -> routeBufferedRequest(exchange));
                } else {
                    routeOnFollower(exchange, /* isAuthenticated= */ authFailure == null);
                }
            } else if (authFailure != null) {
                sendError(exchange, authFailure);
            } else {
                readBodyAndRunHandler(exchange);
            }
        } catch (RuntimeException error) {
            sendError(exchange, error);
        }
    }

    private void routeOnFollower(HttpServerExchange exchange, boolean isAuthenticated) {
        if (routing.servesLocally(exchange)) {
            executeAfterReadFence(exchange);
        } else if (!isAuthenticated) {
            forwardToAuthenticate(exchange);
        } else if (exchange.body.isBuffered()
                && commands.mustWait(exchange, exchange.route().spec())) {
            runHandler(exchange);
        } else {
            forwarder.forward(exchange, routing.shardOf(exchange), this::readBodyAndRunHandler);
        }
    }

    /** Routes a request whose body has arrived. This node may have been elected in the meantime. */
    private void routeBufferedRequest(HttpServerExchange exchange) {
        try {
            if (requiresLeader(exchange)) {
                routeOnFollower(exchange, /* isAuthenticated= */ true);
            } else {
                runHandler(exchange);
            }
        } catch (RuntimeException error) {
            sendError(exchange, error);
        }
    }

    /**
     * Waits for a read fence, that is, until this follower has applied all writes acknowledged before the request. Then
     * authenticates again, because those writes can add or revoke credentials. Requests with wrong credentials go to
     * the leader, which counts failed attempts.
     */
    private void executeAfterReadFence(HttpServerExchange exchange) {
        HttpLeaderForwarder.pauseReading(exchange);
        // The flag keeps a permission change from closing the connection during the wait.
        exchange.connection.setForwarded(true);
        var _ = exchange.getOrStartReadFence(
                        Objects.requireNonNull(node.leaderTracker()).links())
                .whenCompleteAsync(
                        (_, failure) -> {
                            if (exchange.isClientDisconnected()) {
                                responseWriter.abandon(exchange);
                                return;
                            }
                            exchange.connection.setForwarded(false);
                            var _ = exchange.authState().pollPermissionsChanged();
                            HttpLeaderForwarder.resumeReading(exchange);
                            if (failure != null) {
                                sendError(exchange, failure);
                            } else {
                                authenticator.identify(
                                        exchange,
                                        () -> readBodyAndRunHandler(exchange),
                                        _ -> forwardToAuthenticate(exchange));
                            }
                        },
                        executor);
    }

    /** Leaves credentials that this follower has refused to its leader, whose accounts can be more recent. */
    private void forwardToAuthenticate(HttpServerExchange exchange) {
        forwarder.forward(exchange, ShardGroupTopology.LEADER, this::reauthenticateAndExecute);
    }

    /** Authenticates again after this node has become the leader, and therefore has all accounts. */
    private void reauthenticateAndExecute(HttpServerExchange exchange) {
        authenticator.identify(exchange, () -> readBodyAndRunHandler(exchange), error -> sendError(exchange, error));
    }

    private void sendError(HttpServerExchange exchange, Throwable reason) {
        ReplyScheduler.fail(exchange, reason);
        responseWriter.send(exchange);
    }

    private boolean requiresLeader(HttpServerExchange exchange) {
        return LeaderForwardingPolicy.mustForward(
                node, Objects.requireNonNull(exchange.entry).command(), exchange);
    }

    /** Executes a request on this node. */
    private void readBodyAndRunHandler(HttpServerExchange exchange) {
        try {
            if (!exchange.hasUnreadBody()) {
                runHandler(exchange);
            } else if (exchange.route().body() == CommandRoute.Body.STREAM) {
                exchange.body.setStream(new RequestBodyStream(exchange, limits.bodyTimeoutMillis()));
                runHandler(exchange);
            } else {
                readBody(exchange, () -> runHandler(exchange));
            }
        } catch (RuntimeException error) {
            sendError(exchange, error);
        }
    }

    /** Refuses a request whose request line or headers are too long or invalid. */
    void handleInvalid(HttpServerRequest request) {
        // Uses its own buffer, because this can be called from within the handler of the previous pipelined request.
        HttpServerExchange exchange = createExchange(request, connections.stateOf(request), new JsonResultEncoder(256));
        ErrorCode code = InvalidRequestClassifier.codeOf(request);
        exchange.fail(code, code.message());
        exchange.addResponseHeader(HeaderNames.CONNECTION, HeaderNames.CLOSE);
        responseWriter.send(exchange);
        exchange.closeConnection();
    }

    private HttpServerExchange createExchange(
            HttpServerRequest request, HttpConnectionState connection, JsonResultEncoder output) {
        HttpServerExchange exchange = new HttpServerExchange(this, request, connection, output);
        commands.startSpanIfTraced(exchange);
        connection.onRequest(exchange.startNanos());
        if (connection.encoder != null) {
            connection.encoder.beginRequest(exchange.isHead());
        }
        exchange.requestNumber = connection.requestCount();
        LeaderTracker leadership = node.leaderTracker();
        connection.setFromMember(
                leadership != null && leadership.isValidToken(request.getHeader(HeaderNames.MEMBER_TOKEN)));
        exchange.setRequestId(requestIds.accept(request.getHeader(HeaderNames.REQUEST_ID)));
        return exchange;
    }

    /**
     * Finds the route and validates the request. Returns false if the response is already set, so that no handler must
     * run.
     */
    private boolean routeAndValidate(HttpServerExchange exchange, HttpMethod method) {
        if (exchange.connection.exceedsConnectionLimit) {
            exchange.fail(ErrorCode.TOO_MANY_CONNECTIONS, ErrorCode.TOO_MANY_CONNECTIONS.message());
            closeWhenSent(exchange);
            return false;
        }
        String transfer = exchange.header(HeaderNames.TRANSFER_ENCODING);
        if (transfer != null && !transfer.equalsIgnoreCase("chunked")) {
            // The end of the body is unknown, so the bytes after it cannot be trusted.
            closeWhenSent(exchange);
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "Transfer-Encoding may be chunked only");
        }
        HttpRouter.Entry upgradeEntry =
                isWebSocketUpgrade(exchange, method) ? upgradeRoutes.find(HttpMethod.GET, exchange) : null;
        boolean isHead = method.equals(HttpMethod.HEAD);
        boolean isRead = isHead || method.equals(HttpMethod.GET);
        HttpRouter.Entry entry =
                upgradeEntry != null ? upgradeEntry : routes.find(isHead ? HttpMethod.GET : method, exchange);
        // A WebSocket is opened with GET but can write, so it counts as a write for the origin check.
        boolean isWrite = upgradeEntry != null
                || !isRead
                || (entry != null && entry.route().isMutating());
        exchange.origin = checkOrigin(exchange, entry != null && entry.route().isPublic(), isWrite);
        if (exchange.origin != null && handlePreflight(exchange, method)) {
            return false;
        }
        if (entry == null) {
            respondUnrouted(exchange, method);
            return false;
        }
        exchange.entry = entry;
        exchange.setCommand(entry.command(), entry.commandCounter());
        exchange.isWebSocketUpgrade = upgradeEntry != null;
        if (upgradeEntry != null) {
            // Record whether this WebSocket is an internal link from another node of the cluster.
            exchange.setForwardingHandshake(ShardGroupConnector.isLink(exchange));
            return true;
        }
        HttpRoute route = entry.route();
        // HEAD must have no side effects, so the handler of a GET route that changes data does not run.
        if (isHead && route.isMutating()) {
            exchange.setContentType(route.media().getFirst());
            return false;
        }
        if (exchange.request().query() != null) {
            exchange.query = route.validateQuery(exchange);
        }
        if (!isRead) {
            WriteRequestHeaders.check(exchange, route);
        }
        if (route.acceptsDurability()) {
            exchange.durability = WriteRequestHeaders.durability(exchange);
        }
        return true;
    }

    /**
     * Checks the origin, and returns it if it may read the response. Any page may navigate or submit a form to a public
     * route, but none may read the response.
     */
    private @Nullable String checkOrigin(HttpServerExchange exchange, boolean isPublic, boolean isWrite) {
        // The cluster member that forwarded the request has already checked the origin.
        if (exchange.connection.isFromMember()) {
            return isPublic ? null : exchange.header(HeaderNames.ORIGIN);
        }
        if (isPublic) {
            var _ = origins.checkHost(exchange.request(), exchange.connection.sender());
            return null;
        }
        return origins.checkHostAndOrigin(exchange.request(), exchange.connection.sender(), !isWrite);
    }

    /**
     * Sets the response to a CORS preflight, which grants an allowed origin everything it asks for. Returns false for
     * other requests.
     */
    private static boolean handlePreflight(HttpServerExchange exchange, HttpMethod method) {
        String requestedMethod = exchange.header(HeaderNames.REQUEST_METHOD);
        if (requestedMethod == null || !method.equals(HttpMethod.OPTIONS)) {
            return false;
        }
        exchange.setStatus(204)
                .addResponseHeader(HeaderNames.ALLOW_METHODS, requestedMethod)
                .addResponseHeader(HeaderNames.CORS_MAX_AGE, PREFLIGHT_MAX_AGE_SECONDS);
        String headers = exchange.header(HeaderNames.REQUEST_HEADERS);
        if (headers != null) {
            exchange.addResponseHeader(HeaderNames.ALLOW_HEADERS, headers);
        }
        return true;
    }

    private static boolean isWebSocketUpgrade(HttpServerExchange exchange, HttpMethod method) {
        String upgrade = exchange.header(HeaderNames.UPGRADE);
        return upgrade != null
                && method.equals(HttpMethod.GET)
                && upgrade.strip().equalsIgnoreCase("websocket");
    }

    private static void closeWhenSent(HttpServerExchange exchange) {
        exchange.connection.markClosing();
        exchange.request().response().endHandler(sent -> exchange.closeConnection());
    }

    private void respondUnrouted(HttpServerExchange exchange, HttpMethod method) {
        if (exchange.path().equals("*") && method.equals(HttpMethod.OPTIONS)) {
            exchange.setStatus(204);
            return;
        }
        Set<String> methods = routes.methodsAt(exchange.path());
        if (methods.isEmpty() && upgradeRoutes.find(HttpMethod.GET, exchange) != null) {
            exchange.fail(ErrorCode.UPGRADE_REQUIRED, ErrorCode.UPGRADE_REQUIRED.message());
            return;
        }
        // An OTLP/gRPC exporter has connected to the HTTP port, so point it to the gRPC port.
        if (exchange.path().startsWith("/opentelemetry.proto.")) {
            String hint = GrpcPortHint.report(exchange.connection.address());
            exchange.fail(ErrorCode.ROUTE_NOT_FOUND, hint);
            exchange.addResponseHeader("grpc-status", Integer.toString(GrpcStatus.UNIMPLEMENTED.code))
                    .addResponseHeader("grpc-message", hint);
            return;
        }
        if (methods.isEmpty()) {
            String path = TextTruncation.abridge(exchange.path(), 200);
            exchange.fail(ErrorCode.ROUTE_NOT_FOUND, "no route has the path '" + path + "'; see /openapi.json");
            return;
        }
        String allow = String.join(", ", methods);
        if (method.equals(HttpMethod.OPTIONS)) {
            exchange.setStatus(204);
        } else {
            exchange.fail(ErrorCode.METHOD_NOT_ALLOWED, "the path supports " + allow);
        }
        exchange.addResponseHeader(HeaderNames.ALLOW, allow);
    }

    private void readBody(HttpServerExchange exchange, Runnable next) {
        HttpRoute route = exchange.route();
        String type = exchange.header(HeaderNames.CONTENT_TYPE);
        if (type != null && !route.body().isOpaque()) {
            boolean json = ContentTypes.isJson(type);
            if (route.body() == CommandRoute.Body.JSON && !json && !ContentTypes.mayBeJson(type)) {
                throw new SynapException(ErrorCode.UNSUPPORTED_MEDIA_TYPE, "this route requires application/json");
            }
            if (json && ContentTypes.hasUnsupportedCharset(type)) {
                throw new SynapException(ErrorCode.UNSUPPORTED_MEDIA_TYPE, "JSON must be in UTF-8");
            }
        }
        exchange.connection.beginBody(exchange.startNanos(), () -> onBodyTimeout(exchange));
        RequestBodyReader reader = new RequestBodyReader(
                exchange,
                bodyBudget,
                limits.bodyBytesMax(),
                isReadAsJson(exchange)
                        ? new JsonHeapEstimate(
                                route.template().endsWith("/command") ? ENVELOPE_ARGUMENT_DEPTH : BODY_ARGUMENT_DEPTH)
                        : null,
                body -> onBodyRead(exchange, body, next),
                reason -> {
                    out.clear();
                    exchange.fail(reason.code(), String.valueOf(reason.getMessage()));
                    responseWriter.sendBeforeBodyEnds(exchange);
                });
        exchange.body.setReader(reader);
        reader.start();
    }

    /** Sends a timeout error, unless a response was already sent, and closes the connection. */
    private void onBodyTimeout(HttpServerExchange exchange) {
        if (!exchange.request().response().ended()) {
            out.clear();
            exchange.fail(ErrorCode.REQUEST_TIMEOUT, ErrorCode.REQUEST_TIMEOUT.message());
            responseWriter.sendBeforeBodyEnds(exchange);
        }
        exchange.closeConnection();
    }

    private static boolean isReadAsJson(HttpServerExchange exchange) {
        return exchange.route().body() == CommandRoute.Body.JSON
                || exchange.route().body() == CommandRoute.Body.NONE
                || (exchange.route().body() == CommandRoute.Body.RAW
                        && exchange.bodyIsJson()
                        && !exchange.query().flag("raw"));
    }

    private void onBodyRead(HttpServerExchange exchange, byte[] body, Runnable next) {
        exchange.connection.enterPhase(HttpConnectionState.Phase.BUSY, System.nanoTime());
        exchange.body.setContent(body);
        if (body.length <= PARSED_INLINE_BYTES_MAX || !isReadAsJson(exchange)) {
            next.run();
            return;
        }
        vertx.executeBlocking(() -> BoundedJsonParser.read(body), false)
                .onComplete(
                        parsed -> {
                            exchange.body.setJson(parsed);
                            next.run();
                        },
                        error -> {
                            out.clear();
                            sendError(exchange, error);
                        });
    }

    private void runHandler(HttpServerExchange exchange) {
        // It may lack the names in a body that was read since, and it must not outlive the body's memory reservation.
        exchange.parsedCommand = null;
        commands.replyScheduler().run(exchange);
    }

    CommandExecutor commands() {
        return commands;
    }

    /**
     * Sends the response once the write-ahead log is durable up to the given position, or immediately if the position
     * is 0.
     */
    void convertAndSendWhenDurable(HttpServerExchange exchange, long position) {
        // The handler's result may first need converting: by the route's own transformation, or to the canonical field
        // names of the REST API.
        ResultTransformingCall call = exchange.transformingCall;
        if (call != null) {
            call.finish(vertx, () -> sendWhenDurable(exchange, position));
        } else if (CanonicalResponses.needsTranslation(exchange)) {
            CanonicalResponses.translate(vertx, exchange, () -> sendWhenDurable(exchange, position));
        } else {
            sendWhenDurable(exchange, position);
        }
    }

    private void sendWhenDurable(HttpServerExchange exchange, long position) {
        if (position == 0) {
            sendImmediately(exchange);
            return;
        }
        Runnable releaseBudget = responseWriter.detachResponse(exchange);
        commands.commitBarrier().await(position, () -> {
            releaseBudget.run();
            sendImmediately(exchange);
        });
    }

    private void sendImmediately(HttpServerExchange exchange) {
        if (exchange.body.isArriving()) {
            responseWriter.sendBeforeBodyEnds(exchange);
        } else {
            responseWriter.send(exchange);
        }
    }

    /**
     * Forwards a request that its handler has not executed. Returns false if that is not possible.
     *
     * @param shard the shard that the handler needs, or {@link ShardGroupTopology#LEADER} if it names none
     */
    boolean forward(HttpServerExchange exchange, int shard) {
        if (!HttpLeaderForwarder.mayForward(exchange)) {
            return false;
        }
        int target = shard == ShardGroupTopology.LEADER ? routing.shardOf(exchange) : shard;
        forwarder.forward(exchange, target, this::readBodyAndRunHandler);
        return true;
    }

    /**
     * Creates the handle for a WebSocket upgrade. In a cluster, it keeps the client's scheme and credentials for
     * forwarding its commands.
     */
    ProtocolUpgrade createProtocolUpgrade(HttpServerExchange exchange) {
        ShardGroupConnector.ForwardedClient forwardedClient = node.leaderTracker() == null
                ? null
                : new ShardGroupConnector.ForwardedClient(
                        HttpLeaderForwarder.originalClientScheme(exchange), authenticator.authorization(exchange));
        return new ProtocolUpgrade(connections, exchange, forwardedClient);
    }

    HttpResponseWriter responseWriter() {
        return responseWriter;
    }

    HttpLimits limits() {
        return limits;
    }

    /** Fails the requests that have waited too long for the write-ahead log, and flushes the access records. */
    void sweep(long now) {
        commands.replyScheduler().failOverdue(now);
        if (responseWriter.recorder != null) {
            responseWriter.recorder.flush();
        }
    }
}
