package io.synap.bench.report;

import java.util.List;

/**
 * A chart with one line of points for each server, such as latency against throughput. Immutable.
 *
 * @param id stays the same across versions
 */
public record LineChartData(String id, String title, Axis x, Axis y, List<Line> lines) {
    /** The axis of a run's samples. The console leaves such curves out, because it has shown the samples already. */
    public static final Axis TIME = new Axis("time", "min", false);

    /** @param logarithmic such an axis does not show points at zero or below */
    public record Axis(String title, String unit, boolean logarithmic) {
        String label() {
            return unit.isEmpty() ? title : title + ", " + unit;
        }
    }

    /** The points are joined in their order. */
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
