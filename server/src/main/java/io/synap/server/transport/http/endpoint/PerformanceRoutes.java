package io.synap.server.transport.http.endpoint;

import io.synap.server.control.admin.PerformanceDescriptors;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.RequestedCharts;
import io.synap.server.core.metrics.ChartHistory;
import io.synap.server.core.metrics.ChartSubject;
import io.synap.server.core.performance.PerformanceHtmlReport;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.http.HttpRouteBinder;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.header.HeaderNames;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** The routes of the performance monitor. Confined to one event loop. */
public final class PerformanceRoutes {

    private final PerformanceMonitor monitor;
    private final ChartHistory history;

    public PerformanceRoutes(PerformanceMonitor monitor, ChartHistory history) {
        this.monitor = monitor;
        this.history = history;
    }

    public void register(HttpRouteBinder routes) {
        routes.add(PerformanceDescriptors.REPORT_ROUTE, this::report)
                .add(ServerCommandDescriptors.SUMMARY_ROUTE, this::summary)
                .add(ServerCommandDescriptors.THRESHOLDS_ROUTE, this::health);
    }

    private void summary(HttpServerExchange exchange) {
        RequestedCharts charts = RequestedCharts.of(exchange.query(), history, ChartSubject.SERVER);
        exchange.await(monitor.summary(), result -> {
            Map<String, Object> fields = new LinkedHashMap<>(result);
            fields.putAll(charts.fields());
            exchange.out().any(fields);
        });
    }

    private void health(HttpServerExchange exchange) {
        boolean mayRead = AccessControl.isPermitted(CommandCatalogue.get("server.metrics"), exchange.identity());
        exchange.await(
                monitor.health(),
                result -> exchange.out()
                        .any(mayRead ? result : Map.of("status", Objects.requireNonNull(result.get("status")))));
    }

    private void report(HttpServerExchange exchange) {
        switch (Objects.requireNonNullElse(exchange.query().textOrNull(PerformanceDescriptors.FORMAT), "json")) {
            case "json" ->
                exchange.await(monitor.report(), result -> exchange.out().any(result));
            case "html" ->
                exchange.await(monitor.htmlReport(), page -> {
                    exchange.setContentType("text/html; charset=utf-8")
                            .out()
                            .raw(page.getBytes(StandardCharsets.UTF_8));
                    exchange.addResponseHeader(HeaderNames.CONTENT_SECURITY_POLICY, PerformanceHtmlReport.POLICY);
                });
            default -> throw JsonObjectReader.invalid("format must be json or html");
        }
    }
}
