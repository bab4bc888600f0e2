package io.synap.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The cells of a table as plain text, the same in every format. Immutable.
 *
 * @param textColumns how many of the first columns are aligned left; the others have numbers
 */
record BenchResultTable(int textColumns, List<String> header, List<List<String>> lines) {
    private static final double MIB = 1 << 20;

    static BenchResultTable of(List<ResourceFootprint> footprints) {
        return new BenchResultTable(
                1,
                List.of("server", "peak RSS, MiB", "on disk, MiB", "GC pauses", "total, ms", "max, ms"),
                footprints.stream().map(BenchResultTable::cells).toList());
    }

    static BenchResultTable of(LineChartData chartData) {
        List<List<String>> lines = new ArrayList<>();
        for (LineChartData.Line line : chartData.lines()) {
            line.points()
                    .forEach(point -> lines.add(List.of(
                            line.server(), NumberFormatter.format(point.x()), NumberFormatter.format(point.y()))));
        }
        return new BenchResultTable(
                1, List.of("server", chartData.x().label(), chartData.y().label()), lines);
    }

    private static List<String> cells(ResourceFootprint footprint) {
        ResourceFootprint.Pauses pauses = footprint.pauses();
        return List.of(
                footprint.server(),
                footprint.residentBytesMax() == 0 ? "–" : NumberFormatter.format(footprint.residentBytesMax() / MIB),
                String.format(Locale.ROOT, "%,.1f", footprint.diskBytes() / MIB),
                pauses == null ? "–" : Integer.toString(pauses.count()),
                pauses == null ? "–" : NumberFormatter.format(pauses.totalMillis()),
                pauses == null ? "–" : NumberFormatter.format(pauses.longestMillis()));
    }
}
