package io.synap.bench.report;

import static io.synap.bench.report.SvgBarChart.escape;

import java.util.List;
import java.util.Map;

/** Writes the results of any number of suites as one page, which has no scripts and loads nothing. Thread-safe, no state. */
final class HtmlResultsWriter {
    private static final String HEAD = """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
        <title>Synap benchmarks</title>
        <style>
          :root { color-scheme: light dark; }
          body { font: 15px/1.5 system-ui, sans-serif; max-width: 62rem; margin: 0 auto; padding: 1rem;
            color: light-dark(#24292f, #e6edf3); background: light-dark(#fff, #0d1117); }
          h2 { margin-top: 3rem; border-bottom: 2px solid #8c959f; }
          a { color: light-dark(#0969da, #6ea8fe); }
          svg { display: block; max-width: 100%; height: auto; }
          .table { overflow-x: auto; margin: 0.75rem 0; }
          table { border-collapse: collapse; font-variant-numeric: tabular-nums; }
          th, td { padding: 0.2rem 0.6rem; border-bottom: 1px solid #8c959f55; text-align: left; }
          .number { text-align: right; white-space: nowrap; }
          .note, summary { color: light-dark(#57606a, #adbac7); }
          summary { cursor: pointer; }
          .failed { color: light-dark(#cf222e, #ff7b72); }
          pre { white-space: pre-wrap; }
          pre, code { overflow-wrap: anywhere; }
        </style>
        <h1>Synap benchmarks</h1>
        """;

    private HtmlResultsWriter() {}

    static String render(Map<BenchmarkSuite, BenchSuiteResults> suites) {
        StringBuilder html = new StringBuilder(HEAD).append("<nav><ul>\n");
        suites.forEach((suite, results) ->
                html.append("<li><a href=\"#%s\">%s</a>: %s\n".formatted(suite.id(), suite.id(), summary(results))));
        html.append("</ul></nav>\n");
        suites.forEach((suite, results) -> appendSuite(html, suite, results));
        return html.append("</html>\n").toString();
    }

    private static String summary(BenchSuiteResults results) {
        return results.metrics().count() + " figures"
                + (results.failed() ? ", <span class=\"failed\">with failed rows</span>" : "");
    }

    private static void appendSuite(StringBuilder html, BenchmarkSuite suite, BenchSuiteResults results) {
        html.append("<h2 id=\"%s\">%s</h2>\n".formatted(suite.id(), escape(suite.heading())));
        if (SvgBarChart.hasBars(results)) {
            html.append(SvgBarChart.render(results));
        }
        for (BenchScenarioResult row : results.rows()) {
            html.append("<h3>").append(escape(row.row())).append("</h3>\n");
            BenchSuiteResults.Run run = results.runOf(row);
            html.append("<p class=\"note\"><code>%s</code> on %s.</p>\n"
                    .formatted(escape(run.command()), escape(run.machine().line())));
            switch (row) {
                case BenchScenarioResult.Measured measured ->
                    appendMeasured(html, BenchResultColumns.of(results), measured);
                case BenchScenarioResult.Skipped skipped ->
                    html.append("<p class=\"note\">Skipped: ")
                            .append(escape(skipped.reason()))
                            .append(".</p>\n");
                case BenchScenarioResult.Failed failed ->
                    html.append("<pre class=\"failed\">Failed: ")
                            .append(escape(failed.reason()))
                            .append("</pre>\n");
            }
        }
        html.append("<details><summary>Method</summary><ul>")
                .append(markdownToListItems(suite.methodology() + MarkdownResultsWriter.COMMON_METHODOLOGY))
                .append("</ul></details>\n");
    }

    private static void appendMeasured(
            StringBuilder html, BenchResultColumns columns, BenchScenarioResult.Measured row) {
        appendTable(html, columns.pageTable(row.figures()));
        row.notes()
                .forEach(note ->
                        html.append("<p class=\"note\">").append(escape(note)).append("</p>\n"));
        for (LineChartData chartData : row.curves()) {
            appendTable(
                    html.append(SvgLineChart.render(chartData)).append("<details><summary>Points</summary>"),
                    BenchResultTable.of(chartData));
            html.append("</details>\n");
        }
        appendTable(html, BenchResultTable.of(row.footprints()));
    }

    private static void appendTable(StringBuilder html, BenchResultTable table) {
        if (!table.lines().isEmpty()) {
            appendRow(html.append("<div class=\"table\"><table>\n"), "th", table, table.header());
            table.lines().forEach(cells -> appendRow(html, "td", table, cells));
            html.append("</table></div>\n");
        }
    }

    private static void appendRow(StringBuilder html, String tag, BenchResultTable table, List<String> cells) {
        html.append("<tr>");
        for (int i = 0; i < cells.size(); i++) {
            html.append('<')
                    .append(tag)
                    .append(i < table.textColumns() ? ">" : " class=\"number\">")
                    .append(escape(cells.get(i)));
        }
        html.append('\n');
    }

    /** Converts a Markdown list to HTML list items. Code and emphasis are preserved, and links become plain text. */
    private static String markdownToListItems(String markdown) {
        return escape(markdown)
                .replaceAll("(?m)^ *- ", "<li>")
                .replaceAll("`([^`]+)`", "<code>$1</code>")
                .replaceAll("\\*\\*([^*]+)\\*\\*", "<b>$1</b>")
                .replaceAll("(?<= )\\*(\\w+)\\*", "<i>$1</i>")
                .replaceAll("\\[([^\\]]+)]\\([^)]+\\)", "$1");
    }
}
