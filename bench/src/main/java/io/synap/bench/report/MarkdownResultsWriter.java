package io.synap.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Writes the results as a document for {@code docs/}. Thread-safe, no state. */
public final class MarkdownResultsWriter {
    /** The end of the method of every suite. */
    static final String COMMON_METHOD = """
        - Servers that take turns do so in reverse order in every second round. The percentage after a median is its
          spread: half the distance between the smallest and the greatest round. It needs two rounds.
        - The table of servers below a row covers the whole row with its warm-up: the peak of resident memory (`VmHWM`),
          the size of the data folder at the end, and the pauses in the GC log of a JVM. A faster server has done more
          work in the same time.
        """;

    private MarkdownResultsWriter() {}

    /** @param chartFile the name of the chart of ratios; see {@link #charts} */
    public static String render(BenchmarkSuite suite, BenchSuiteResults results, String chartFile) {
        BenchResultColumns columns = BenchResultColumns.of(results);
        StringBuilder text = new StringBuilder("# ").append(suite.heading()).append("\n\n");
        text.append(escape(results.subject()))
                .append(", measured with `")
                .append(results.command().replaceAll("[`\\s]+", " "))
                .append("`.\n\n");
        text.append(escape(results.machine().line())).append(".\n\n");
        if (SvgBarChart.hasBars(results)) {
            text.append("![Ratios: throughput and server CPU](")
                    .append(chartFile)
                    .append(")\n\n");
        }
        for (BenchScenarioResult row : results.rows()) {
            text.append("## ").append(escape(row.row())).append("\n\n");
            switch (row) {
                case BenchScenarioResult.Measured measured -> {
                    table(text, columns.table(measured.figures()));
                    measured.notes()
                            .forEach(note ->
                                    text.append("- ").append(escape(note)).append('\n'));
                    text.append(measured.notes().isEmpty() ? "" : "\n");
                    for (LineChartData curve : measured.curves()) {
                        text.append("![%s](%s)\n\n".formatted(escape(curve.title()), file(chartFile, curve)));
                        table(text, BenchResultTable.of(curve));
                    }
                    table(text, BenchResultTable.of(measured.footprints()));
                }
                case BenchScenarioResult.Skipped skipped ->
                    text.append("Skipped: ").append(escape(skipped.reason())).append(".\n\n");
                case BenchScenarioResult.Failed failed ->
                    text.append("Failed: ").append(escape(failed.reason())).append(".\n\n");
            }
        }
        return text.append("## Method\n\n")
                .append(suite.method())
                .append(COMMON_METHOD)
                .toString();
    }

    /** The pictures that the document shows, by the names of their files. */
    static Map<String, String> charts(BenchSuiteResults results, String chartFile) {
        Map<String, String> charts = new LinkedHashMap<>();
        if (SvgBarChart.hasBars(results)) {
            charts.put(chartFile, SvgBarChart.render(results));
        }
        results.curves().forEach(curve -> charts.put(file(chartFile, curve), SvgLineChart.render(curve)));
        return charts;
    }

    private static String file(String chartFile, LineChartData curve) {
        return chartFile.replaceFirst("\\.svg$", "") + "-" + curve.id().replaceAll("[^A-Za-z0-9]+", "-") + ".svg";
    }

    private static void table(StringBuilder text, BenchResultTable table) {
        if (!table.lines().isEmpty()) {
            line(text, table.header());
            text.append("|---".repeat(table.textColumns()))
                    .append("|--:".repeat(table.header().size() - table.textColumns()))
                    .append("|\n");
            table.lines().forEach(cells -> line(text, cells));
            text.append('\n');
        }
    }

    private static void line(StringBuilder text, List<String> cells) {
        text.append(cells.stream().map(MarkdownResultsWriter::escape).collect(Collectors.joining(" | ", "| ", " |\n")));
    }

    /** Reasons of failures contain the output of servers. */
    private static String escape(String text) {
        return text.replaceAll("\\s+", " ").replaceAll("[\\\\`*<|\\[\\]]", "\\\\$0");
    }
}
