package io.synap.bench.row;

import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchWorkloadSettings;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.harness.ReplicaUnderTest;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Measures a primary's latency during a replica's full sync. Confined to the measuring thread. */
public final class FullSyncBenchmark implements BenchmarkScenario {
    /**
     * The size and duration of a full sync.
     *
     * @param megabytes 0 if the replica did not report the size
     */
    private record Copy(double megabytes, double transferSeconds, double seconds) {}

    private static final int LOAD_CONNECTIONS = 4;
    private static final int CONNECTIONS = 16;
    private static final String SYNC_IN_PROGRESS = "master_sync_in_progress";

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        BenchWorkloadSettings settings = env.settings();
        BenchSampleCollector size =
                env.synapMetric("replica.sync.size", "full sync size", "MB").unguarded();
        BenchSampleCollector snapshot = metric(env, "snapshot", "snapshot duration", "s");
        BenchSampleCollector transfer =
                env.synapMetric("replica.sync.transfer", "transfer", "MB/s").unguarded();
        for (BenchServerProvider serverProvider : env.providersInRoundOrder(0)) {
            BenchServer primary =
                    ReplicaUnderTest.start(env, List.of(serverProvider)).getFirst();
            ClosedLoopGenerator.load(primary.port(), 0, settings.keys(), LOAD_CONNECTIONS);
            OpenLoopGenerator.Plan plan = new OpenLoopGenerator.Plan(
                    primary.port(), settings.requestsPerSecond(), CONNECTIONS, settings.keys());
            // This warms up the server, and lets the disk finish writing the loaded data.
            var _ = new OpenLoopGenerator(plan).run(MeasurementWindow.of(settings.steady()));
            snapshot.add(serverProvider.name(), BenchmarkSnapshotTrigger.take(primary));
            for (int round = 0; round < env.rounds(); round++) {
                try (ReplicaUnderTest replica = new ReplicaUnderTest(env, serverProvider)) {
                    Copy fullSync = round(env, primary, replica, plan);
                    if (fullSync.megabytes() > 0) {
                        size.add(serverProvider.name(), fullSync.megabytes());
                        transfer.add(serverProvider.name(), fullSync.megabytes() / fullSync.transferSeconds());
                    }
                }
            }
            env.stopAll();
        }
    }

    private static BenchSampleCollector metric(BenchmarkEnvironment env, String id, String title, String unit) {
        return env.versusRedis("replica.sync." + id, title, unit).unguarded();
    }

    private static Copy round(
            BenchmarkEnvironment env, BenchServer primary, ReplicaUnderTest replica, OpenLoopGenerator.Plan plan)
            throws IOException {
        double steady = p99(plan, MeasurementWindow.of(env.settings().steady()));
        BackgroundTaskTimer<Copy> taskTimer = new BackgroundTaskTimer<>("copying", () -> runFullSync(primary, replica));
        double during = p99(plan, taskTimer);
        Copy fullSync = taskTimer.result();
        replica.awaitCaughtUp(primary);
        BenchmarkSanityChecks.requireLoaded(replica.server(), env.settings().keys());
        metric(env, "seconds", "time to first read on the replica", "s").add(primary.name(), fullSync.seconds());
        metric(env, "steady", "primary without full sync, p99", "ms").add(primary.name(), steady);
        metric(env, "during", "primary during full sync, p99", "ms").add(primary.name(), during);
        metric(env, "stretch", "during / without, p99", "×").add(primary.name(), during / steady);
        env.printProgress("%s: p99 %.2f ms, %.2f ms during %s", primary.name(), steady, during, fullSync);
        return fullSync;
    }

    private static double p99(OpenLoopGenerator.Plan plan, MeasurementWindow window) throws IOException {
        return new OpenLoopGenerator(plan).run(window).latencyNanos().getValueAtPercentile(99) / 1e6;
    }

    private static Copy runFullSync(BenchServer primary, ReplicaUnderTest replica) throws IOException {
        long begin = System.nanoTime();
        replica.follow(primary.port());
        Map<String, String> first = replica.await(
                "did not start a full sync",
                info -> "1".equals(info.get(SYNC_IN_PROGRESS)) || "up".equals(info.get("master_link_status")));
        long transferBegin = System.nanoTime();
        var _ = replica.await("did not finish the snapshot transfer", info -> !"1".equals(info.get(SYNC_IN_PROGRESS)));
        long transferEnd = System.nanoTime();
        replica.awaitFullSync();
        return new Copy(
                Math.max(0, Long.parseLong(first.getOrDefault("master_sync_total_bytes", "0"))) / 1e6,
                (transferEnd - transferBegin) / 1e9,
                (System.nanoTime() - begin) / 1e9);
    }
}
