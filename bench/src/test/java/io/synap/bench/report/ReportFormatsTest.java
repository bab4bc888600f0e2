package io.synap.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportFormatsTest {
    @Test
    void textReportPrintsBenchmarkResultsInAlignedColumns() {
        assertThat(TextResultsWriter.render(ExampleResults.results())).isEqualTo("""
              metric                      unit           Synap          Redis   ratio    target
            p64
              SET, pipeline 64            op/s       2,000,000  ±3 %  800,000   2.5 ×  ≥ 2.00 ×  ✓
              SET, pipeline 64            µs CPU/op      0.650              1  0.65 ×  ≤ 0.60 ×  ✗
            restart
              empty start <first answer>  ms               612              –       –   ≤ 1,500  ✓
                a note
            http: skipped, wrk is not installed
            always: FAILED, error reply: ERR full
            Some CPU, 2 cores, Linux 6.1, JDK Temurin 25.0.3, Redis 7.0.15, data on ext4, 2026-01-02
            """);
    }

    @Test
    void resultLinesNameTheCompetitorWhenThereAreSeveral() {
        assertThat(TextResultsWriter.render(ExampleResults.amongSeveral())).isEqualTo("""
              metric                                    unit     Synap     peer  ratio  target
            everysec
              publish, receive, ack vs RabbitMQ quorum  msg/s  400,000   20,000   20 ×
              publish, receive, ack vs NATS JetStream   msg/s  400,000  100,000  4.0 ×
              queue.memory.bytes                        unit       171        –      –   ≤ 180  ✓
            Some CPU, 2 cores, Linux 6.1, JDK Temurin 25.0.3, Redis 7.0.15, data on ext4, 2026-01-02
            """);
        assertThat(SvgBarChart.render(ExampleResults.amongSeveral()))
                .contains("Throughput, each peer = 1 (longer is better)", "publish, receive, ack vs NATS JetStream");
        assertThat(MarkdownResultsWriter.render(BenchmarkSuite.QUEUE, ExampleResults.amongSeveral(), "queues.svg"))
                .contains("| publish, receive, ack vs RabbitMQ quorum |");
    }

    @Test
    void barChartMatchesGoldenFile() throws IOException {
        assertThat(SvgBarChart.render(ExampleResults.results())).isEqualTo(golden("chart.svg"));
    }

    @Test
    void markdownContainsTablesNotesAndMethodSection() {
        String document = MarkdownResultsWriter.render(BenchmarkSuite.KV, ExampleResults.results(), "benchmarks.svg");

        assertThat(document)
                .startsWith("# Benchmarks: key-value store\n")
                .contains("`./synap bench kv`", "![Ratios: throughput and server CPU](benchmarks-p64.svg)")
                .contains("| SET, pipeline 64 | op/s | 2,000,000 | ±3 % | 800,000 |  | 2.5 × |\n")
                .contains("- a note\n", "Skipped: wrk is not installed.\n", "Failed: error reply: ERR full.\n")
                .contains("## Method\n");
    }

    @Test
    void markdownOmitsChartWhenThereAreNoCompetitorResults() {
        BenchSuiteResults alone = new BenchSuiteResults(
                ExampleResults.results().machine(),
                "./synap bench ws",
                List.of(new BenchScenarioResult.Skipped("queue", "no queues")));

        assertThat(MarkdownResultsWriter.render(BenchmarkSuite.WEBSOCKET, alone, "ws.svg"))
                .startsWith("# Benchmarks: WebSockets\n")
                .doesNotContain(".svg");
    }

    @Test
    void resultsRoundTripThroughJson(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("results.json");
        BenchmarkResultsFile.write(ExampleResults.results(), file);

        assertThat(BenchmarkResultsFile.read(file)).isEqualTo(ExampleResults.results());
    }

    @Test
    void legacyResultsFileWithRedisAsOnlyCompetitorIsReadable(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("results.json");
        BenchmarkResultsFile.write(ExampleResults.results(), file);
        String older = Files.readString(file)
                .replace("\"peers\" :", "\"redis\" :")
                .replaceAll("\"peer\" : \"Redis\",\\s*", "");
        Files.writeString(file, older);

        assertThat(older).doesNotContain("peer");
        assertThat(BenchmarkResultsFile.read(file)).isEqualTo(ExampleResults.results());
    }

    private static String golden(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(ReportFormatsTest.class.getResourceAsStream(name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
