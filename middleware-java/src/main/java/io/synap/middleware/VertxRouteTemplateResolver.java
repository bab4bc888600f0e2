package io.synap.middleware;

import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the route template of a request by matching it against a router's routes. Thread-safe. The routing context
 * is not sufficient: it lacks the routes of sub-routers, and the route of a request that failed or was rejected by an
 * earlier handler.
 */
final class VertxRouteTemplateResolver {
    private static final int ROUTES_MAX = 10_000;
    private static final Pattern PARAMETER = Pattern.compile(":\\w+");

    /** @param pattern for a route with a wildcard, its group 1 is the rest of the path */
    private record Shape(String template, Pattern pattern) {}

    private final Map<Route, Optional<Shape>> shapes = new ConcurrentHashMap<>();

    String template(Router router, HttpMethod method, String path, int status) {
        if (shapes.size() > ROUTES_MAX) {
            shapes.clear();
        }
        String template = find(router, method, path, status != 404);
        return template == null ? MonitoredRequest.UNMATCHED : template;
    }

    /**
     * Returns the template of the first exact match. Otherwise returns that of the last wildcard match, since earlier
     * ones are filters, or null.
     */
    private @Nullable String find(Router router, HttpMethod method, String path, boolean withWildcards) {
        String wildcard = null;
        for (Route route : router.getRoutes()) {
            Set<HttpMethod> methods = route.methods();
            Shape shape = shapes.computeIfAbsent(route, VertxRouteTemplateResolver::compileRoute)
                    .orElse(null);
            if (shape == null || (methods != null && !methods.isEmpty() && !methods.contains(method))) {
                continue;
            }
            Matcher match = shape.pattern().matcher(path);
            if (!match.matches()) {
                continue;
            }
            Router inner = route.getSubRouter();
            if (inner != null) {
                String rest = find(inner, method, match.group(1).isEmpty() ? "/" : match.group(1), withWildcards);
                if (rest != null) {
                    return rest.equals("/") && !shape.template().isEmpty() ? shape.template() : shape.template() + rest;
                }
            } else if (route.isExactPath()) {
                return shape.template();
            } else if (withWildcards) {
                wildcard = shape.template() + "/*";
            }
        }
        return wildcard;
    }

    /** Compiles a route's path to a pattern; empty for a catch-all handler. */
    private static Optional<Shape> compileRoute(Route route) {
        String path = route.getPath();
        if (path == null && route.isRegexPath()) {
            return compileRegexRoute(route.getName());
        }
        if (path == null && route.getSubRouter() == null) {
            return Optional.empty();
        }
        String plain = path == null ? "" : path.replaceFirst("/?\\*?$", "");
        String parts =
                Arrays.stream(PARAMETER.split(plain, -1)).map(Pattern::quote).collect(Collectors.joining("[^/]+"));
        return Optional.of(
                path != null && route.isExactPath()
                        ? new Shape(path, Pattern.compile(parts + "/?"))
                        : new Shape(plain, Pattern.compile(parts + "(/.*|)")));
    }

    /** Compiles a regex route, whose expression Vert.x exposes only as the route's name. */
    private static Optional<Shape> compileRegexRoute(String name) {
        try {
            return Optional.of(new Shape(name, Pattern.compile(name)));
        } catch (PatternSyntaxException e) {
            return Optional.empty();
        }
    }
}
