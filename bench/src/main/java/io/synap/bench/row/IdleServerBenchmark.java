package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ProcFsReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the CPU time and memory of an empty, idle server. Confined to the measuring thread.
 *
 * @param withPeers false for a cluster, whose environment has a standalone server as its peer
 */
public record IdleServerBenchmark(String suite, boolean withPeers) implements BenchmarkScenario {
    /** The JVM returns native memory freed by the JIT compilers to the OS every 15 seconds. */
    private static final Duration SETTLE = Duration.ofSeconds(16);

    private static final Duration CLUSTER_SETTLE = Duration.ofSeconds(60);
    private static final Duration SAMPLE_TIME = Duration.ofSeconds(4);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        List<BenchServer> servers =
                env.start(withPeers ? env.providers() : List.of(env.synap()), BenchPersistenceMode.EVERYSEC);
        String cpuTitleSuffix = withPeers ? "" : ", all members";
        String memoryTitleSuffix = withPeers ? "" : ", one member";
        settle(env, withPeers ? SETTLE : CLUSTER_SETTLE);
        for (int round = 0; round < env.rounds(); round++) {
            List<CpuStopwatch> watches = new ArrayList<>();
            for (BenchServer server : servers) {
                watches.add(new CpuStopwatch(server::cpuMicros));
            }
            List<CpuStopwatch> members = new ArrayList<>();
            for (BenchServer member : servers.getFirst().members()) {
                long pid = member.pid();
                members.add(new CpuStopwatch(() -> ProcFsReader.cpuMicros(pid)));
            }
            pause(SAMPLE_TIME);
            if (members.size() > 1) {
                double busiest = 0;
                for (CpuStopwatch member : members) {
                    busiest = Math.max(busiest, percentOfCore(member));
                }
                env.synapMetric(suite + ".idle.member.cpu", "idle CPU, busiest member", "% of a core")
                        .unguarded()
                        .add(busiest);
            }
            for (BenchServer server : env.inRoundOrder(0, servers)) {

                env.versusRedis(suite + ".idle.cpu", "idle CPU" + cpuTitleSuffix, "% of a core")
                        .unguarded()
                        .add(server.name(), percentOfCore(watches.get(servers.indexOf(server))));
                env.versusRedis(suite + ".idle.resident", "resident, empty" + memoryTitleSuffix, "MiB")
                        .add(server.name(), server.residentKib() / 1024.0);
            }
        }
    }

    /** Waits until the resident memory of single servers is stable. */
    static void settle(BenchmarkEnvironment env) {
        settle(env, SETTLE);
    }

    private static void settle(BenchmarkEnvironment env, Duration time) {
        pause(env.settings().quick() ? Duration.ZERO : time);
    }

    private static double percentOfCore(CpuStopwatch watch) throws IOException {
        OperationCost cost = watch.costPerOperation(1);
        // The whole interval counts as one operation, so the product is CPU microseconds per second. 10,000 of them are
        // 1 % of a core.
        return cost.serverMicros() * cost.perSecond() / 1e4;
    }

    private static void pause(Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        for (long remainingNanos = duration.toNanos(); remainingNanos > 0; remainingNanos = end - System.nanoTime()) {
            LockSupport.parkNanos(remainingNanos);
        }
    }
}
