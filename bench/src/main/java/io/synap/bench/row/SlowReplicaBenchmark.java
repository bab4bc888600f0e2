package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.ReplicaUnderTest;
import io.synap.bench.load.BackgroundTaskTimer;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.load.ThrottlingProxy;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The memory of a primary whose replica falls behind more and more. Confined to the measuring thread. */
public final class SlowReplicaBenchmark implements BenchmarkScenario {
    private static final long BYTES_PER_SECOND = 1_000_000;
    private static final int WRITES_PER_SECOND = 15_000;
    private static final int CONNECTIONS = 4;
    private static final int KEYS = 10_000;
    /** In multiples of the steady time. */
    private static final int WARM_UP = 10;

    private static final int SLOW = 15;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        Duration steady = env.settings().steady();
        Duration slow = steady.multipliedBy(SLOW);
        BenchServer primary = ReplicaUnderTest.start(env, List.of(env.ours())).getFirst();
        try (ReplicaUnderTest replica = new ReplicaUnderTest(env, env.ours());
                BenchRespClient client = primary.connect();
                ThrottlingProxy link =
                        new ThrottlingProxy((int) client.number("REPLCONF", "SYNAP-PORT"), BYTES_PER_SECOND)) {
            ClosedLoopGenerator.load(primary.port(), 0, KEYS, 1);
            OpenLoopGenerator.Plan plan =
                    new OpenLoopGenerator.Plan(primary.port(), WRITES_PER_SECOND, CONNECTIONS, KEYS, 100);
            var _ = new OpenLoopGenerator(plan).run(MeasurementWindow.of(steady.multipliedBy(WARM_UP)));
            long beforeKib = primary.residentKib();
            replica.follow(link.port());
            replica.awaitCopy();
            long receivedBefore = link.received();
            BackgroundTaskTimer<Long> taskTimer =
                    new BackgroundTaskTimer<>("watching the memory", () -> greatestKib(primary, slow));
            var _ = new OpenLoopGenerator(plan).run(taskTimer);
            double rate = (double) (link.received() - receivedBefore) / slow.toSeconds();
            if (rate < BYTES_PER_SECOND / 2.0) {
                throw new MeasurementException("the replica has read only %.0f bytes a second".formatted(rate));
            }
            env.own("replica.slow.growth", "RSS growth of the primary", "MiB")
                    .unguarded()
                    .add((taskTimer.result() - beforeKib) / 1024.0);
            env.note(
                    "the replica read %.2f MB/s for %d s; then the primary had %s",
                    rate / 1e6, slow.toSeconds(), behind(client, replica));
        }
    }

    private static String behind(BenchRespClient primary, ReplicaUnderTest replica) throws IOException {
        String offset = "master_repl_offset";
        return "%,d operations more"
                .formatted(Long.parseLong(primary.info("replication").getOrDefault(offset, ""))
                        - Long.parseLong(replica.await("does not answer", lines -> lines.containsKey(offset))
                                .getOrDefault(offset, "")));
    }

    private static long greatestKib(BenchServer server, Duration duration) throws IOException {
        long end = System.nanoTime() + duration.toNanos();
        long greatest = 0;
        while (System.nanoTime() - end < 0) {
            greatest = Math.max(greatest, server.residentKib());
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
        }
        return greatest;
    }
}
