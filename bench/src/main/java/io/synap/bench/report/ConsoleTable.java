package io.synap.bench.report;

import java.util.Arrays;
import java.util.List;

/** Writes the results as aligned text: titles and units on the left, numbers on the right. Thread-safe, no state. */
public final class ConsoleTable {
    private static final String GAP = "  ";

    private ConsoleTable() {}

    public static String render(SuiteResults results) {
        ResultColumns columns = ResultColumns.of(results);
        ResultTable all = columns.table(results.figures().toList());
        int[] widths = widths(all);
        StringBuilder text = new StringBuilder();
        line(text, GAP, all, all.header(), widths);
        for (BenchmarkRowResult row : results.rows()) {
            text.append(row.row());
            switch (row) {
                case BenchmarkRowResult.Measured measured -> {
                    text.append('\n');
                    measured.figures().forEach(figure -> line(text, GAP, all, columns.cells(figure), widths));
                    measured.notes()
                            .forEach(note -> text.append(GAP + GAP).append(note).append('\n'));
                    for (LineChartData curve : measured.curves()) {
                        if (!curve.x().equals(LineChartData.TIME)) {
                            table(text.append(GAP).append(curve.title()).append('\n'), ResultTable.of(curve));
                        }
                    }
                    table(text, ResultTable.of(measured.footprints()));
                }
                case BenchmarkRowResult.Skipped skipped ->
                    text.append(": skipped, ").append(skipped.reason()).append('\n');
                case BenchmarkRowResult.Failed failed ->
                    text.append(": FAILED, ").append(failed.reason()).append('\n');
            }
        }
        return text.append(results.machine().line()).append('\n').toString();
    }

    private static void table(StringBuilder text, ResultTable table) {
        if (!table.lines().isEmpty()) {
            int[] widths = widths(table);
            line(text, GAP + GAP, table, table.header(), widths);
            table.lines().forEach(cells -> line(text, GAP + GAP, table, cells, widths));
        }
    }

    private static int[] widths(ResultTable table) {
        int[] widths = table.header().stream().mapToInt(String::length).toArray();
        for (List<String> cells : table.lines()) {
            Arrays.setAll(widths, i -> Math.max(widths[i], cells.get(i).length()));
        }
        return widths;
    }

    private static void line(StringBuilder text, String indent, ResultTable table, List<String> cells, int[] widths) {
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
