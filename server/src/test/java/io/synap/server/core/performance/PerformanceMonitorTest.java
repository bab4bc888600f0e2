package io.synap.server.core.performance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.extension.metrics.ServerMetricSource.Metric;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.HistogramSnapshot;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import java.time.Clock;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the monitor with default settings and a fake server probe. */
class PerformanceMonitorTest {
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 16 << 20));
    private final DataNode node = new DataNode(
            engine,
            null,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final FakePerformanceProbe server = new FakePerformanceProbe();
    private final PerformanceMonitor monitor = new PerformanceMonitor(
            SynapConfig.defaults().performance(), true, server, node.records(), Clock.systemUTC(), _ -> {});

    @AfterEach
    void close() {
        monitor.close();
        node.records().close();
        engine.close();
    }

    private static JsonNode json(CompletionStage<?> answer) {
        return SnakeCaseJson.MAPPER.valueToTree(answer.toCompletableFuture().join());
    }

    private List<String> findings() {
        return json(monitor.overview())
                .get("findings")
                .valueStream()
                .map(each ->
                        each.get("level").asText() + ": " + each.get("summary").asText())
                .toList();
    }

    private void pass(int steps, int cpuPercent, int loopPercent) {
        for (int step = 0; step < steps; step++) {
            server.pass(cpuPercent, loopPercent);
            monitor.recordSample();
        }
    }

    private HistogramSnapshot record(String type, String name, Map<String, String> labels, Double... values) {
        return monitor.customMetrics()
                .record(new CustomMetrics.Change(name, type, "", List.of(), labels, List.of(values)));
    }

    @Test
    void severityOfLatencyRegressionDependsOnPercentageAboveBaseline() {
        server.run("kv.get", 30, 12);
        server.run("kv.set", 30, 12.1);
        server.run("kv.incr", 30, 12.6);
        server.run("kv.mget", 30, 15.1);

        pass(6, 1, 1);
        assertThat(findings())
                .containsExactly(
                        "critical: kv.mget takes 15.1 ms, 51 % more than its baseline of 10 ms",
                        "error: kv.incr takes 12.6 ms, 26 % more than its baseline of 10 ms",
                        "warning: kv.set takes 12.1 ms, 21 % more than its baseline of 10 ms");
        pass(1, 1, 1);
        assertThat(findings()).isEmpty();
    }

    @Test
    void tooFewSamplesOrSubMillisecondLatencyRaiseNoRegression() {
        json(monitor.setBaseline("kv.set", 0.002));
        server.run("kv.get", 29, 900);
        server.run("kv.set", 1000, 0.9);

        assertThat(findings()).isEmpty();
        assertThat(monitor.metrics()).extracting(Metric::metric).doesNotContain("regression");
        server.run("kv.get", 1, 900);
        assertThat(findings()).singleElement().asString().contains("kv.get");
    }

    @Test
    void highCpuUsageIsNotReportedDuringFirstSamplingWindowAfterStartup() {
        pass(6, 85, 99);
        assertThat(findings()).isEmpty();

        pass(1, 85, 99);
        assertThat(findings())
                .containsExactly(
                        "critical: an event loop is busy 99 % of the time",
                        "warning: the process uses 85 % of the processors");
    }

    @Test
    void fullMemoryIsReportedOnlyIfEvictionIsOffWhileFullDiskIsAlwaysReported() {
        server.data = new PerformanceProbe.Usage(99, 100);
        server.evicts = true;
        server.disk = new PerformanceProbe.Usage(91, 100);
        assertThat(findings()).containsExactly("warning: the disk is 91 % full");

        server.evicts = false;
        assertThat(findings()).first().isEqualTo("critical: the data uses 99 % of its limit");
    }

    @Test
    void errorRateIsReportedOnlyAboveAMinimumRequestCount() {
        server.requests = 29;
        server.faults = 3;
        assertThat(findings()).isEmpty();

        server.requests = 50;
        assertThat(findings()).containsExactly("warning: 6 % of 50 requests have failed because of the server");
    }

    @Test
    void resourceUsageHistoryRetainsOneHourOfSamples() {
        pass(400, 10, 20);
        pass(1, 30, 20);

        JsonNode history = json(monitor.overview()).get("history");
        assertThat(history).hasSize(360);
        assertThat(history.at("/359/cpu_percent").asDouble()).isEqualTo(30);
    }

    @Test
    void noLatencyBaselineIsCapturedForBlockingOrRarelyCalledCommands() {
        server.run("queue.publish", 30, 2);
        server.run("queue.receive", 30, 800);
        server.run("GET /api/v1/changes", 30, 800);
        server.run("kv.get", 29, 1);

        assertThat(json(monitor.captureBaselines(null)).findValuesAsText("operation"))
                .containsExactly("queue.publish");
        server.run("queue.publish", 30, 6);
        assertThat(findings())
                .containsExactly("critical: queue.publish takes 4 ms, 100 % more than its baseline of 2 ms");
        assertThat(json(monitor.resetBaselines(null)).get("removed").asInt()).isOne();
        assertThat(findings()).isEmpty();
    }

    @Test
    void concurrentlyAddedLatencyBaselinesAreAllStoredUpToTheMaximumCount() {
        IntStream.range(0, 200)
                .mapToObj(i -> monitor.setBaseline("custom.step" + i + "_ms", 1))
                .toList()
                .forEach(PerformanceMonitorTest::json);

        assertThatThrownBy(() -> json(monitor.setBaseline("kv.get", 1))).hasMessageContaining("at most 200");
        assertThat(json(monitor.resetBaselines(null)).get("removed").asInt()).isEqualTo(200);
    }

    @Test
    void customHistogramGetsTheDefaultLatencyBaselineThatMatchesItsNamePrefix() {
        Double[] slow = Collections.nCopies(15, 0.008).toArray(Double[]::new);
        record("histogram", "validation_seconds", Map.of("form", "a"), slow);
        record("histogram", "validation_seconds", Map.of("form", "b"), slow);

        assertThat(findings())
                .containsExactly("critical: custom.validation_seconds takes 8 ms, 60 % more than its baseline of 5 ms");
    }

    @Test
    void counterIncreaseIsCorrectAfterDeleteAndRecreate() {
        record("counter", "orders_total", Map.of(), 100.0);
        pass(7, 1, 1);
        record("counter", "orders_total", Map.of(), 3.0);
        assertThat(monitor.metrics()).extracting(Metric::summary).contains("orders_total has grown by 3");

        assertThat(monitor.customMetrics().delete("orders_total")).isTrue();
        record("counter", "orders_total", Map.of(), 2.0);
        assertThat(monitor.metrics()).extracting(Metric::summary).contains("orders_total has grown by 2");
    }

    @Test
    void customMetricThatIsInvalidInPrometheusIsRejected() {
        record("gauge", "load", Map.of(), -1.0);

        Map.<String, Runnable>of(
                        "lower-case", () -> record("gauge", "a-b", Map.of(), 1.0),
                        "ends with _total", () -> record("counter", "orders", Map.of(), 1.0),
                        "reserves", () -> record("gauge", "load_sum", Map.of(), 1.0),
                        "confused", () -> record("counter", "load_total", Map.of(), 1.0),
                        "is a gauge", () -> record("histogram", "load", Map.of(), 1.0),
                        "from 0", () -> record("counter", "orders_total", Map.of(), -1.0),
                        "1e18", () -> record("gauge", "load", Map.of(), Double.POSITIVE_INFINITY),
                        "not le", () -> record("histogram", "size", Map.of("le", "1"), 1.0),
                        "one line", () -> record("gauge", "load", Map.of("a", "\ud800"), 1.0))
                .forEach((reason, wrong) -> assertThatThrownBy(wrong::run).hasMessageContaining(reason));
        assertThat(monitor.customMetrics().all())
                .extracting(CustomMetrics.Metric::name)
                .containsExactly("load");
    }

    @Test
    void seriesLimitRejectsNewSeriesButAllowsUpdates() {
        IntStream.range(0, 1000).forEach(user -> record("counter", "visits_total", Map.of("user", "u" + user), 1.0));

        assertThatThrownBy(() -> record("gauge", "load", Map.of(), 1.0)).hasMessageContaining("custom_series_max");
        assertThat(record("counter", "visits_total", Map.of("user", "u1", "shop", ""), 1.0)
                        .sum())
                .isEqualTo(2);
        assertThat(monitor.customMetrics().delete("visits_total")).isTrue();
        assertThat(record("gauge", "load", Map.of(), 1.0).sum()).isOne();
    }

    @Test
    void htmlPageEscapesLabelValues() {
        record("gauge", "load", Map.of("host", "<script>{}"), 1.0);
        pass(2, 1, 1);

        assertThat(json(monitor.htmlReport()).asText())
                .contains("host=&lt;script&gt;{}", "<polyline")
                .doesNotContain("<script");
    }
}
