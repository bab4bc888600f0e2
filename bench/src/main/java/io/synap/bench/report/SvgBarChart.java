package io.synap.bench.report;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Horizontal bars with the ratios to the other servers, for throughput and server CPU. A line at 1 marks the other
 * server, and a line through a bar shows its spread. Colours follow the reader's light or dark theme. Thread-safe, no state.
 */
public final class SvgBarChart {
    private static final int LETTER_WIDTH = 7;
    private static final int VALUE_WIDTH = 80;
    private static final int BAR_WIDTH_MAX = 390;
    private static final int BAR_HEIGHT = 16;
    private static final int BAR_STEP = 24;
    private static final int PANEL_HEAD = 44;
    private static final int MARGIN = 16;
    private static final String STYLE = """
          <style>
            text { font: 13px system-ui, sans-serif; fill: #24292f; }
            .title { font-weight: 600; }
            .speed { fill: #1a7f5a; }
            .cost { fill: #3b6fb6; }
            .spread { stroke: #24292f; }
            .peer { stroke: #8c959f; stroke-dasharray: 4 3; }
            @media (prefers-color-scheme: dark) {
              text { fill: #e6edf3; }
              .spread { stroke: #e6edf3; }
              .speed { fill: #3fb68b; }
              .cost { fill: #6ea8fe; }
            }
          </style>
        """;

    private SvgBarChart() {}

    static boolean hasBars(BenchSuiteResults results) {
        return !withRatio(results, ".throughput").isEmpty()
                || !withRatio(results, ".cpu").isEmpty();
    }

    public static String render(BenchSuiteResults results) {
        List<BenchmarkMetric> throughputMetrics = withRatio(results, ".throughput");
        List<BenchmarkMetric> cpuMetrics = withRatio(results, ".cpu");
        BenchResultColumns columns = BenchResultColumns.of(results);
        String peer = columns.onlyPeer().orElse("each peer");
        int left = 2 * MARGIN
                + LETTER_WIDTH
                        * Stream.concat(throughputMetrics.stream(), cpuMetrics.stream())
                                .mapToInt(metric -> columns.title(metric).length())
                                .max()
                                .orElse(0);
        int width = left + BAR_WIDTH_MAX + VALUE_WIDTH;
        int costTop = panelHeight(throughputMetrics);
        int height = costTop + panelHeight(cpuMetrics) + MARGIN;
        StringBuilder svg = new StringBuilder(String.format(
                Locale.ROOT,
                "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %d %d\""
                        + " role=\"img\">\n",
                width,
                height,
                width,
                height));
        svg.append("  <title>Synap and " + escape(peer) + ": throughput and server CPU per operation</title>\n")
                .append(STYLE);
        drawPanel(svg, left, 0, "Throughput, " + peer + " = 1 (longer is better)", "speed", columns, throughputMetrics);
        drawPanel(
                svg,
                left,
                costTop,
                "Server CPU per operation, " + peer + " = 1 (shorter is better)",
                "cost",
                columns,
                cpuMetrics);
        return svg.append("</svg>\n").toString();
    }

    private static List<BenchmarkMetric> withRatio(BenchSuiteResults results, String idSuffix) {
        return results.metrics()
                .filter(metric -> metric.id().endsWith(idSuffix))
                .filter(metric -> metric.ratio().isPresent())
                .toList();
    }

    private static int panelHeight(List<BenchmarkMetric> metrics) {
        return metrics.isEmpty() ? 0 : PANEL_HEAD + metrics.size() * BAR_STEP + MARGIN;
    }

    private static void drawPanel(
            StringBuilder svg,
            int left,
            int top,
            String title,
            String cssClass,
            BenchResultColumns columns,
            List<BenchmarkMetric> metrics) {
        if (metrics.isEmpty()) {
            return;
        }
        double largest = Math.max(
                1,
                metrics.stream()
                        .mapToDouble(metric -> errorBarEnd(metric, 1))
                        .max()
                        .orElse(1));
        double scale = BAR_WIDTH_MAX / largest;
        append(svg, "  <text class=\"title\" x=\"%d\" y=\"%d\">%s</text>\n", MARGIN, top + 28, escape(title));
        int y = top + PANEL_HEAD;
        for (BenchmarkMetric metric : metrics) {
            drawBar(svg, left, y, cssClass, columns.title(metric), metric, scale);
            y += BAR_STEP;
        }
        double peerLineX = left + scale;
        append(
                svg,
                "  <line class=\"peer\" x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\"/>\n",
                peerLineX,
                top + PANEL_HEAD - 6,
                peerLineX,
                y - BAR_STEP + BAR_HEIGHT + 6);
    }

    private static void drawBar(
            StringBuilder svg, int left, int y, String cssClass, String label, BenchmarkMetric metric, double scale) {
        double ratio = metric.ratio().orElse(0);
        int baseline = y + BAR_HEIGHT - 4;
        append(svg, "  <text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>\n", left - 10, baseline, escape(label));
        append(
                svg,
                "  <rect class=\"%s\" x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\" rx=\"2\"/>\n",
                cssClass,
                left,
                y,
                ratio * scale,
                BAR_HEIGHT);
        append(
                svg,
                "  <text x=\"%.1f\" y=\"%d\">%s</text>\n",
                left + errorBarEnd(metric, 1) * scale + 8,
                baseline,
                NumberFormatter.formatRatio(metric.ratio()));
        append(
                svg,
                "  <path class=\"spread\" d=\"M%.1f %dH%.1f\"/>\n",
                left + errorBarEnd(metric, -1) * scale,
                y + BAR_HEIGHT / 2,
                left + errorBarEnd(metric, 1) * scale);
    }

    /** Returns the lower ({@code side} -1) or upper ({@code side} 1) end of the ratio's error bar. */
    private static double errorBarEnd(BenchmarkMetric metric, int side) {
        return metric.ratio().orElse(0) * Math.pow(1 + metric.ratioSpread(), side);
    }

    @SuppressWarnings("AnnotateFormatMethod") // every caller passes a literal
    static void append(StringBuilder svg, String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values));
    }

    /** Escapes text for SVG and HTML element content. */
    static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
