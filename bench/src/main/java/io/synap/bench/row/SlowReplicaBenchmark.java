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

/** Measures a primary's memory growth while its replica's lag keeps increasing. Confined to the measuring thread. */
public final class SlowReplicaBenchmark implements BenchmarkScenario {
    private static final long BYTES_PER_SECOND = 1_000_000;
    private static final int WRITES_PER_SECOND = 15_000;
    private static final int CONNECTIONS = 4;
    private static final int KEYS = 10_000;
    /** The lengths of the two phases, as multiples of the steady-load duration. */
    private static final int WARM_UP_FACTOR = 10;

    private static final int THROTTLED_FACTOR = 15;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        Duration steady = env.settings().steady();
        Duration slow = steady.multipliedBy(THROTTLED_FACTOR);
        BenchServer primary = ReplicaUnderTest.start(env, List.of(env.synap())).getFirst();
        try (ReplicaUnderTest replica = new ReplicaUnderTest(env, env.synap());
                BenchRespClient client = primary.connect();
                ThrottlingProxy proxy =
                        new ThrottlingProxy((int) client.number("REPLCONF", "SYNAP-PORT"), BYTES_PER_SECOND)) {
            ClosedLoopGenerator.load(primary.port(), 0, KEYS, 1);
            OpenLoopGenerator.Plan plan =
                    new OpenLoopGenerator.Plan(primary.port(), WRITES_PER_SECOND, CONNECTIONS, KEYS, 100);
            var _ = new OpenLoopGenerator(plan).run(MeasurementWindow.of(steady.multipliedBy(WARM_UP_FACTOR)));
            long beforeKib = primary.residentKib();
            replica.follow(proxy.port());
            replica.awaitFullSync();
            long receivedBefore = proxy.received();
            BackgroundTaskTimer<Long> taskTimer =
                    new BackgroundTaskTimer<>("watching the memory", () -> peakResidentKib(primary, slow));
            var _ = new OpenLoopGenerator(plan).run(taskTimer);
            double rate = (double) (proxy.received() - receivedBefore) / slow.toSeconds();
            if (rate < BYTES_PER_SECOND / 2.0) {
                throw new MeasurementException("the replica has read only %.0f bytes a second".formatted(rate));
            }
            env.synapMetric("replica.slow.growth", "RSS growth of the primary", "MiB")
                    .unguarded()
                    .add((taskTimer.result() - beforeKib) / 1024.0);
            env.note(
                    "the replica read %.2f MB/s for %d s; then the primary had %s",
                    rate / 1e6, slow.toSeconds(), describeLag(client, replica));
        }
    }

    private static String describeLag(BenchRespClient primary, ReplicaUnderTest replica) throws IOException {
        String offset = "master_repl_offset";
        return "%,d operations more"
                .formatted(Long.parseLong(primary.info("replication").getOrDefault(offset, ""))
                        - Long.parseLong(replica.await("does not answer", info -> info.containsKey(offset))
                                .getOrDefault(offset, "")));
    }

    private static long peakResidentKib(BenchServer server, Duration duration) throws IOException {
        long end = System.nanoTime() + duration.toNanos();
        long peak = 0;
        while (System.nanoTime() - end < 0) {
            peak = Math.max(peak, server.residentKib());
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
        }
        return peak;
    }
}
