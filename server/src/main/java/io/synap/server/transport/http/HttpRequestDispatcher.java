package io.synap.server.transport.http;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.ReplyScheduler;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles each request from its route to its reply. Confined to one event loop.
 *
 * <p>A request passes these steps: connection, origin and route are checked, the body is read, the handler runs (see
 * {@link ReplyScheduler}), and the reply waits until what it shows is on disk. Every exception becomes an error reply.
 */
final class HttpRequestDispatcher {
    /** Larger JSON bodies are parsed by a worker thread, because that takes milliseconds. */
    static final int PARSED_INLINE_BYTES_MAX = 256 * 1024;
    /** The cache TTL of a CORS preflight response. */
    private static final String PREFLIGHT_SECONDS = "7200";

    private final Vertx vertx;
    private final CommandExecutor commands;
    private final HttpRouter routes;
    private final HttpRouter sockets;
    private final CorsOriginGuard origins;
    private final HttpLimits limits;
    private final HttpConnectionTracker connections;
    private final RequestIdGenerator requestIds;
    private final RequestBodyReader.Budget bodies;
    private final HttpResponseWriter replies;
    private final DataNode node;
    private final HttpLeaderForwarder leader;
    private final JsonResultEncoder out = new JsonResultEncoder(32 * 1024);
    private final HttpAuthenticator login;
    private final Executor executor;
    final HttpMemberRouting routing;

    HttpRequestDispatcher(
            HttpApiServer.Setup setup,
            SubscriptionTransport.Loop loop,
            List<HttpRoute> routes,
            List<HttpRoute> upgrades,
            HttpConnectionTracker connections,
            HttpResponseWriter replies) {
        this.vertx = loop.vertx();
        this.commands = loop.commands();
        this.routes = new HttpRouter(vertx, routes, commands, setup.metrics());
        this.sockets = new HttpRouter(vertx, upgrades, commands, setup.metrics());
        this.origins = setup.origins();
        this.limits = setup.limits();
        this.connections = connections;
        this.requestIds = setup.requestIds();
        this.bodies = new RequestBodyReader.Budget(limits.pendingBodyBytesMax(), loop.timers(), loop.executor());
        this.replies = replies;
        this.node = loop.node();
        this.executor = loop.executor();
        this.routing = new HttpMemberRouting(node);
        this.leader =
                new HttpLeaderForwarder(vertx, loop.groups().route(), setup.peers(), limits.connectionsMax(), replies);
        this.login = new HttpAuthenticator(commands.control().authenticator(), node, loop.executor());
    }

    void handle(HttpServerRequest request) {
        HttpConnectionState connection = connections.of(request);
        if (connection.isClosing()) {
            return;
        }
        boolean mustWait = PipeliningBackpressure.mustWait(request, connection);
        HttpServerExchange exchange = open(request, connection, out);
        if (mustWait) {
            PipeliningBackpressure.await(exchange, () -> begin(exchange), () -> replies.abandon(exchange));
        } else {
            begin(exchange);
        }
    }

    private void begin(HttpServerExchange exchange) {
        HttpServerRequest request = exchange.request();
        out.clear();
        HttpConnectionCloser.follow(exchange);
        if (exchange.connection.isFromMember() && isUpgrade(exchange, request.method())) {
            // The other member has forwarded the whole connection, so it must not be used again after a refusal.
            closeWhenSent(exchange);
        }
        ErrorCode tooLong = InvalidRequestClassifier.tooLong(request, limits);
        if (tooLong != null) {
            exchange.fail(tooLong, tooLong.message());
            replies.send(exchange);
            return;
        }
        login.identify(exchange, () -> accept(exchange, null), wrong -> accept(exchange, wrong));
    }

    /** @param refusal why this node does not know the client; null if it does. The leader of a cluster can know it already */
    private void accept(HttpServerExchange exchange, @Nullable Throwable refusal) {
        if (exchange.isGone()) {
            // The client has left during its login. Its body would never end.
            replies.abandon(exchange);
            return;
        }
        // A change of permissions before this request is no reason to end it.
        var _ = exchange.who().hasChanged();
        // Other requests have used it during a slow login.
        out.clear();
        try {
            if (refusal != null && !node.isBehindLeader()) {
                // An allowed page can read why it is refused.
                exchange.origin = exchange.header(HeaderNames.ORIGIN) == null ? null : origin(exchange, false, false);
                refuse(exchange, refusal);
            } else if (!admit(exchange, exchange.request().method())) {
                replies.send(exchange);
            } else if (isForLeader(exchange)) {
                if (routing.servesHere(exchange)) {
                    executeAfterFence(exchange);
                } else if (refusal == null && routing.buffersBody(exchange) && !exchange.connection.isFromMember()) {
                    // It is routed again when its body has arrived.
                    execute(exchange);
                } else {
                    leader.forward(exchange, refusal == null ? this::execute : this::identifyAgain);
                }
            } else if (refusal != null) {
                refuse(exchange, refusal);
            } else {
                execute(exchange);
            }
        } catch (RuntimeException wrong) {
            refuse(exchange, wrong);
        }
    }

    /** The fence can bring or revoke the client's credentials. The leader refuses wrong ones, because it counts the attempts. */
    private void executeAfterFence(HttpServerExchange exchange) {
        HttpLeaderForwarder.pause(exchange);
        exchange.connection.setForwarded(true);
        var _ = exchange.fence(Objects.requireNonNull(node.leadership()).links())
                .whenCompleteAsync(
                        (_, failure) -> {
                            if (exchange.isGone()) {
                                replies.abandon(exchange);
                                return;
                            }
                            exchange.connection.setForwarded(false);
                            var _ = exchange.who().hasChanged();
                            HttpLeaderForwarder.resume(exchange);
                            if (failure != null) {
                                refuse(exchange, failure);
                            } else {
                                login.identify(
                                        exchange,
                                        () -> execute(exchange),
                                        _ -> leader.forward(exchange, this::identifyAgain));
                            }
                        },
                        executor);
    }

    /** This node leads by now, so that it knows all clients. */
    private void identifyAgain(HttpServerExchange exchange) {
        login.identify(exchange, () -> execute(exchange), wrong -> refuse(exchange, wrong));
    }

    private void refuse(HttpServerExchange exchange, Throwable reason) {
        ReplyScheduler.fail(exchange, reason);
        replies.send(exchange);
    }

    private boolean isForLeader(HttpServerExchange exchange) {
        return LeaderForwardingPolicy.isForLeader(
                node, Objects.requireNonNull(exchange.entry).command(), exchange);
    }

    /** Executes a request on this node. */
    private void execute(HttpServerExchange exchange) {
        try {
            if (exchange.route().body() == CommandRoute.Body.NONE) {
                run(exchange);
            } else if (exchange.route().body() == CommandRoute.Body.STREAM) {
                exchange.body.arrivesAs(new RequestBodyStream(exchange, limits.bodyTimeoutMillis()));
                run(exchange);
            } else {
                readBody(exchange, exchange.route());
            }
        } catch (RuntimeException wrong) {
            refuse(exchange, wrong);
        }
    }

    /** A request whose first line or headers are too long or invalid. */
    void handleInvalid(HttpServerRequest request) {
        // It can start within the handler of another request, which ends the response before it.
        HttpServerExchange exchange = open(request, connections.of(request), new JsonResultEncoder(256));
        ErrorCode code = InvalidRequestClassifier.codeOf(request);
        exchange.fail(code, code.message());
        exchange.replyHeader(HeaderNames.CONNECTION, HeaderNames.CLOSE);
        replies.send(exchange);
        exchange.closeConnection();
    }

    private HttpServerExchange open(
            HttpServerRequest request, HttpConnectionState connection, JsonResultEncoder output) {
        HttpServerExchange exchange = new HttpServerExchange(this, request, connection, output);
        commands.trace(exchange);
        connection.requested(exchange.startNanos());
        if (connection.encoder != null) {
            connection.encoder.requested(exchange.isHead());
        }
        exchange.number = connection.requests();
        LeaderTracker leadership = node.leadership();
        connection.fromMember(leadership != null && leadership.isValidToken(request.getHeader(HeaderNames.MEMBER)));
        exchange.requestId(requestIds.accept(request.getHeader(HeaderNames.REQUEST_ID)));
        return exchange;
    }

    /** Finds the route. Returns false if the request was answered without one. */
    private boolean admit(HttpServerExchange exchange, HttpMethod method) {
        if (exchange.connection.refused) {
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
        HttpRouter.Entry socket = isUpgrade(exchange, method) ? sockets.find(HttpMethod.GET, exchange) : null;
        boolean head = method.equals(HttpMethod.HEAD);
        boolean reading = head || method.equals(HttpMethod.GET);
        HttpRouter.Entry entry = socket != null ? socket : routes.find(head ? HttpMethod.GET : method, exchange);
        // A connection that is opened by GET and can write counts as a write, especially for pages of other origins.
        boolean changing =
                socket != null || !reading || (entry != null && entry.route().changes());
        exchange.origin = origin(exchange, entry != null && entry.route().isPublic(), changing);
        if (exchange.origin != null && isPreflight(exchange, method)) {
            return false;
        }
        if (entry == null) {
            answerUnrouted(exchange, method);
            return false;
        }
        exchange.entry = entry;
        exchange.counted(entry.command(), entry.commandCounter());
        exchange.opensSocket = socket != null;
        if (socket != null) {
            exchange.opensLink(ShardGroupConnector.isLink(exchange));
            return true;
        }
        HttpRoute route = entry.route();
        if (head && route.changes()) {
            exchange.contentType(route.media().getFirst());
            return false;
        }
        if (exchange.request().query() != null) {
            exchange.query = route.accept(exchange);
        }
        if (!reading) {
            WriteRequestHeaders.check(exchange, route);
            if (!route.isPublic()) {
                exchange.durability = WriteRequestHeaders.durability(exchange);
            }
        }
        return true;
    }

    /** Every page may lead to a public route, also with a form, but none may read the answer. */
    private @Nullable String origin(HttpServerExchange exchange, boolean isPublic, boolean changing) {
        if (exchange.connection.isFromMember()) {
            return isPublic ? null : exchange.header(HeaderNames.ORIGIN);
        }
        if (isPublic) {
            var _ = origins.checkHost(exchange.request(), exchange.connection.sender());
            return null;
        }
        return origins.check(exchange.request(), exchange.connection.sender(), !changing);
    }

    /** Whether a browser asks what a page may send. An allowed page may send anything; that is the answer. */
    private static boolean isPreflight(HttpServerExchange exchange, HttpMethod method) {
        String wanted = exchange.header(HeaderNames.REQUEST_METHOD);
        if (wanted == null || !method.equals(HttpMethod.OPTIONS)) {
            return false;
        }
        exchange.status(204)
                .replyHeader(HeaderNames.ALLOW_METHODS, wanted)
                .replyHeader(HeaderNames.MAX_AGE, PREFLIGHT_SECONDS);
        String headers = exchange.header(HeaderNames.REQUEST_HEADERS);
        if (headers != null) {
            exchange.replyHeader(HeaderNames.ALLOW_HEADERS, headers);
        }
        return true;
    }

    private static boolean isUpgrade(HttpServerExchange exchange, HttpMethod method) {
        String upgrade = exchange.header(HeaderNames.UPGRADE);
        return upgrade != null
                && method.equals(HttpMethod.GET)
                && upgrade.strip().equalsIgnoreCase("websocket");
    }

    private static void closeWhenSent(HttpServerExchange exchange) {
        exchange.connection.closing();
        exchange.request().response().endHandler(sent -> exchange.closeConnection());
    }

    private void answerUnrouted(HttpServerExchange exchange, HttpMethod method) {
        if (exchange.path().equals("*") && method.equals(HttpMethod.OPTIONS)) {
            exchange.status(204);
            return;
        }
        Set<String> methods = routes.methodsAt(exchange.path());
        if (methods.isEmpty() && sockets.find(HttpMethod.GET, exchange) != null) {
            exchange.fail(ErrorCode.UPGRADE_REQUIRED, ErrorCode.UPGRADE_REQUIRED.message());
            return;
        }
        if (exchange.path().startsWith("/opentelemetry.proto.")) {
            String hint = GrpcPortHint.report(exchange.connection.address());
            exchange.fail(ErrorCode.ROUTE_NOT_FOUND, hint);
            exchange.replyHeader("grpc-status", Integer.toString(GrpcStatus.UNIMPLEMENTED.code))
                    .replyHeader("grpc-message", hint);
            return;
        }
        if (methods.isEmpty()) {
            exchange.fail(ErrorCode.ROUTE_NOT_FOUND, "no route has this path; see /openapi.json");
            return;
        }
        String allow = String.join(", ", methods);
        if (method.equals(HttpMethod.OPTIONS)) {
            exchange.status(204);
        } else {
            exchange.fail(ErrorCode.METHOD_NOT_ALLOWED, "the path supports " + allow);
        }
        exchange.replyHeader(HeaderNames.ALLOW, allow);
    }

    private void readBody(HttpServerExchange exchange, HttpRoute route) {
        String type = exchange.header(HeaderNames.CONTENT_TYPE);
        if (type != null && !route.body().isOpaque()) {
            boolean json = ContentTypes.isJson(type);
            if (route.body() == CommandRoute.Body.JSON && !json && !ContentTypes.mayBeJson(type)) {
                throw new SynapException(ErrorCode.UNSUPPORTED_MEDIA_TYPE, "this route requires application/json");
            }
            if (json && ContentTypes.hasForeignCharset(type)) {
                throw new SynapException(ErrorCode.UNSUPPORTED_MEDIA_TYPE, "JSON must be in UTF-8");
            }
        }
        exchange.connection.receiving(exchange.startNanos(), () -> bodyOverdue(exchange));
        RequestBodyReader reader = new RequestBodyReader(
                exchange,
                bodies,
                limits.bodyBytesMax(),
                isReadAsJson(exchange) ? new JsonHeapEstimate(route.template().endsWith("/command") ? 2 : 1) : null,
                body -> bodyRead(exchange, body),
                reason -> {
                    out.clear();
                    exchange.fail(reason.code(), String.valueOf(reason.getMessage()));
                    replies.sendBeforeBodyEnds(exchange);
                });
        exchange.body.arrives(reader);
        reader.start();
    }

    /** Sends an error to a client whose body does not arrive, unless it has an answer already. */
    private void bodyOverdue(HttpServerExchange exchange) {
        if (!exchange.request().response().ended()) {
            out.clear();
            exchange.fail(ErrorCode.REQUEST_TIMEOUT, ErrorCode.REQUEST_TIMEOUT.message());
            replies.sendBeforeBodyEnds(exchange);
        }
        exchange.closeConnection();
    }

    private static boolean isReadAsJson(HttpServerExchange exchange) {
        return exchange.route().body() == CommandRoute.Body.JSON
                || (exchange.route().body() == CommandRoute.Body.RAW
                        && exchange.bodyIsJson()
                        && !exchange.query().flag("raw"));
    }

    private void bodyRead(HttpServerExchange exchange, byte[] body) {
        exchange.connection.enter(HttpConnectionState.Phase.BUSY, System.nanoTime());
        exchange.body.arrived(body);
        if (body.length <= PARSED_INLINE_BYTES_MAX || !isReadAsJson(exchange)) {
            run(exchange);
            return;
        }
        vertx.executeBlocking(() -> BoundedJsonParser.read(body), false)
                .onComplete(
                        parsed -> {
                            exchange.body.parsed(parsed);
                            run(exchange);
                        },
                        wrong -> {
                            out.clear();
                            refuse(exchange, wrong);
                        });
    }

    private void run(HttpServerExchange exchange) {
        commands.runner().run(exchange);
    }

    CommandExecutor commands() {
        return commands;
    }

    /** Sends a reply when that log position is synced; 0 for immediately. */
    void send(HttpServerExchange exchange, long position) {
        ResultTransformingCall call = exchange.rewritten;
        if (call != null) {
            call.finish(vertx, () -> sendSynced(exchange, position));
        } else if (CanonicalResponses.needsTranslation(exchange)) {
            CanonicalResponses.translate(vertx, exchange, () -> sendSynced(exchange, position));
        } else {
            sendSynced(exchange, position);
        }
    }

    private void sendSynced(HttpServerExchange exchange, long position) {
        if (position == 0) {
            reply(exchange);
            return;
        }
        Runnable uncount = replies.prepare(exchange);
        commands.gate().await(position, () -> {
            uncount.run();
            reply(exchange);
        });
    }

    private void reply(HttpServerExchange exchange) {
        if (exchange.body.isArriving()) {
            replies.sendBeforeBodyEnds(exchange);
        } else {
            replies.send(exchange);
        }
    }

    /** See {@link HttpLeaderForwarder#forward(HttpServerExchange, int, Consumer)}. */
    boolean forward(HttpServerExchange exchange, int shard) {
        return leader.forward(exchange, shard, this::run);
    }

    ProtocolUpgrade upgrade(HttpServerExchange exchange) {
        ShardGroupConnector.ForwardedClient forwardedClient = node.leadership() == null
                ? null
                : new ShardGroupConnector.ForwardedClient(
                        HttpLeaderForwarder.scheme(exchange), login.authorization(exchange));
        return new ProtocolUpgrade(connections, exchange, forwardedClient);
    }

    HttpResponseWriter replies() {
        return replies;
    }

    HttpLimits limits() {
        return limits;
    }

    /** Fails the requests that have waited too long for the log, and hands over the records of requests. */
    void sweep(long now) {
        commands.runner().sweep(now);
        if (replies.recorder != null) {
            replies.recorder.flush();
        }
    }
}
