package io.synap.bench.harness;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Triggers snapshots on a server. Thread-safe, no state. */
public final class BenchmarkSnapshotTrigger {
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(5);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private BenchmarkSnapshotTrigger() {}

    /** Returns the seconds from BGSAVE until LASTSAVE changes, accurate to about ten milliseconds. */
    public static double take(BenchServer server) throws IOException {
        awaitNextSecond(server);
        try (BenchRespClient client = server.connect()) {
            long before = client.number("LASTSAVE");
            long start = System.nanoTime();
            client.text("BGSAVE");
            while (client.number("LASTSAVE") == before) {
                if (System.nanoTime() - start > SNAPSHOT_TIMEOUT.toNanos()) {
                    throw new MeasurementException(server.name() + " took no snapshot within five minutes");
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
            return (System.nanoTime() - start) / 1e9;
        }
    }

    /** LASTSAVE has a resolution of one second. After this wait, {@link #take} starts its snapshot at once. */
    public static void awaitNextSecond(BenchServer server) throws IOException {
        try (BenchRespClient client = server.connect()) {
            long last = client.number("LASTSAVE");
            while (TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis()) <= last) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }
}
