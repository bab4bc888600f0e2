package io.synap.bench.report;

import static io.synap.bench.report.SvgBarChart.append;
import static io.synap.bench.report.SvgBarChart.escape;

import java.util.List;

/**
 * Draws a curve as SVG. Lines differ in colour and in dashes, and colours follow the reader's light or dark theme.
 * Confined to one thread.
 */
final class SvgLineChart {
    private static final int LEFT = 72;
    private static final int TOP = 48;
    private static final int PLOT_WIDTH = 500;
    private static final int PLOT_HEIGHT = 260;
    private static final int BOTTOM = TOP + PLOT_HEIGHT;
    private static final int LEGEND_LEFT = LEFT + PLOT_WIDTH + 24;
    private static final int LEGEND_STEP = 22;
    private static final int COLOURS = 6;
    private static final String HEAD = """
        <svg xmlns="http://www.w3.org/2000/svg" width="780" height="364" viewBox="0 0 780 364" role="img">
          <style>
            text { font: 13px system-ui, sans-serif; fill: #24292f; }
            .title { font-weight: 600; }
            .grid { stroke: #8c959f; stroke-opacity: 0.35; }
            .line { fill: none; stroke: currentColor; stroke-width: 2; }
            .dot { fill: currentColor; }
            .s0 { color: #1a7f5a; }
            .s1 { color: #cf222e; stroke-dasharray: 7 3; }
            .s2 { color: #3b6fb6; stroke-dasharray: 2 3; }
            .s3 { color: #9a6700; stroke-dasharray: 9 3 2 3; }
            .s4 { color: #8250df; stroke-dasharray: 13 4; }
            .s5 { color: #57606a; stroke-dasharray: 4 5; }
            @media (prefers-color-scheme: dark) {
              text { fill: #e6edf3; }
              .s0 { color: #3fb68b; }
              .s1 { color: #ff7b72; }
              .s2 { color: #6ea8fe; }
              .s3 { color: #e3b341; }
              .s4 { color: #d2a8ff; }
              .s5 { color: #adbac7; }
            }
          </style>
        """;

    private final LineChartData chartData;
    private final ChartAxisScale xScale;
    private final ChartAxisScale yScale;
    private final StringBuilder svg = new StringBuilder(HEAD);

    private SvgLineChart(LineChartData chartData) {
        this.chartData = chartData;
        List<LineChartData.Point> points = chartData.lines().stream()
                .flatMap(line -> visiblePoints(line).stream())
                .toList();
        xScale = ChartAxisScale.of(
                points.stream().mapToDouble(LineChartData.Point::x).summaryStatistics(),
                chartData.x().logarithmic());
        yScale = ChartAxisScale.of(
                points.stream().mapToDouble(LineChartData.Point::y).summaryStatistics(),
                chartData.y().logarithmic());
    }

    static String render(LineChartData chartData) {
        SvgLineChart chart = new SvgLineChart(chartData);
        chart.drawAxes();
        for (int i = 0; i < chartData.lines().size(); i++) {
            chart.drawLine(i, chartData.lines().get(i));
        }
        return chart.svg.append("</svg>\n").toString();
    }

    private List<LineChartData.Point> visiblePoints(LineChartData.Line line) {
        return line.points().stream()
                .filter(point -> isPlottable(point.x(), chartData.x()) && isPlottable(point.y(), chartData.y()))
                .toList();
    }

    private static boolean isPlottable(double value, LineChartData.Axis axis) {
        return Double.isFinite(value) && (value > 0 || !axis.logarithmic());
    }

    private void drawAxes() {
        append(svg, "  <title>%s</title>\n", escape(chartData.title()));
        append(svg, "  <text class='title' x='16' y='28'>%s</text>\n", escape(chartData.title()));
        for (double tick : xScale.marks()) {
            append(svg, "  <path class='grid' d='M%.1f %dV%d'/>\n", toPixelX(tick), TOP, BOTTOM);
            drawText(toPixelX(tick), BOTTOM + 18, "middle", NumberFormatter.formatCompact(tick));
        }
        for (double tick : yScale.marks()) {
            append(svg, "  <path class='grid' d='M%d %.1fh%d'/>\n", LEFT, toPixelY(tick), PLOT_WIDTH);
            drawText(LEFT - 8, toPixelY(tick) + 4, "end", NumberFormatter.formatCompact(tick));
        }
        drawText(LEFT + PLOT_WIDTH / 2.0, BOTTOM + 42, "middle", label(chartData.x()));
        append(
                svg,
                "  <text transform='translate(18 %d) rotate(-90)' text-anchor='middle'>%s</text>\n",
                TOP + PLOT_HEIGHT / 2,
                escape(label(chartData.y())));
    }

    private static String label(LineChartData.Axis axis) {
        return axis.label() + (axis.logarithmic() ? " (logarithmic)" : "");
    }

    private void drawLine(int index, LineChartData.Line line) {
        append(svg, "  <g class='s%d'>\n  <polyline class='line' points='", index % COLOURS);
        visiblePoints(line).forEach(point -> append(svg, "%.1f,%.1f ", toPixelX(point.x()), toPixelY(point.y())));
        svg.append("'/>\n");
        for (LineChartData.Point point : visiblePoints(line)) {
            String tip = "%s: %s %s at %s %s"
                    .formatted(
                            line.server(),
                            NumberFormatter.format(point.y()),
                            chartData.y().unit(),
                            NumberFormatter.format(point.x()),
                            chartData.x().unit());
            append(
                    svg,
                    "  <circle class='dot' cx='%.1f' cy='%.1f' r='3.5'><title>%s</title></circle>\n",
                    toPixelX(point.x()),
                    toPixelY(point.y()),
                    escape(tip));
        }
        int top = TOP + 8 + index * LEGEND_STEP;
        append(svg, "  <path class='line' d='M%d %dh28'/>\n  </g>\n", LEGEND_LEFT, top);
        drawText(LEGEND_LEFT + 36, top + 4, "start", line.server());
    }

    private void drawText(double x, double y, String anchor, String text) {
        append(svg, "  <text x='%.1f' y='%.1f' text-anchor='%s'>%s</text>\n", x, y, anchor, escape(text));
    }

    private double toPixelX(double value) {
        return LEFT + PLOT_WIDTH * xScale.position(value);
    }

    private double toPixelY(double value) {
        return BOTTOM - PLOT_HEIGHT * yScale.position(value);
    }
}
