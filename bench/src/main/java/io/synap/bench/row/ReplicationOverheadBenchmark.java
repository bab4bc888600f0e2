package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.ReplicaUnderTest;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.util.List;

/** The cost of one replica for its primary. Confined to the measuring thread. */
public final class ReplicationOverheadBenchmark implements BenchmarkRow {
    private record Work(int pipeline, long count) {}

    private static final List<Work> WORKS = List.of(new Work(1, 100_000), new Work(16, 1_000_000));
    private static final int WARM_ROUNDS = 3;

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        stage.assumeInstalled(RedisBenchmark.PROGRAM);
        for (BenchServerProvider source : stage.sourceTurns(0)) {
            List<BenchServer> both = ReplicaUnderTest.start(stage, List.of(source, source));
            BenchServer primary = both.getLast();
            try (ReplicaUnderTest replica = new ReplicaUnderTest(stage, source)) {
                replica.follow(primary.port());
                replica.awaitCopy();
                for (int round = source.equals(stage.ours()) ? -WARM_ROUNDS : -1; round < stage.rounds(); round++) {
                    for (Work work : WORKS) {
                        OperationCost without = run(stage, both.getFirst(), work);
                        OperationCost with = run(stage, primary, work);
                        replica.awaitSameAs(primary);
                        if (round >= 0) {
                            keep(stage, source.name(), work, without, with);
                        }
                    }
                }
            }
            stage.stopAll();
        }
    }

    private static OperationCost run(BenchmarkEnvironment stage, BenchServer server, Work work)
            throws IOException, InterruptedException {
        long count = stage.settings().count(work.count());
        return stage.redisBenchmark().cost(server.port(), "SET", work.pipeline(), count, server::cpuMicros);
    }

    private static void keep(
            BenchmarkEnvironment stage, String server, Work work, OperationCost without, OperationCost with) {
        String id = "replica.cost.p" + work.pipeline();
        String title = "SET, pipeline " + work.pipeline();
        stage.versusRedis(id + ".throughput", title + ", with a replica", "op/s")
                .add(server, with.perSecond());
        stage.versusRedis(id + ".kept", title + ", with / without", "×")
                .unguarded()
                .higherIsBetter()
                .add(server, with.perSecond() / without.perSecond());
        stage.versusRedis(id + ".cpu", title + ", with a replica", "µs CPU/op").add(server, with.serverMicros());
        stage.versusRedis(id + ".cpu-alone", title + ", without", "µs CPU/op").add(server, without.serverMicros());
    }
}
