package io.synap.server.transport.http;

import io.synap.protocol.command.Route;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.PerformanceCommandCatalogue;
import io.synap.server.core.performance.PerformanceHtmlReport;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The routes of the performance monitor. Confined to one event loop. */
final class PerformanceRoutes {
    private static final String PATH = CompatibilityRoutes.PREFIX + "/performance";
    private static final String BASELINES = PATH + "/baselines";
    private static final String METRICS = PATH + "/metrics";

    private final PerformanceMonitor monitor;

    PerformanceRoutes(PerformanceMonitor monitor) {
        this.monitor = monitor;
    }

    List<HttpRoute> routes() {
        List<HttpRoute> all = new ArrayList<>(List.of(
                HttpRoute.get(PATH + "/report", this::report)
                        .command("performance.report")
                        .query("format?:string")
                        .answers(PerformanceCommandCatalogue.OVERVIEW + " baselines:array metrics:array")
                        .answersAs("application/json", "text/html"),
                HttpRoute.get(BASELINES).command("performance.list_baselines"),
                HttpRoute.put(BASELINES).taking(Route.Body.JSON).command("performance.set_baseline"),
                HttpRoute.post(BASELINES + "/capture").command("performance.capture_baselines"),
                HttpRoute.delete(BASELINES).command("performance.reset_baselines"),
                HttpRoute.get(METRICS).command("performance.list_metrics"),
                HttpRoute.post(METRICS + "/{name}").command("performance.record_metric"),
                HttpRoute.delete(METRICS + "/{name}").command("performance.delete_metric")));
        for (HttpRoute route : unprefixed()) {
            all.add(route);
            all.add(route.at(CompatibilityRoutes.PREFIX + route.template()));
        }
        return all;
    }

    private List<HttpRoute> unprefixed() {
        return List.of(
                HttpRoute.get("/performance").command("performance.get"),
                HttpRoute.get(
                                "/metrics/summary",
                                exchange -> exchange.await(
                                        monitor.summary(), all -> exchange.out().any(all)))
                        .command("server.metrics", "The main figures of the performance monitor.")
                        .answers(PerformanceCommandCatalogue.HEAD
                                + " cpu_percent:number event_loop_percent:number memory_percent?:number"
                                + " data_percent?:number disk_percent?:number error_rate_percent:number"
                                + " finding_count:integer"),
                HttpRoute.get("/health/metrics", this::health)
                        .command(
                                "server.health",
                                "Whether something is over its threshold; what it is, for clients that may read"
                                        + " metrics.")
                        .answers("status:string resources?:array findings?:array"));
    }

    private void health(HttpServerExchange exchange) {
        boolean mayRead = AccessControl.admits(CommandCatalogue.get("server.metrics"), exchange.identity());
        exchange.await(
                monitor.health(),
                all -> exchange.out().any(mayRead ? all : Map.of("status", Objects.requireNonNull(all.get("status")))));
    }

    private void report(HttpServerExchange exchange) {
        switch (Objects.requireNonNullElse(exchange.query().textOrNull("format"), "json")) {
            case "json" ->
                exchange.await(monitor.report(), all -> exchange.out().any(all));
            case "html" ->
                exchange.await(monitor.page(), page -> {
                    exchange.contentType("text/html; charset=utf-8").out().raw(page.getBytes(StandardCharsets.UTF_8));
                    exchange.replyHeader(HeaderNames.CONTENT_POLICY, PerformanceHtmlReport.POLICY);
                });
            default -> throw JsonObjectReader.invalid("format must be json or html");
        }
    }
}
