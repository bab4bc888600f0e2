package io.synap.bench.row;

import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** The latency at a fixed request rate, with and without a snapshot in progress. Confined to the measuring thread. */
public final class SnapshotLatencyBenchmark implements BenchmarkScenario {
    private static final int LOAD_CONNECTIONS = 4;
    private static final int CONNECTIONS = 16;
    private static final double NANOS_PER_MILLI = 1e6;
    /** With fewer samples the 99.9th percentile is not reliable. */
    private static final long SAMPLES_MIN = 10_000;

    private static final Map<String, Double> PERCENTILES = Map.of("p50", 50.0, "p99", 99.0, "p999", 99.9, "max", 100.0);
    private static final List<String> REPORTED_PERCENTILES = List.of("p50", "p99", "p999", "max");

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        // Redis refuses BGSAVE while it rewrites its log, and the rewrite would be another fork.
        List<BenchServer> servers = env.start(
                env.providers(),
                BenchPersistenceMode.EVERYSEC,
                options -> options.withRedisOptions("--auto-aof-rewrite-percentage", "0"));
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            BenchmarkSanityChecks.requireEmpty(server);
            ClosedLoopGenerator.load(server.port(), 0, env.settings().keys(), LOAD_CONNECTIONS);
            BenchmarkSanityChecks.requireLoaded(server, env.settings().keys());
            env.printProgress("%s loaded", server.name());
        }
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            // The results are ignored: this warms up the server, and lets the disk finish writing the loaded data.
            var _ = new OpenLoopGenerator(plan(env, server))
                    .run(MeasurementWindow.of(env.settings().steady()));
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchServer server : env.inRoundOrder(round, servers)) {
                measureRound(env, server);
            }
        }
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            BenchmarkSanityChecks.requireLoaded(server, env.settings().keys());
        }
    }

    /** Returns the collector of one percentile. Only the median is stable enough to be checked for regressions. */
    private static BenchSampleCollector metric(
            BenchmarkEnvironment env, String phase, String percentile, String title, String unit) {
        String label = percentile.equals("p999") ? "p99.9" : percentile;
        BenchSampleCollector metric =
                env.versusRedis("snapshot." + phase + "." + percentile, title + ", " + label, unit);
        return percentile.equals("p50") ? metric : metric.unguarded();
    }

    private static OpenLoopGenerator.Plan plan(BenchmarkEnvironment env, BenchServer server) {
        return new OpenLoopGenerator.Plan(
                server.port(),
                env.settings().requestsPerSecond(),
                CONNECTIONS,
                env.settings().keys());
    }

    private static void measureRound(BenchmarkEnvironment env, BenchServer server) throws IOException {
        OpenLoopGenerator.Plan plan = plan(env, server);
        OpenLoopGenerator.Outcome steady = new OpenLoopGenerator(plan)
                .run(MeasurementWindow.of(env.settings().steady()));
        BackgroundTaskTimer<Double> taskTimer =
                new BackgroundTaskTimer<>("taking a snapshot", () -> BenchmarkSnapshotTrigger.take(server));
        BenchmarkSnapshotTrigger.awaitNextSecond(server);
        // The timer is the measurement window: it starts the snapshot, and closes when the snapshot ends.
        OpenLoopGenerator.Outcome during = new OpenLoopGenerator(plan).run(taskTimer);
        String rate = String.format(Locale.ROOT, "%,.0f/s", plan.requestsPerSecond());
        for (String percentile : REPORTED_PERCENTILES) {
            double steadyMillis = percentileMillis(steady.latencyNanos(), percentile);
            double snapshotMillis = percentileMillis(during.latencyNanos(), percentile);
            metric(env, "steady", percentile, rate + " steady", "ms").add(server.name(), steadyMillis);
            metric(env, "during", percentile, rate + " in snapshot", "ms").add(server.name(), snapshotMillis);
            metric(env, "stretch", percentile, "in snapshot / steady", "×")
                    .add(server.name(), snapshotMillis / steadyMillis);
        }
        env.versusRedis("snapshot.seconds", "snapshot duration", "s")
                .unguarded()
                .add(server.name(), taskTimer.result());
        noteIfUnreliable(env, server, steady);
        noteIfUnreliable(env, server, during);
        env.printProgress(
                "%-5s p99.9 %.2f ms steady, %.2f ms during a snapshot of %.1f s; generator %.2f cores",
                server.name(),
                percentileMillis(steady.latencyNanos(), "p999"),
                percentileMillis(during.latencyNanos(), "p999"),
                taskTimer.result(),
                during.generatorCores());
    }

    private static double percentileMillis(Histogram latency, String percentile) {
        return latency.getValueAtPercentile(PERCENTILES.getOrDefault(percentile, 100.0)) / NANOS_PER_MILLI;
    }

    private static void noteIfUnreliable(
            BenchmarkEnvironment env, BenchServer server, OpenLoopGenerator.Outcome outcome) {
        long samples = outcome.latencyNanos().getTotalCount();
        if (samples < SAMPLES_MIN) {
            env.note("%s: a window had only %d requests", server.name(), samples);
        }
        if (percentileMillis(outcome.latenessNanos(), "p999") > percentileMillis(outcome.latencyNanos(), "p999") / 2) {
            env.note("%s: the generator's delays are more than half of a p99.9", server.name());
        }
    }
}
