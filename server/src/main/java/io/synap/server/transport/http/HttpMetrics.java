package io.synap.server.transport.http;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.RequestMetricSource;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The metrics of HTTP. Thread-safe. */
public final class HttpMetrics implements RequestMetricSource {
    /** The maximum number of routes with their own labels; further ones are counted together. */
    private static final int ROUTES_MAX = 1000;

    private static final String OTHER = "other";
    private static final Set<String> METHODS =
            Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT");

    private record Key(String method, String path) {}

    private final Map<Key, HttpRouteMetrics> routes = new ConcurrentHashMap<>();
    private final AtomicLong connections = new AtomicLong();

    public void connectionOpened() {
        connections.incrementAndGet();
    }

    public void connectionClosed() {
        connections.decrementAndGet();
    }

    /**
     * The metrics of a route; the same object each time.
     *
     * @param method a method of HTTP; others are counted as {@code other}
     * @param path the route's template such as {@code /kv/{key}}, never the path of a request
     */
    public HttpRouteMetrics route(String method, String path) {
        Key key = new Key(METHODS.contains(method) ? method : OTHER, path);
        HttpRouteMetrics existing = routes.get(key);
        if (existing != null) {
            return existing;
        }
        Key bounded = routes.size() < ROUTES_MAX ? key : new Key(OTHER, OTHER);
        return routes.computeIfAbsent(bounded, _ -> new HttpRouteMetrics());
    }

    @Override
    public long connections() {
        return connections.get();
    }

    @Override
    public long requests() {
        return routes.values().stream()
                .mapToLong(route -> route.durations().count())
                .sum();
    }

    /**
     * Counts the responses with status 503 or 504. Readiness probes are excluded, because they only report an existing
     * failure.
     */
    @Override
    public long faults() {
        return routes.entrySet().stream()
                .filter(entry -> !entry.getKey().path().endsWith("/ready"))
                .mapToLong(
                        entry -> entry.getValue().count(503) + entry.getValue().count(504))
                .sum();
    }

    @Override
    public void forEachDuration(BiConsumer<String, Histogram> action) {
        routes.forEach((key, route) -> {
            if (!key.path().equals(OTHER)) {
                action.accept(key.method() + " " + key.path(), route.durations());
            }
        });
    }

    @Override
    public boolean isTimed(String operation) {
        String[] parts = operation.split(" ", 2);
        return parts.length == 2 && !parts[1].equals(OTHER) && routes.containsKey(new Key(parts[0], parts[1]));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "http_connections", "Open HTTP and WebSocket connections.", points -> points.add(connections.get()));
        families.counter(
                "http_requests_total",
                "HTTP requests answered.",
                points -> routes.forEach((key, route) -> route.forEachStatus((status, count) -> {
                    String code = Integer.toString(status);
                    points.add(count, "method", key.method(), "path", key.path(), "status", code, "status_code", code);
                })));
        histogram(
                families,
                "http_request_duration_seconds",
                "Time from a request's headers to the end of its response, without the wait of a long poll.",
                HttpRouteMetrics::durations);
        histogram(families, "http_request_size_bytes", "Size of request bodies.", HttpRouteMetrics::requestSizes);
        histogram(families, "http_response_size_bytes", "Size of response bodies.", HttpRouteMetrics::responseSizes);
    }

    private void histogram(
            MetricFamilies families, String name, String help, Function<HttpRouteMetrics, Histogram> histogram) {
        families.sparseHistogram(
                name,
                help,
                points -> routes.forEach((key, route) ->
                        points.add(histogram.apply(route), "method", key.method(), "path", key.path())));
    }
}
