package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.harness.ReplicaUnderTest;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.harness.WorkloadSettings;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The latency of a primary while a replica copies all of its data. Confined to the measuring thread. */
final class FullSyncBenchmark implements BenchmarkRow {
    /** @param megabytes 0 if the replica has not shown the size */
    private record Copy(double megabytes, double transferSeconds, double seconds) {}

    private static final int LOAD_CONNECTIONS = 4;
    private static final int CONNECTIONS = 16;
    private static final String COPYING = "master_sync_in_progress";

    @Override
    public String name() {
        return "sync";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        WorkloadSettings settings = stage.settings();
        for (BenchServerProvider source : stage.turns(0, stage.sources(), BenchServerProvider::name)) {
            try (ServersUnderTest started = ReplicaUnderTest.start(stage, List.of(source))) {
                BenchServer primary = started.ours();
                ClosedLoopGenerator.load(primary.port(), 0, settings.keys(), LOAD_CONNECTIONS);
                OpenLoopGenerator.Plan plan = new OpenLoopGenerator.Plan(
                        primary.port(), settings.requestsPerSecond(), CONNECTIONS, settings.keys());
                // This warms up the server, and lets the disk finish writing the loaded data.
                var _ = new OpenLoopGenerator(plan).run(MeasurementWindow.of(settings.steady()));
                BenchmarkSnapshotTrigger.awaitNextSecond(primary);
                samples.add(source.name(), "replica.sync.snapshot", BenchmarkSnapshotTrigger.take(primary));
                for (int round = 0; round < settings.rounds(); round++) {
                    try (ReplicaUnderTest replica = new ReplicaUnderTest(stage, source)) {
                        round(stage, primary, replica, plan, samples);
                    }
                }
            }
        }
        return new BenchmarkRowResult.Measured(
                name(),
                samples.forEachPeer(List.of(
                        samples.ownUnguarded("replica.sync.size", "size of the copy", "MB", MetricDirection.LOWER),
                        samples.unguarded("replica.sync.snapshot", "snapshot taken in", "s", MetricDirection.LOWER),
                        samples.ownUnguarded("replica.sync.transfer", "transfer", "MB/s", MetricDirection.HIGHER),
                        samples.unguarded("replica.sync.seconds", "replica answers after", "s", MetricDirection.LOWER),
                        samples.unguarded(
                                "replica.sync.steady", "primary without a copy, p99", "ms", MetricDirection.LOWER),
                        samples.unguarded(
                                "replica.sync.during", "primary during the copy, p99", "ms", MetricDirection.LOWER),
                        samples.unguarded(
                                "replica.sync.stretch", "during / without, p99", "×", MetricDirection.LOWER))),
                List.of());
    }

    private static void round(
            BenchmarkEnvironment stage,
            BenchServer primary,
            ReplicaUnderTest replica,
            OpenLoopGenerator.Plan plan,
            SampleCollector samples)
            throws IOException {
        double steady = p99(plan, MeasurementWindow.of(stage.settings().steady()));
        BackgroundTaskTimer<Copy> window = new BackgroundTaskTimer<>("copying", () -> copy(primary, replica));
        double during = p99(plan, window);
        Copy copy = window.result();
        replica.awaitSameAs(primary);
        BenchmarkSanityChecks.requireLoaded(replica.server(), stage.settings().keys());
        if (copy.megabytes() > 0) {
            samples.add(primary.name(), "replica.sync.size", copy.megabytes());
            samples.add(primary.name(), "replica.sync.transfer", copy.megabytes() / copy.transferSeconds());
        }
        samples.add(primary.name(), "replica.sync.seconds", copy.seconds());
        samples.add(primary.name(), "replica.sync.steady", steady);
        samples.add(primary.name(), "replica.sync.during", during);
        samples.add(primary.name(), "replica.sync.stretch", during / steady);
        stage.say("%s: p99 %.2f ms, %.2f ms during %s".formatted(primary.name(), steady, during, copy));
    }

    private static double p99(OpenLoopGenerator.Plan plan, MeasurementWindow window) throws IOException {
        return new OpenLoopGenerator(plan).run(window).latencyNanos().getValueAtPercentile(99) / 1e6;
    }

    private static Copy copy(BenchServer primary, ReplicaUnderTest replica) throws IOException {
        long begin = System.nanoTime();
        replica.follow(primary.port());
        Map<String, String> first = replica.await(
                "receives no copy",
                lines -> "1".equals(lines.get(COPYING)) || "up".equals(lines.get("master_link_status")));
        long transferBegin = System.nanoTime();
        var _ = replica.await("has not received the copy", lines -> !"1".equals(lines.get(COPYING)));
        long transferEnd = System.nanoTime();
        replica.awaitCopy();
        return new Copy(
                Math.max(0, Long.parseLong(first.getOrDefault("master_sync_total_bytes", "0"))) / 1e6,
                (transferEnd - transferBegin) / 1e9,
                (System.nanoTime() - begin) / 1e9);
    }
}
