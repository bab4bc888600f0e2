package io.synap.bench.report;

import java.util.List;

/**
 * A chart with one line of points for each server, such as latency against throughput. Immutable.
 *
 * @param id stays the same across versions
 */
public record LineChartData(String id, String title, Axis x, Axis y, List<Line> lines) {
    /**
     * The x axis of time series. Console output omits these charts, because their samples were already printed as
     * progress.
     */
    public static final Axis TIME = new Axis("time", "min", /* logarithmic= */ false);

    /**
     * A chart axis.
     *
     * @param logarithmic whether the scale is logarithmic, which hides points at or below zero
     */
    public record Axis(String title, String unit, boolean logarithmic) {
        String label() {
            return unit.isEmpty() ? title : title + ", " + unit;
        }
    }

    /** One server's data series. Its points are connected in list order. */
    public record Line(String server, List<Point> points) {
        public Line {
            points = List.copyOf(points);
        }
    }

    /** One measurement, in the units of the axes. */
    public record Point(double x, double y) {}

    public LineChartData {
        lines = List.copyOf(lines);
    }
}
