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

/** The cost of one replica for its primary. Confined to the measuring thread. */
public final class ReplicationOverheadBenchmark implements BenchmarkScenario {
    private record Work(int pipeline, long count) {}

    private static final List<Work> WORKS = List.of(new Work(1, 100_000), new Work(16, 1_000_000));
    private static final int WARM_ROUNDS = 3;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeInstalled(RedisBenchmarkRunner.PROGRAM);
        for (BenchServerProvider serverProvider : env.sourceTurns(0)) {
            List<BenchServer> both = ReplicaUnderTest.start(env, List.of(serverProvider, serverProvider));
            BenchServer primary = both.getLast();
            try (ReplicaUnderTest replica = new ReplicaUnderTest(env, serverProvider)) {
                replica.follow(primary.port());
                replica.awaitCopy();
                for (int round = serverProvider.equals(env.ours()) ? -WARM_ROUNDS : -1; round < env.rounds(); round++) {
                    for (Work work : WORKS) {
                        OperationCost without = run(env, both.getFirst(), work);
                        OperationCost with = run(env, primary, work);
                        replica.awaitSameAs(primary);
                        if (round >= 0) {
                            keep(env, serverProvider.name(), work, without, with);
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

    private static void keep(
            BenchmarkEnvironment env, String server, Work work, OperationCost without, OperationCost with) {
        String id = "replica.cost.p" + work.pipeline();
        String title = "SET, pipeline " + work.pipeline();
        env.versusRedis(id + ".throughput", title + ", with a replica", "op/s").add(server, with.perSecond());
        env.versusRedis(id + ".kept", title + ", with / without", "×")
                .unguarded()
                .higherIsBetter()
                .add(server, with.perSecond() / without.perSecond());
        env.versusRedis(id + ".cpu", title + ", with a replica", "µs CPU/op").add(server, with.serverMicros());
        env.versusRedis(id + ".cpu-alone", title + ", without", "µs CPU/op").add(server, without.serverMicros());
    }
}
