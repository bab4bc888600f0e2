package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The CPU time and the memory of an empty server without requests. Confined to the measuring thread.
 *
 * @param withPeers false for a cluster, whose stage has a single server as its peer
 */
public record IdleServerBenchmark(String suite, boolean withPeers) implements BenchmarkScenario {
    private static final Duration SETTLE = Duration.ofSeconds(8);
    private static final Duration SAMPLE_TIME = Duration.ofSeconds(4);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        List<BenchServer> servers =
                env.start(withPeers ? env.sources() : List.of(env.ours()), BenchPersistenceMode.EVERYSEC);
        String all = withPeers ? "" : ", all members";
        String one = withPeers ? "" : ", one member";
        pause(env.settings().quick() ? Duration.ZERO : SETTLE);
        for (int round = 0; round < env.rounds(); round++) {
            List<CpuStopwatch> watches = new ArrayList<>();
            for (BenchServer server : servers) {
                watches.add(new CpuStopwatch(server::cpuMicros));
            }
            pause(SAMPLE_TIME);
            for (BenchServer server : env.turns(0, servers)) {
                OperationCost look = watches.get(servers.indexOf(server)).per(1);
                env.versusRedis(suite + ".idle.cpu", "without requests" + all, "% of a core")
                        .unguarded()
                        .add(server.name(), look.serverMicros() * look.perSecond() / 1e4);
                env.versusRedis(suite + ".idle.resident", "resident, empty" + one, "MiB")
                        .add(server.name(), server.residentKib() / 1024.0);
            }
        }
    }

    private static void pause(Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        for (long left = duration.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
