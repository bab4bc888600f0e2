package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.CpuTimeSample;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Pipelines of SET and GET at the leader of a cluster, compared with a single server. Confined to the measuring thread. */
final class ClusterKvBenchmark implements BenchmarkRow {
    private static final String SINGLE = "single server";
    private static final String WRITES_P99 = "cluster.keys.writes.p99";
    private static final double NANOS_PER_MILLI = 1e6;
    private static final int PIPELINE = 16;
    private static final int WRITES_PER_SECOND = 10_000;
    private static final int CONNECTIONS = 4;

    /** @param besideWrites whether other clients write meanwhile */
    private record Work(String id, String title, String operation, long count, boolean besideWrites) {}

    private static final List<Work> WORKS = List.of(
            new Work("cluster.keys.set", "SET, pipeline 16", "SET", 1_000_000, false),
            new Work("cluster.keys.get", "GET, pipeline 16", "GET", 3_000_000, false),
            new Work("cluster.keys.mixed", "GET beside 10,000 SET/s", "GET", 3_000_000, true));

    private final SampleCollector samples = new SampleCollector();

    @Override
    public String name() {
        return "keys";
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return RedisBenchmark.obstacle();
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        try (ServersUnderTest both = stage.start(PersistenceMode.EVERYSEC)) {
            for (BenchServer server : both.all()) {
                ClosedLoopGenerator.load(server.port(), 0, RedisBenchmark.KEY_SPACE, CONNECTIONS);
                BenchmarkSanityChecks.requireLoaded(server, RedisBenchmark.KEY_SPACE);
            }
            for (int i = 0; i < both.all().size(); i++) {
                stage.say("warming " + (i == 0 ? SynapLauncher.NAME : SINGLE));
                var _ = writes(both.all().get(i))
                        .run(MeasurementWindow.of(stage.warmUp(stage.sources().get(i))));
            }
            // The first round only warms up.
            for (int round = 0; round <= stage.settings().rounds(); round++) {
                for (Work work : WORKS) {
                    for (BenchServer server : stage.turns(round, both.all())) {
                        String name = server.equals(both.ours()) ? SynapLauncher.NAME : SINGLE;
                        run(stage, server, name, work, round == 0 ? new SampleCollector() : samples);
                    }
                }
            }
        }
        List<BenchmarkMetric> figures = new ArrayList<>();
        for (Work work : WORKS) {
            figures.addAll(samples.beside(
                    List.of(SINGLE), work.id() + ".throughput", work.title(), "op/s", MetricDirection.HIGHER));
            figures.addAll(samples.beside(
                    List.of(SINGLE), work.id() + ".cpu", work.title(), "µs CPU/op", MetricDirection.LOWER));
        }
        figures.addAll(samples.beside(List.of(SINGLE), WRITES_P99, "those SETs, p99", "ms", MetricDirection.LOWER));
        return new BenchmarkRowResult.Measured(name(), figures, List.of());
    }

    private static void run(
            BenchmarkEnvironment stage, BenchServer server, String name, Work work, SampleCollector into)
            throws IOException {
        long count = stage.settings().count(work.count());
        RedisBenchmark driver =
                new RedisBenchmark(stage.children(), stage.settings().clients());
        Callable<Double> load = () -> {
            CpuTimeSample before = CpuTimeSample.now(server::cpuMicros);
            double rate = driver.run(server.port(), work.operation(), PIPELINE, count);
            into.add(
                    name,
                    work.id() + ".cpu",
                    CpuTimeSample.now(server::cpuMicros).since(before).serverMicrosEach(count));
            return rate;
        };
        BackgroundTaskTimer<Double> window = new BackgroundTaskTimer<>("measuring " + work.title(), load);
        if (work.besideWrites()) {
            OpenLoopGenerator.Outcome written = writes(server).run(window);
            into.add(name, WRITES_P99, written.latencyNanos().getValueAtPercentile(99) / NANOS_PER_MILLI);
        } else {
            window.begin(System.nanoTime());
        }
        into.add(name, work.id() + ".throughput", window.result());
        stage.say(String.format(Locale.ROOT, "%-13s %s: %,.0f/s", name, work.title(), window.result()));
    }

    private static OpenLoopGenerator writes(BenchServer server) {
        return new OpenLoopGenerator(new OpenLoopGenerator.Plan(
                server.port(), WRITES_PER_SECOND, CONNECTIONS, RedisBenchmark.KEY_SPACE, 100));
    }
}
