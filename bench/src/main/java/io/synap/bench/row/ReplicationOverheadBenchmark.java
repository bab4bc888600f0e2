package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.ReplicaUnderTest;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.util.List;

/** Measures the throughput and CPU overhead of one replica on its primary. Confined to the measuring thread. */
public final class ReplicationOverheadBenchmark implements BenchmarkScenario {
    private record Work(int pipeline, long count) {}

    private static final List<Work> WORKLOADS = List.of(new Work(1, 100_000), new Work(16, 1_000_000));
    private static final int WARM_ROUNDS = 3;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        for (BenchServerProvider serverProvider : env.providersInRoundOrder(0)) {
            List<BenchServer> servers = ReplicaUnderTest.start(env, List.of(serverProvider, serverProvider));
            BenchServer primary = servers.getLast();
            try (ReplicaUnderTest replica = new ReplicaUnderTest(env, serverProvider)) {
                replica.follow(primary.port());
                replica.awaitFullSync();
                // Negative rounds are an unrecorded warm-up. Synap gets more of them for its JIT compiler.
                for (int round = serverProvider.equals(env.synap()) ? -WARM_ROUNDS : -1;
                        round < env.rounds();
                        round++) {
                    for (Work work : WORKLOADS) {
                        OperationCost standalone = run(env, servers.getFirst(), work);
                        OperationCost replicated = run(env, primary, work);
                        replica.awaitCaughtUp(primary);
                        if (round >= 0) {
                            recordOverhead(env, serverProvider.name(), work, standalone, replicated);
                        }
                    }
                }
            }
            env.stopAll();
        }
    }

    private static OperationCost run(BenchmarkEnvironment env, BenchServer server, Work work)
            throws IOException, InterruptedException {
        long count = env.settings().count(work.count());
        return env.redisBenchmark().cost(server.port(), "SET", work.pipeline(), count, server::cpuMicros);
    }

    private static void recordOverhead(
            BenchmarkEnvironment env, String server, Work work, OperationCost standalone, OperationCost replicated) {
        String id = "replica.cost.p" + work.pipeline();
        String title = "SET, pipeline " + work.pipeline();
        env.versusRedis(id + ".throughput", title + ", with a replica", "op/s").add(server, replicated.perSecond());
        env.versusRedis(id + ".kept", title + ", with / without", "×")
                .unguarded()
                .higherIsBetter()
                .add(server, replicated.perSecond() / standalone.perSecond());
        env.versusRedis(id + ".cpu", title + ", with a replica", "µs CPU/op").add(server, replicated.serverMicros());
        env.versusRedis(id + ".cpu-alone", title + ", without", "µs CPU/op").add(server, standalone.serverMicros());
    }
}
