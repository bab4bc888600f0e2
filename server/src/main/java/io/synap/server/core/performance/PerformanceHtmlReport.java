package io.synap.server.core.performance;

import static io.synap.extension.text.HtmlBuilder.text;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.ClasspathResources;
import io.synap.extension.text.HtmlBuilder;
import io.synap.extension.text.Sha256;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Renders the performance monitor's report as a self-contained HTML page without scripts. Confined to one thread. */
public final class PerformanceHtmlReport {
    private static final String STYLE = ClasspathResources.text(HtmlBuilder.class, "report.css")
            + ClasspathResources.text(PerformanceHtmlReport.class, "performance.css");

    /** The Content-Security-Policy of the page. */
    public static final String POLICY = "default-src 'none'; style-src " + Sha256.cspSource(STYLE)
            + "; img-src data:; base-uri 'none'; form-action 'none'";

    private static final Map<String, String> RESOURCE_TITLES = Map.of(
            "cpu", "Processors",
            "event_loop", "Busiest event loop",
            "memory", "Memory",
            "data", "Data",
            "disk", "Disk",
            "error_rate", "Error rate");

    private final JsonNode report;
    private final HtmlBuilder html = new HtmlBuilder();

    private PerformanceHtmlReport(JsonNode report) {
        this.report = report;
    }

    /** @param report the server's JSON report */
    public static String html(JsonNode report) {
        return new PerformanceHtmlReport(report).page();
    }

    private String page() {
        html.add("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">")
                .add("<meta http-equiv=\"Content-Security-Policy\" content=\"{}\">", POLICY)
                .add("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">")
                .add("<link rel=\"icon\" href=\"data:,\"><title>Performance report</title><style>")
                .add(STYLE)
                .add("</style></head><body>\n<header><p class=\"brand\">Synap</p><h1>Performance report</h1>")
                .add(
                        "<p class=\"facts\"><span class=\"badge {}\">{}</span>",
                        text(report, "status"),
                        text(report, "status"))
                .add(
                        "<span>{} seconds until {}</span></p></header>\n<main>",
                        report.path("window_ms").asLong() / 1000,
                        time(report));
        for (JsonNode finding : report.path("findings")) {
            html.add(
                    "<p class=\"notice\" role=\"note\"><span class=\"badge {}\">{}</span> {}</p>",
                    text(finding, "level"),
                    text(finding, "level"),
                    text(finding, "summary"));
        }
        appendResources();
        appendHistory();
        appendOperations();
        appendCustomMetrics();
        return html.add("</main>\n<footer>Made by Synap on {}.</footer></body></html>\n", time(report))
                .toString();
    }

    private void appendResources() {
        html.add(
                        "<dl class=\"tiles\"><div><dt>Requests a second</dt><dd class=\"value\">{}</dd>",
                        number(report, "requests_per_second"))
                .add("<dd>{} requests, {} faults</dd></div>", text(report, "requests"), text(report, "faults"));
        for (JsonNode resource : report.path("resources")) {
            String threshold = number(resource, "threshold_percent");
            html.add(
                    "<div class=\"{}\"><dt>{}</dt><dd class=\"value\">{} %</dd><dd>{}</dd></div>",
                    text(resource, "level"),
                    RESOURCE_TITLES.getOrDefault(text(resource, "name"), text(resource, "name")),
                    String.format(Locale.ROOT, "%.1f", resource.path("percent").asDouble()),
                    threshold.isEmpty() ? "no threshold" : "threshold " + threshold + " %");
        }
        html.add("</dl>");
    }

    private void appendHistory() {
        List<JsonNode> points = report.path("history").valueStream().toList();
        if (points.size() < 2) {
            return;
        }
        html.add(
                "<section><h2>History</h2><p class=\"lead\">{} to {}</p><div class=\"pair\">",
                time(points.getFirst()),
                time(points.getLast()));
        appendChart(points, "Requests a second", "requests_per_second");
        for (JsonNode resource : report.path("resources")) {
            String name = text(resource, "name");
            appendChart(points, RESOURCE_TITLES.getOrDefault(name, name) + " in %", name + "_percent");
        }
        html.add("</div></section>");
    }

    private void appendChart(List<JsonNode> points, String title, String field) {
        double highest = points.stream()
                .mapToDouble(point -> point.path(field).asDouble())
                .max()
                .orElse(0);
        double axisMax = field.endsWith("_percent") ? 100 : Math.max(1, highest);
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < points.size(); i++) {
            // The chart is 1000 units high, and the y axis of SVG points downwards.
            line.append(i)
                    .append(',')
                    .append(Math.round(1000 * (1 - points.get(i).path(field).asDouble() / axisMax)))
                    .append(' ');
        }
        html.add(
                        "<figure><figcaption class=\"amount\"><b>{}</b><span>highest {}</span></figcaption>",
                        title,
                        number(highest))
                .add("<svg role=\"img\" aria-label=\"{}\" viewBox=\"0 0 {} 1000\"", title, points.size() - 1)
                .add(" preserveAspectRatio=\"none\"><polyline points=\"{}\"/></svg></figure>", line);
    }

    private void appendOperations() {
        beginTable(
                "Operations",
                "Durations are in milliseconds. Percentiles are estimates from buckets.",
                "Operation",
                "Count",
                "Mean",
                "p50",
                "p95",
                "p99",
                "Baseline",
                "Change in %",
                "Level");
        for (JsonNode row : report.path("operations")) {
            html.add("<tr><th scope=\"row\">{}</th>", text(row, "operation"));
            for (String field :
                    List.of("count", "mean_ms", "p50_ms", "p95_ms", "p99_ms", "baseline_ms", "change_percent")) {
                html.add("<td>{}</td>", number(row, field));
            }
            html.add("<td><span class=\"badge {}\">{}</span></td></tr>", text(row, "level"), text(row, "level"));
        }
        html.add("</tbody></table></section>");
    }

    private void appendCustomMetrics() {
        if (report.path("metrics").isEmpty()) {
            return;
        }
        beginTable(
                "Custom metrics",
                "The value of a histogram is the sum of its values.",
                "Series",
                "Type",
                "Value",
                "Count");
        for (JsonNode metric : report.path("metrics")) {
            for (JsonNode series : metric.path("series")) {
                String labels = series.path("labels")
                        .propertyStream()
                        .map(label ->
                                " " + label.getKey() + "=" + label.getValue().asText())
                        .collect(Collectors.joining());
                html.add(
                        "<tr><th scope=\"row\">{}<bdi>{}</bdi></th><td>{}</td><td>{}</td><td>{}</td></tr>",
                        text(metric, "name"),
                        labels,
                        text(metric, "type"),
                        number(series, "value"),
                        number(series, "count"));
            }
        }
        html.add("</tbody></table></section>");
    }

    private void beginTable(String title, String lead, String... headers) {
        html.add("<section class=\"figures\"><h2>{}</h2><p class=\"lead\">{}</p><table><thead><tr>", title, lead);
        for (String header : headers) {
            html.add("<th scope=\"col\">{}</th>", header);
        }
        html.add("</tr></thead><tbody>");
    }

    /** Formats a numeric field; empty if it is absent. */
    private static String number(JsonNode json, String field) {
        return json.path(field).isNumber() ? number(json.path(field).asDouble()) : "";
    }

    private static String number(double value) {
        return new BigDecimal(value, new MathContext(12)).stripTrailingZeros().toPlainString();
    }

    private static Instant time(JsonNode json) {
        return Instant.ofEpochMilli(json.path("time_ms").asLong()).truncatedTo(ChronoUnit.SECONDS);
    }
}
