package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** The latency at a fixed request rate, with and without a snapshot in progress. Confined to the measuring thread. */
final class SnapshotLatencyBenchmark implements BenchmarkRow {
    private static final int LOAD_CONNECTIONS = 4;
    private static final int CONNECTIONS = 16;
    private static final double NANOS_PER_MILLI = 1e6;
    /** With fewer samples the 99.9th percentile is not reliable. */
    private static final long SAMPLES_WANTED = 10_000;

    private static final Map<String, Double> PERCENTILES = Map.of("p50", 50.0, "p99", 99.0, "p999", 99.9, "max", 100.0);
    private static final List<String> SHOWN = List.of("p50", "p99", "p999", "max");

    @Override
    public String name() {
        return "snapshot";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        List<String> notes = new ArrayList<>();
        // Redis refuses BGSAVE while it rewrites its log, and the rewrite would be another fork.
        try (ServersUnderTest serversUnderTest = stage.start(
                stage.sources(),
                PersistenceMode.EVERYSEC,
                options -> options.withRedisOptions("--auto-aof-rewrite-percentage", "0"))) {
            for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                BenchmarkSanityChecks.requireEmpty(server);
                ClosedLoopGenerator.load(server.port(), 0, stage.settings().keys(), LOAD_CONNECTIONS);
                BenchmarkSanityChecks.requireLoaded(server, stage.settings().keys());
                stage.say(server.name() + " loaded");
            }
            for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                // The results are ignored: this warms up the server, and lets the disk finish writing the loaded data.
                var _ = new OpenLoopGenerator(plan(stage, server))
                        .run(MeasurementWindow.of(stage.settings().steady()));
            }
            for (int round = 0; round < stage.settings().rounds(); round++) {
                for (BenchServer server : stage.turns(round, serversUnderTest.all())) {
                    round(stage, server, samples, notes);
                }
            }
            for (BenchServer server : stage.turns(0, serversUnderTest.all())) {
                BenchmarkSanityChecks.requireLoaded(server, stage.settings().keys());
            }
        }
        return new BenchmarkRowResult.Measured(
                name(), figures(stage, samples), notes.stream().distinct().toList());
    }

    private static OpenLoopGenerator.Plan plan(BenchmarkEnvironment stage, BenchServer server) {
        return new OpenLoopGenerator.Plan(
                server.port(),
                stage.settings().requestsPerSecond(),
                CONNECTIONS,
                stage.settings().keys());
    }

    private static void round(
            BenchmarkEnvironment stage, BenchServer server, SampleCollector samples, List<String> notes)
            throws IOException {
        OpenLoopGenerator.Plan plan = plan(stage, server);
        OpenLoopGenerator.Outcome steady = new OpenLoopGenerator(plan)
                .run(MeasurementWindow.of(stage.settings().steady()));
        BackgroundTaskTimer<Double> window =
                new BackgroundTaskTimer<>("taking a snapshot", () -> BenchmarkSnapshotTrigger.take(server));
        BenchmarkSnapshotTrigger.awaitNextSecond(server);
        OpenLoopGenerator.Outcome during = new OpenLoopGenerator(plan).run(window);
        samples.add(server.name(), "snapshot.seconds", window.result());
        keep(samples, server, "steady", steady.latencyNanos());
        keep(samples, server, "during", during.latencyNanos());
        for (String percentile : SHOWN) {
            samples.add(
                    server.name(),
                    "snapshot.stretch." + percentile,
                    millis(during.latencyNanos(), percentile) / millis(steady.latencyNanos(), percentile));
        }
        judgeGenerator(server, steady, notes);
        judgeGenerator(server, during, notes);
        stage.say(String.format(
                Locale.ROOT,
                "%-5s p99.9 %.2f ms steady, %.2f ms during a snapshot of %.1f s; generator %.2f cores",
                server.name(),
                millis(steady.latencyNanos(), "p999"),
                millis(during.latencyNanos(), "p999"),
                window.result(),
                during.generatorCores()));
    }

    private static void keep(SampleCollector samples, BenchServer server, String phase, Histogram latency) {
        for (String percentile : SHOWN) {
            samples.add(server.name(), "snapshot." + phase + "." + percentile, millis(latency, percentile));
        }
    }

    private static double millis(Histogram latency, String percentile) {
        return latency.getValueAtPercentile(PERCENTILES.getOrDefault(percentile, 100.0)) / NANOS_PER_MILLI;
    }

    private static void judgeGenerator(BenchServer server, OpenLoopGenerator.Outcome outcome, List<String> notes) {
        long samples = outcome.latencyNanos().getTotalCount();
        if (samples < SAMPLES_WANTED) {
            notes.add("%s: a window had only %d requests".formatted(server.name(), samples));
        }
        if (millis(outcome.latenessNanos(), "p999") > millis(outcome.latencyNanos(), "p999") / 2) {
            notes.add(server.name() + ": the generator's delays are more than half of a p99.9");
        }
    }

    private static List<BenchmarkMetric> figures(BenchmarkEnvironment stage, SampleCollector samples) {
        List<BenchmarkMetric> figures = new ArrayList<>();
        String rate = String.format(Locale.ROOT, "%,.0f/s", stage.settings().requestsPerSecond());
        for (String percentile : SHOWN) {
            String shown = percentile.equals("p999") ? "p99.9" : percentile;
            add(figures, samples, "snapshot.steady." + percentile, rate + " steady, " + shown, "ms");
            add(figures, samples, "snapshot.during." + percentile, rate + " in snapshot, " + shown, "ms");
            add(figures, samples, "snapshot.stretch." + percentile, "in snapshot / steady, " + shown, "×");
        }
        figures.add(samples.unguarded("snapshot.seconds", "snapshot taken in", "s", MetricDirection.LOWER));
        return samples.forEachPeer(figures);
    }

    private static void add(
            List<BenchmarkMetric> figures, SampleCollector samples, String id, String title, String unit) {
        boolean steadyEnough = id.endsWith("p50");
        figures.add(
                steadyEnough
                        ? samples.figure(id, title, unit, MetricDirection.LOWER)
                        : samples.unguarded(id, title, unit, MetricDirection.LOWER));
    }
}
