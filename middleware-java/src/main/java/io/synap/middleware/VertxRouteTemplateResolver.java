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
 * Finds the template of a request among the routes of a router. Thread-safe. A routing context cannot tell it: it knows
 * neither the routes of sub-routers, nor the route of a request that has failed or that an earlier handler has refused.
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
        String found = find(router, method, path, status != 404);
        return found == null ? MonitoredRequest.UNMATCHED : found;
    }

    /** The first route for exactly this path. Without one, the last route with a wildcard, since earlier ones are filters. */
    private @Nullable String find(Router router, HttpMethod method, String path, boolean withWildcards) {
        String wildcard = null;
        for (Route route : router.getRoutes()) {
            Set<HttpMethod> methods = route.methods();
            Shape shape = shapes.computeIfAbsent(route, VertxRouteTemplateResolver::shape)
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

    /** Empty for a handler of all paths. */
    private static Optional<Shape> shape(Route route) {
        String path = route.getPath();
        if (path == null && route.isRegexPath()) {
            return expression(route.getName());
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

    /** Vert.x shows a regular expression only as the name of its route. */
    private static Optional<Shape> expression(String name) {
        try {
            return Optional.of(new Shape(name, Pattern.compile(name)));
        } catch (PatternSyntaxException e) {
            return Optional.empty();
        }
    }
}
