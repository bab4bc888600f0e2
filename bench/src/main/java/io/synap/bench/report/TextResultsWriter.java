package io.synap.bench.report;

import java.util.Arrays;
import java.util.List;

/** Writes the results as aligned text: titles and units on the left, numbers on the right. Thread-safe, no state. */
public final class TextResultsWriter {
    private static final String GAP = "  ";

    private TextResultsWriter() {}

    public static String render(BenchSuiteResults results) {
        BenchResultColumns columns = BenchResultColumns.of(results);
        BenchResultTable metricsTable = columns.table(results.metrics().toList());
        int[] widths = widths(metricsTable);
        StringBuilder text = new StringBuilder();
        line(text, GAP, metricsTable, metricsTable.header(), widths);
        for (BenchScenarioResult row : results.rows()) {
            text.append(row.row());
            switch (row) {
                case BenchScenarioResult.Measured measured -> {
                    text.append('\n');
                    measured.figures().forEach(metric -> line(text, GAP, metricsTable, columns.cells(metric), widths));
                    measured.notes()
                            .forEach(note -> text.append(GAP + GAP).append(note).append('\n'));
                    for (LineChartData chartData : measured.curves()) {
                        if (!chartData.x().equals(LineChartData.TIME)) {
                            table(
                                    text.append(GAP).append(chartData.title()).append('\n'),
                                    BenchResultTable.of(chartData));
                        }
                    }
                    table(text, BenchResultTable.of(measured.footprints()));
                    if (!results.runOf(row).machine().equals(results.machine())) {
                        text.append(GAP + GAP)
                                .append(results.runOf(row).machine().line())
                                .append('\n');
                    }
                }
                case BenchScenarioResult.Skipped skipped ->
                    text.append(": skipped, ").append(skipped.reason()).append('\n');
                case BenchScenarioResult.Failed failed ->
                    text.append(": FAILED, ").append(failed.reason()).append('\n');
            }
        }
        return text.append(results.machine().line()).append('\n').toString();
    }

    private static void table(StringBuilder text, BenchResultTable table) {
        if (!table.lines().isEmpty()) {
            int[] widths = widths(table);
            line(text, GAP + GAP, table, table.header(), widths);
            table.lines().forEach(cells -> line(text, GAP + GAP, table, cells, widths));
        }
    }

    private static int[] widths(BenchResultTable table) {
        int[] widths = table.header().stream().mapToInt(String::length).toArray();
        for (List<String> cells : table.lines()) {
            Arrays.setAll(widths, i -> Math.max(widths[i], cells.get(i).length()));
        }
        return widths;
    }

    private static void line(
            StringBuilder text, String indent, BenchResultTable table, List<String> cells, int[] widths) {
        StringBuilder line = new StringBuilder(indent);
        for (int i = 0; i < widths.length; i++) {
            if (widths[i] > 0) {
                String padding = " ".repeat(widths[i] - cells.get(i).length());
                line.append(i < table.textColumns() ? cells.get(i) + padding : padding + cells.get(i))
                        .append(GAP);
            }
        }
        text.append(line.toString().stripTrailing()).append('\n');
    }
}
