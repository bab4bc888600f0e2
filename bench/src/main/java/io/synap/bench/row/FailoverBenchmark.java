package io.synap.bench.row;

import io.synap.bench.failover.FailoverClient;
import io.synap.bench.failover.HedgedRequests;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkTarget;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/** The time from the failure of a leader to the next committed write. Confined to the measuring thread. */
public record FailoverBenchmark(List<BenchmarkTarget<FailoverClient>> targets) implements BenchmarkScenario {
    private static final int SETTLE_WRITES = 30;
    private static final Duration SETTLE_PAUSE = Duration.ofMillis(50);

    private enum Fault {
        /** SIGKILL: the kernel closes the leader's connections. */
        KILLED,
        /** SIGSTOP: the leader's connections stay open, as after a power failure. */
        SILENT
    }

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        for (BenchmarkTarget<FailoverClient> target : env.targetsInRoundOrder(0, env.withFsyncPolicy(targets))) {
            env.startTargets(List.of(target), BenchPersistenceMode.EVERYSEC);
            BenchServer cluster = env.server(target);
            var _ = HedgedRequests.firstSuccess(FailoverClient.TIMEOUT, _ -> {
                target.client().prepare(cluster.members());
                return true;
            });
            for (Fault fault : Fault.values()) {
                String name = fault.name().toLowerCase(Locale.ROOT);
                String id = "cluster.failover." + name;
                String title = "write pause, " + name + " leader";
                double longest = 0;
                for (int round = 0; round < env.rounds(); round++) {
                    double seconds = measureFailoverNanos(env.children(), cluster, target.client(), fault) / 1e9;
                    env.printProgress("%-16s %s: %.2f s", target.name(), title, seconds);
                    env.versusPeers(id + ".median", title + ", median", "s")
                            .unguarded()
                            .add(target.name(), seconds);
                    longest = Math.max(longest, seconds);
                }
                env.versusPeers(id + ".max", title + ", max", "s").unguarded().add(target.name(), longest);
            }
            env.stopAll();
        }
        env.note("failovers of each kind for each server: %d", env.rounds());
    }

    private static long measureFailoverNanos(
            ChildProcessRegistry children, BenchServer cluster, FailoverClient client, Fault fault)
            throws IOException, InterruptedException {
        for (int turn = 0; turn < SETTLE_WRITES; turn++) {
            LockSupport.parkNanos(SETTLE_PAUSE.toNanos());
            for (BenchServer member : cluster.members()) {
                var _ = client.awaitWrite(List.of(member));
            }
        }
        BenchServer leader = client.awaitLeader(cluster.members());
        List<BenchServer> survivors = cluster.membersExcept(leader);
        long start = System.nanoTime();
        if (fault == Fault.KILLED) {
            leader.process().kill();
            long committed = client.awaitWrite(survivors);
            leader.restart(children, FailoverClient.TIMEOUT);
            return committed - start;
        }
        children.signal(leader.process(), "STOP");
        try {
            return client.awaitWrite(survivors) - start;
        } finally {
            children.signal(leader.process(), "CONT");
        }
    }
}
