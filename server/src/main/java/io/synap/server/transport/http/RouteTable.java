package io.synap.server.transport.http;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Route;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * All routes of an event loop. Immutable; finding a route allocates nothing.
 *
 * <p>A literal segment takes precedence over a variable one. Routes of REST take precedence over those of the
 * hivellm/synap-compatible API: {@code GET /api/v1/kv/stats} reads the key named "stats", so every key can be read.
 */
final class RouteTable {
    /** The largest number of variable parts in one template. */
    static final int PARAMETERS_MAX = 3;

    private static final String API = "/api";

    private final List<Entry> entries = new ArrayList<>();
    private final Node rest = new Node("");
    private final Node shortcuts = new Node("");

    /** A route with the counters of this event loop. */
    record Entry(
            HttpRoute route,
            RouteHandler handler,
            HttpRouteMetrics counter,
            CommandSpec command,
            CommandMetricsRecorder.Counter commandCounter) {}

    /** The positions of the variable parts in the path that was matched last. */
    static final class Match {
        final int[] starts = new int[PARAMETERS_MAX];
        final int[] ends = new int[PARAMETERS_MAX];
        int count;
    }

    private static final class Node {
        final String segment;
        final List<Node> literals = new ArrayList<>();
        final List<Entry> entries = new ArrayList<>(1);

        @Nullable
        Node variable;

        Node(String segment) {
            this.segment = segment;
        }

        @Nullable
        Entry entry(HttpMethod method) {
            for (int i = 0; i < entries.size(); i++) {
                if (entries.get(i).route().method().equals(method)) {
                    return entries.get(i);
                }
            }
            return null;
        }
    }

    RouteTable(List<HttpRoute> routes, CommandExecutor commands, HttpMetrics metrics) {
        for (HttpRoute route : routes) {
            add(new Entry(
                    route,
                    route.handler(commands),
                    metrics.route(route.method().name(), route.template()),
                    CommandCatalogue.get(route.command()),
                    commands.commands().counter(route.command())));
        }
    }

    List<HttpRoute> routes() {
        return entries.stream().map(Entry::route).toList();
    }

    private void add(Entry entry) {
        HttpRoute route = entry.route();
        Node node = route.dialect() == ApiDialect.REST ? rest : shortcuts;
        for (String segment : route.template().substring(1).split("/", -1)) {
            node = segment.startsWith("{") ? variable(node) : literal(node, segment);
        }
        if (node.entry(route.method()) != null) {
            throw new IllegalArgumentException("twice: " + route.method() + " " + route.template());
        }
        node.entries.add(entry);
        entries.add(entry);
    }

    private static Node variable(Node node) {
        Node child = node.variable;
        if (child == null) {
            child = new Node("");
            node.variable = child;
        }
        return child;
    }

    private static Node literal(Node node, String segment) {
        for (Node child : node.literals) {
            if (child.segment.equals(segment)) {
                return child;
            }
        }
        Node child = new Node(segment);
        node.literals.add(child);
        return child;
    }

    /** The path of a request, with {@code /api/v1} for {@code /api}, and without the slash that clients of MCP append. */
    static String versioned(@Nullable String path) {
        if (path == null) {
            return "";
        }
        if (path.equals("/mcp/")) {
            return "/mcp";
        }
        return path.startsWith(Route.PREFIX) || !path.startsWith(API + "/")
                ? path
                : Route.PREFIX + path.substring(API.length());
    }

    /** Finds the route and stores the positions of its variable parts; null if there is none. */
    @Nullable
    Entry find(HttpMethod method, String path, Match match) {
        if (path.isEmpty() || path.charAt(0) != '/') {
            return null;
        }
        Entry found = find(rest, method, path, 1, 0, match);
        return found != null ? found : find(shortcuts, method, path, 1, 0, match);
    }

    private static @Nullable Entry find(Node node, HttpMethod method, String path, int from, int depth, Match match) {
        if (from > path.length()) {
            match.count = depth;
            return node.entry(method);
        }
        int slash = path.indexOf('/', from);
        int to = slash < 0 ? path.length() : slash;
        List<Node> literals = node.literals;
        for (int i = 0; i < literals.size(); i++) {
            Node child = literals.get(i);
            if (isSegment(child.segment, path, from, to)) {
                Entry found = find(child, method, path, to + 1, depth, match);
                if (found != null) {
                    return found;
                }
                break;
            }
        }
        Node variable = node.variable;
        if (variable == null || from == to) {
            return null;
        }
        Entry found = find(variable, method, path, to + 1, depth + 1, match);
        if (found != null) {
            match.starts[depth] = from;
            match.ends[depth] = to;
        }
        return found;
    }

    private static boolean isSegment(String segment, String path, int from, int to) {
        return segment.length() == to - from && path.startsWith(segment, from);
    }

    /** The methods that a path supports, with HEAD and OPTIONS; empty if the path does not exist. */
    Set<String> methodsAt(String path) {
        Set<String> methods = new TreeSet<>();
        Match ignored = new Match();
        Set<HttpMethod> known = new LinkedHashSet<>();
        entries.forEach(entry -> known.add(entry.route().method()));
        for (HttpMethod method : known) {
            if (find(method, path, ignored) != null) {
                methods.add(method.name());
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
