package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.PersistenceMode;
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
public record IdleServerBenchmark(String suite, boolean withPeers) implements BenchmarkRow {
    private static final Duration SETTLE = Duration.ofSeconds(8);
    private static final Duration LOOK = Duration.ofSeconds(4);

    @Override
    public void measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        List<BenchServer> servers =
                stage.start(withPeers ? stage.sources() : List.of(stage.ours()), PersistenceMode.EVERYSEC);
        String all = withPeers ? "" : ", all members";
        String one = withPeers ? "" : ", one member";
        pause(stage.settings().quick() ? Duration.ZERO : SETTLE);
        for (int round = 0; round < stage.rounds(); round++) {
            List<CpuStopwatch> watches = new ArrayList<>();
            for (BenchServer server : servers) {
                watches.add(new CpuStopwatch(server::cpuMicros));
            }
            pause(LOOK);
            for (BenchServer server : stage.turns(0, servers)) {
                OperationCost look = watches.get(servers.indexOf(server)).per(1);
                stage.versusRedis(suite + ".idle.cpu", "without requests" + all, "% of a core")
                        .unguarded()
                        .add(server.name(), look.serverMicros() * look.perSecond() / 1e4);
                stage.versusRedis(suite + ".idle.resident", "resident, empty" + one, "MiB")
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
