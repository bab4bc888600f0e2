package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.util.List;

/** Pipelines of SET and GET at the leader of a cluster, compared with a single server. Confined to the measuring thread. */
public final class ClusterKvBenchmark implements BenchmarkScenario {
    private static final String SINGLE = "single server";
    private static final String WRITES_P99 = "cluster.keys.writes.p99";
    private static final double NANOS_PER_MILLI = 1e6;
    private static final int PIPELINE = 16;
    private static final int WRITES_PER_SECOND = 10_000;
    private static final int CONNECTIONS = 4;

    /**
     * One workload.
     *
     * @param besideWrites whether other clients write concurrently
     */
    private record Work(String id, String title, String operation, long count, boolean besideWrites) {}

    private static final List<Work> WORKLOADS = List.of(
            new Work("cluster.keys.set", "SET, pipeline 16", "SET", 1_000_000, /* besideWrites= */ false),
            new Work("cluster.keys.get", "GET, pipeline 16", "GET", 3_000_000, /* besideWrites= */ false),
            new Work("cluster.keys.mixed", "GET beside 10,000 SET/s", "GET", 3_000_000, /* besideWrites= */ true));

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        List<BenchServer> servers = env.start(BenchPersistenceMode.EVERYSEC);
        for (BenchServer server : servers) {
            ClosedLoopGenerator.load(server.port(), 0, RedisBenchmarkRunner.KEY_SPACE, CONNECTIONS);
            BenchmarkSanityChecks.requireLoaded(server, RedisBenchmarkRunner.KEY_SPACE);
        }
        for (int i = 0; i < servers.size(); i++) {
            env.printProgress("warming %s", i == 0 ? SynapLauncher.NAME : SINGLE);
            var _ = writeLoad(servers.get(i))
                    .run(MeasurementWindow.of(env.warmUp(env.providers().get(i))));
        }
        // The first round only warms up.
        for (int round = 0; round <= env.rounds(); round++) {
            for (Work work : WORKLOADS) {
                for (BenchServer server : env.inRoundOrder(round, servers)) {
                    run(env, server, server.equals(servers.getFirst()) ? SynapLauncher.NAME : SINGLE, work, round > 0);
                }
            }
        }
    }

    private static void run(BenchmarkEnvironment env, BenchServer server, String name, Work work, boolean isRecorded)
            throws IOException {
        long count = env.settings().count(work.count());
        RedisBenchmarkRunner driver = env.redisBenchmark();
        BackgroundTaskTimer<OperationCost> taskTimer = new BackgroundTaskTimer<>(
                "measuring " + work.title(),
                () -> driver.cost(server.port(), work.operation(), PIPELINE, count, server::cpuMicros));
        double writesP99 = 0;
        if (work.besideWrites()) {
            writesP99 = writeLoad(server).run(taskTimer).latencyNanos().getValueAtPercentile(99) / NANOS_PER_MILLI;
        } else {
            taskTimer.begin(System.nanoTime());
        }
        OperationCost cost = taskTimer.result();
        if (isRecorded) {
            env.versusPeers(work.id() + ".throughput", work.title(), "op/s").add(name, cost.perSecond());
            env.versusPeers(work.id() + ".cpu", work.title(), "µs CPU/op").add(name, cost.serverMicros());
            if (work.besideWrites()) {
                env.versusPeers(WRITES_P99, "latency of the concurrent SETs, p99", "ms")
                        .add(name, writesP99);
            }
        }
        env.printProgress("%-13s %s: %,.0f/s", name, work.title(), cost.perSecond());
    }

    private static OpenLoopGenerator writeLoad(BenchServer server) {
        return new OpenLoopGenerator(new OpenLoopGenerator.Plan(
                server.port(), WRITES_PER_SECOND, CONNECTIONS, RedisBenchmarkRunner.KEY_SPACE, 100));
    }
}
