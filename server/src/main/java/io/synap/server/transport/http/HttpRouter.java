package io.synap.server.transport.http;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.socket.RetargetedRequest;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the route of a request with vertx-web, in the order of {@link HttpRoute#PRECEDENCE}. Confined to one event loop.
 *
 * <p>A {@link Router} tries its routes one by one, so each {@linkplain PathTemplate#resource resource} has its own, which is built at its
 * first request. A small table in front serves the hot data routes without allocation.
 */
final class HttpRouter {
    private static final String UNVERSIONED_PREFIX = "/api";

    /** The routes that bypass the router, which would add more than 5 % to their CPU time. */
    private static final List<String> HOT_ROUTES = List.of(
            "GET /api/v1/kv/{key}",
            "PUT /api/v1/kv/{key}",
            "DELETE /api/v1/kv/{key}",
            "POST /api/v1/command",
            "POST /api/v1/queues/{queue}/messages",
            "POST /api/v1/streams/{room}/events",
            "POST /api/v1/channels/{channel}/messages");

    private final Vertx vertx;
    private final Map<String, List<Entry>> byResource = new HashMap<>();
    private final Map<String, Router> routers = new HashMap<>();
    private final Entry[] hotEntries;

    /** The result of the last call of a router, whose handlers run before it returns. */
    private @Nullable Entry matched;

    /** A route with the counters of this event loop. */
    record Entry(
            HttpRoute route,
            RouteHandler handler,
            HttpRouteMetrics counter,
            CommandSpec command,
            CommandMetricsRecorder.Counter commandCounter) {}

    HttpRouter(Vertx vertx, List<HttpRoute> routes, CommandExecutor commands, HttpMetrics metrics) {
        this.vertx = vertx;
        for (HttpRoute route : routes) {
            Entry entry = new Entry(
                    route,
                    route.handler(commands),
                    metrics.route(route.method().name(), route.template()),
                    CommandCatalogue.get(route.command()),
                    commands.registry().counter(route.command()));
            byResource
                    .computeIfAbsent(PathTemplate.resource(route.template()), _ -> new ArrayList<>())
                    .add(entry);
        }
        byResource.values().forEach(HttpRouter::sortByPrecedence);
        hotEntries = HOT_ROUTES.stream().flatMap(this::withSiblings).toArray(Entry[]::new);
    }

    private static void sortByPrecedence(List<Entry> entries) {
        entries.sort(Comparator.comparing(Entry::route, HttpRoute.PRECEDENCE));
        for (int i = 1; i < entries.size(); i++) {
            HttpRoute route = entries.get(i).route();
            if (HttpRoute.PRECEDENCE.compare(entries.get(i - 1).route(), route) == 0) {
                throw new IllegalArgumentException("duplicate route: " + route.method() + " " + route.template());
            }
        }
    }

    /**
     * Returns a hot route and all routes with the same method, resource and number of segments. Only those can match
     * the same paths, so the fast path keeps the precedence order.
     */
    private Stream<Entry> withSiblings(String route) {
        String[] methodAndPath = route.split(" ", 2);
        int segments = new PathTemplate(methodAndPath[1]).segments();
        return entriesOf(PathTemplate.resource(methodAndPath[1])).stream()
                .filter(entry -> entry.route().method().name().equals(methodAndPath[0])
                        && entry.route().path().segments() == segments);
    }

    private List<Entry> entriesOf(String resource) {
        return byResource.getOrDefault(resource, List.of());
    }

    private Router newRouter(String resource) {
        Router router = Router.router(vertx);
        for (Entry entry : entriesOf(resource)) {
            // A key can be any bytes, including "..", so the router must neither normalize nor decode the path.
            router.routeWithRegex(entry.route().method(), entry.route().path().regex())
                    .useNormalizedPath(false)
                    .handler(_ -> matched = entry);
        }
        // This catch-all handler suppresses the router's own error responses. The dispatcher sends 404 and 405 after
        // the CORS origin check.
        router.route().handler(_ -> {});
        return router;
    }

    /**
     * Normalizes a path: rewrites {@code /api} to {@code /api/v1}, and removes the trailing slash that MCP clients
     * append.
     */
    static String normalizePath(@Nullable String path) {
        if (path == null) {
            return "";
        }
        if (path.equals("/mcp/")) {
            return "/mcp";
        }
        return path.startsWith(CommandRoute.PREFIX) || !path.startsWith(UNVERSIONED_PREFIX + "/")
                ? path
                : CommandRoute.PREFIX + path.substring(UNVERSIONED_PREFIX.length());
    }

    /** The route for this method at the path of a request; null if there is none. */
    @Nullable
    Entry find(HttpMethod method, HttpServerExchange exchange) {
        String path = exchange.path();
        for (Entry entry : hotEntries) {
            if (entry.route().method().equals(method) && entry.route().matches(path)) {
                return entry;
            }
        }
        matched = null;
        String resource = PathTemplate.resource(path);
        if (byResource.containsKey(resource)) {
            routers.computeIfAbsent(resource, this::newRouter)
                    .handle(RetargetedRequest.of(exchange.request(), method, path));
        }
        return matched;
    }

    /** The methods that a path supports, with HEAD and OPTIONS; empty if the path does not exist. */
    Set<String> methodsAt(String path) {
        Set<String> methods = new TreeSet<>();
        for (Entry entry : entriesOf(PathTemplate.resource(path))) {
            if (entry.route().matches(path)) {
                methods.add(entry.route().method().name());
            }
        }
        if (methods.contains("GET")) {
            methods.add("HEAD");
        }
        if (!methods.isEmpty()) {
            methods.add("OPTIONS");
        }
        return methods;
    }
}
