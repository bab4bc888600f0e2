package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.ReplicaUnderTest;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.load.RedisBenchmark;
import io.synap.bench.report.BenchmarkMetric;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.CpuTimeSample;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What one replica costs its primary. Confined to the measuring thread. */
final class ReplicationOverheadBenchmark implements BenchmarkRow {
    private record Work(int pipeline, long count) {
        String id(String what) {
            return "replica.cost.p" + pipeline + "." + what;
        }
    }

    private record Result(double perSecond, double cpuMicros) {}

    private static final List<Work> WORKS = List.of(new Work(1, 100_000), new Work(16, 1_000_000));
    private static final int WARM_ROUNDS = 3;

    @Override
    public String name() {
        return "cost";
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return RedisBenchmark.obstacle();
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        for (BenchServerProvider source : stage.turns(0, stage.sources(), BenchServerProvider::name)) {
            try (ServersUnderTest both = ReplicaUnderTest.start(stage, List.of(source, source));
                    ReplicaUnderTest replica = new ReplicaUnderTest(stage, source)) {
                BenchServer alone = both.all().getFirst();
                BenchServer primary = both.all().getLast();
                replica.follow(primary.port());
                replica.awaitCopy();
                for (int round = source.equals(stage.ours()) ? -WARM_ROUNDS : -1;
                        round < stage.settings().rounds();
                        round++) {
                    for (Work work : WORKS) {
                        Result without = run(stage, alone, work);
                        Result with = run(stage, primary, work);
                        replica.awaitSameAs(primary);
                        if (round >= 0) {
                            keep(samples, source.name(), work, without, with);
                        }
                    }
                }
            }
        }
        return new BenchmarkRowResult.Measured(name(), figures(samples), List.of());
    }

    private static Result run(BenchmarkEnvironment stage, BenchServer server, Work work)
            throws IOException, InterruptedException {
        long count = stage.settings().count(work.count());
        CpuTimeSample before = CpuTimeSample.now(server::cpuMicros);
        double perSecond = new RedisBenchmark(stage.children(), stage.settings().clients())
                .run(server.port(), "SET", work.pipeline(), count);
        return new Result(
                perSecond, CpuTimeSample.now(server::cpuMicros).since(before).serverMicrosEach(count));
    }

    private static void keep(SampleCollector samples, String server, Work work, Result without, Result with) {
        samples.add(server, work.id("throughput"), with.perSecond());
        samples.add(server, work.id("kept"), with.perSecond() / without.perSecond());
        samples.add(server, work.id("cpu"), with.cpuMicros());
        samples.add(server, work.id("cpu-alone"), without.cpuMicros());
    }

    private static List<BenchmarkMetric> figures(SampleCollector samples) {
        List<BenchmarkMetric> figures = new ArrayList<>();
        for (Work work : WORKS) {
            String title = "SET, pipeline " + work.pipeline();
            figures.add(
                    samples.figure(work.id("throughput"), title + ", with a replica", "op/s", MetricDirection.HIGHER));
            figures.add(samples.unguarded(work.id("kept"), title + ", with / without", "×", MetricDirection.HIGHER));
            figures.add(samples.figure(work.id("cpu"), title + ", with a replica", "µs CPU/op", MetricDirection.LOWER));
            figures.add(samples.figure(work.id("cpu-alone"), title + ", without", "µs CPU/op", MetricDirection.LOWER));
        }
        return samples.forEachPeer(figures);
    }
}
