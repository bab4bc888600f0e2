package io.synap.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.bench.system.MachineInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchmarkReportTest {
    private static final LineChartData CURVE = new LineChartData(
            "latency.p99",
            "Latency <script>",
            new LineChartData.Axis("throughput", "op/s", false),
            new LineChartData.Axis("p99", "ms", true),
            List.of(
                    new LineChartData.Line(
                            "synap", List.of(new LineChartData.Point(0, 0.1), new LineChartData.Point(60_000, 10))),
                    new LineChartData.Line(
                            "a|b",
                            List.of(new LineChartData.Point(30_000, 0), new LineChartData.Point(Double.NaN, 1)))));
    private static final BenchScenarioResult LATENCY = new BenchScenarioResult.Measured(
            "latency",
            List.of(),
            List.of(),
            List.of(CURVE),
            List.of(
                    new ResourceFootprint("synap", 200 << 20, 3 << 20, new ResourceFootprint.Pauses(4, 10, 5)),
                    new ResourceFootprint("redis", 100 << 20, 0, null)));

    @TempDir
    Path folder;

    @Test
    void resultsOfSeveralSuitesRoundTripThroughOneJsonFile() throws IOException {
        Path file = folder.resolve("all.json");
        BenchmarkReport report = report(BenchmarkSuite.KV, results(LATENCY));
        report.add(BenchmarkSuite.QUEUE, ExampleResults.amongSeveral());
        report.writeJson(file);

        assertThat(BenchmarkResultsFile.readSuites(file))
                .isEqualTo(Map.of(
                        BenchmarkSuite.KV, results(LATENCY), BenchmarkSuite.QUEUE, ExampleResults.amongSeveral()));
        assertThat(BenchmarkResultsFile.read(file).rows())
                .extracting(BenchScenarioResult::row)
                .containsExactly("latency", "everysec");
    }

    @Test
    void suiteOfLegacyResultsFileIsInferredFromItsCommandLine() throws IOException {
        Path file = Files.writeString(folder.resolve("old.json"), """
            {"format": 1, "command": "./synap bench queue --rows kv",
             "machine": {"processor": "p", "cores": 2, "kernel": "k", "jdk": "j", "peers": "r", "filesystem": "f", "date": "d"},
             "rows": [{"row": "everysec", "figures": [], "notes": ["n"]}]}
            """);

        assertThat(BenchmarkResultsFile.readSuites(file)).containsOnlyKeys(BenchmarkSuite.QUEUE);
        assertThat(BenchmarkResultsFile.read(file).rows())
                .containsExactly(new BenchScenarioResult.Measured("everysec", List.of(), List.of("n")));
    }

    @Test
    void indexHtmlIncludesSuitesWrittenByEarlierRuns() throws IOException {
        report(BenchmarkSuite.QUEUE, ExampleResults.amongSeveral()).writeFolder(folder);
        report(BenchmarkSuite.KV, ExampleResults.results()).writeFolder(folder);

        assertThat(folder.resolve("index.html"))
                .content()
                .contains("Benchmarks: queues", "Benchmarks: key-value store", "±3 %")
                .doesNotContain("✓", "✗");
        assertThat(folder.resolve("kv.html")).content().doesNotContain("Benchmarks: queues");
    }

    @Test
    void rerunningAScenarioReplacesItsEarlierFailedOrSkippedResults() throws IOException {
        BenchScenarioResult other = new BenchScenarioResult.Skipped("http", "no wrk");
        BenchSuiteResults first = results(
                new BenchScenarioResult.Skipped("latency", "x"),
                new BenchScenarioResult.Failed("latency with redis", "x"),
                other);

        assertThat(first.updatedBy(results(LATENCY)).rows()).containsExactly(LATENCY, other);
        MachineInfo larger = new MachineInfo("Some CPU", 16, "", "", "", "", "");
        assertThatThrownBy(() -> first.updatedBy(new BenchSuiteResults(larger, "", List.of())))
                .hasMessageContaining("different machines");
    }

    @Test
    void scenarioKeepsItsDateWhenAnotherScenarioIsRerun() throws IOException {
        MachineInfo later = new MachineInfo("Some CPU", 2, "", "", "", "", "2026-03-04");
        BenchSuiteResults again = new BenchSuiteResults(
                later, "again", List.of(new BenchScenarioResult.Measured("restart", List.of(), List.of())));
        Path page = folder.resolve("benchmarks.md");
        BenchmarkReport both = report(BenchmarkSuite.KV, ExampleResults.results());
        both.writeManual(folder);

        report(BenchmarkSuite.KV, again).writeManual(folder);

        String updated = Files.readString(page);
        assertThat(updated)
                .containsPattern("## p64[^#]*2,000,000[^#]*2026-01-02.\\s+## restart[^#]*2026-03-04")
                .containsOnlyOnce("## Method")
                .doesNotContain("- a note");

        // Combining the stored results gives the same page.
        both.add(BenchmarkSuite.KV, again);
        both.writeJson(folder.resolve("kv.json"));
        BenchmarkReport stored = new BenchmarkReport();
        stored.read(folder);
        stored.writeMarkdown(page);
        assertThat(page).hasContent(updated);
    }

    @Test
    void noisierResultsArePrintedWithFewerSignificantDigits() {
        assertThat(NumberFormatter.format(BenchSamples.of(150_000, 171_435, 198_000)))
                .isEqualTo("170,000");
        assertThat(NumberFormatter.format(BenchSamples.of(170_000, 171_435, 172_000)))
                .isEqualTo("171,000");
        assertThat(NumberFormatter.format(BenchSamples.of(0.9, 0.998, 1.1))).isEqualTo("1.0");
        assertThat(NumberFormatter.format(BenchSamples.of(580_113))).isEqualTo("580,113");
    }

    @Test
    void pageOmitsAFigureWhoseSpreadExceedsItsValue() {
        BenchSamples steady = BenchSamples.of(1, 2, 5);
        BenchSamples unstable = BenchSamples.of(1, 2, 6);
        List<BenchmarkMetric> metrics = List.of(
                latency("ours", unstable, steady),
                latency("theirs", steady, unstable),
                latency("none", steady, steady));
        BenchSuiteResults results = results(new BenchScenarioResult.Measured("tail", metrics, List.of()));

        assertThat(MarkdownResultsWriter.render(BenchmarkSuite.KV, results, "chart.svg"))
                .contains(
                        "| ours | unit | unstable |  | 2.0 | ±100 % | – |",
                        "| theirs | unit | 2.0 | ±100 % | unstable |  | – |",
                        "| none | unit | 2.0 | ±100 % | 2.0 | ±100 % | 1.0 × |");
    }

    private static BenchmarkMetric latency(String id, BenchSamples ours, BenchSamples theirs) {
        return ExampleResults.figure(id, MetricDirection.LOWER, PerformanceTarget.none(), ours, theirs);
    }

    @Test
    void markupInErrorMessagesAndChartTitlesIsEscaped() throws IOException {
        BenchmarkReport report =
                report(BenchmarkSuite.KV, results(LATENCY, new BenchScenarioResult.Failed("p1", "<script>\n# [a](b)")));
        report.writeManual(folder);
        report.writeHtml(folder.resolve("page.html"));

        assertThat(folder.resolve("page.html"))
                .content()
                .doesNotContain("<script")
                .contains("&lt;script&gt;");
        assertThat(folder.resolve("benchmarks.md"))
                .content()
                .contains(
                        "Failed: \\<script> # \\[a\\](b).",
                        "| a\\|b |",
                        "](benchmarks-latency-p99.svg)",
                        "| synap | 200 | 3.0 | 4 | 10 | 5 |");
        assertThat(folder.resolve("benchmarks-latency-p99.svg")).content().doesNotContain("<script");
    }

    @Test
    void lineChartOmitsNanValuesAndZerosOnALogarithmicAxis() {
        assertThat(SvgLineChart.render(CURVE))
                .contains("points='72.0,308.0 572.0,48.0 '", "points=''", ">60 k<", ">0.1<")
                .doesNotContain("NaN");
        assertThat(SvgLineChart.render(new LineChartData("", "", CURVE.x(), CURVE.y(), List.of())))
                .doesNotContain("NaN");
    }

    @Test
    void axisTicksAreRoundNumbersThatEncloseTheValues() {
        assertThat(ChartAxisScale.of(DoubleStream.of(25, 400).summaryStatistics(), true)
                        .marks())
                .containsExactly(20.0, 50.0, 100.0, 200.0, 500.0);
        assertThat(ChartAxisScale.of(DoubleStream.of(10, 9_000).summaryStatistics(), true)
                        .marks())
                .containsExactly(10.0, 100.0, 1e3, 1e4);
        assertThat(ChartAxisScale.of(DoubleStream.of(-3, 7).summaryStatistics(), false)
                        .marks())
                .containsExactly(-4.0, -2.0, 0.0, 2.0, 4.0, 6.0, 8.0);
    }

    private static BenchSuiteResults results(BenchScenarioResult... rows) {
        return new BenchSuiteResults(ExampleResults.results().machine(), "./synap bench kv", List.of(rows));
    }

    private static BenchmarkReport report(BenchmarkSuite suite, BenchSuiteResults results) throws IOException {
        BenchmarkReport report = new BenchmarkReport();
        report.add(suite, results);
        return report;
    }
}
