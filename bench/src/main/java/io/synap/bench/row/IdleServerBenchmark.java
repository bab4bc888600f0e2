package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.harness.ServersUnderTest;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.system.CpuTimeSample;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;

/**
 * The CPU time and the memory of an empty server without requests. Confined to the measuring thread.
 *
 * @param withPeers false for a cluster, whose stage has a single server as its peer
 */
record IdleServerBenchmark(String suite, boolean withPeers) implements BenchmarkRow {
    private static final Duration SETTLE = Duration.ofSeconds(8);
    private static final Duration LOOK = Duration.ofSeconds(4);

    @Override
    public String name() {
        return "idle";
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        List<BenchServerProvider> sources = withPeers ? stage.sources() : List.of(stage.ours());
        try (ServersUnderTest serversUnderTest =
                stage.start(sources, PersistenceMode.EVERYSEC, UnaryOperator.identity())) {
            List<BenchServer> servers = serversUnderTest.all();
            pause(stage.settings().quick() ? Duration.ZERO : SETTLE);
            for (int round = 0; round < stage.settings().rounds(); round++) {
                List<CpuTimeSample> before = new ArrayList<>();
                for (BenchServer server : servers) {
                    before.add(CpuTimeSample.now(server::cpuMicros));
                }
                pause(LOOK);
                for (BenchServer server : stage.turns(0, servers)) {
                    CpuTimeSample used =
                            CpuTimeSample.now(server::cpuMicros).since(before.get(servers.indexOf(server)));
                    samples.add(server.name(), suite + ".idle.cpu", used.perSecond(used.serverMicros()) / 1e4);
                    samples.add(server.name(), suite + ".idle.resident", server.residentKib() / 1024.0);
                }
            }
        }
        String all = withPeers ? "" : ", all members";
        String one = withPeers ? "" : ", one member";
        return new BenchmarkRowResult.Measured(
                name(),
                samples.forEachPeer(List.of(
                        samples.unguarded(
                                suite + ".idle.cpu", "without requests" + all, "% of a core", MetricDirection.LOWER),
                        samples.figure(
                                suite + ".idle.resident", "resident, empty" + one, "MiB", MetricDirection.LOWER))),
                List.of());
    }

    private static void pause(Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        for (long left = duration.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
