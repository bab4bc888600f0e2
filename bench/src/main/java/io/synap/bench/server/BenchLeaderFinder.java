package io.synap.bench.server;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Waits for the first leader election of a cluster. Thread-safe, no state. */
final class BenchLeaderFinder {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Checks whether a server is the leader. */
    @FunctionalInterface
    interface LeaderProbe<T> {
        boolean isLeader(T server) throws IOException;
    }

    private BenchLeaderFinder() {}

    /** Waits for the leader, and returns it. Closing it also closes the other servers. */
    static BenchServer awaitClusterLeader(List<BenchServer> servers, LeaderProbe<BenchServer> probe)
            throws IOException, InterruptedException {
        for (BenchServer each : servers) {
            each.awaitReady(START_TIMEOUT);
        }
        BenchServer leader = await(servers, probe);
        servers.stream().filter(other -> !other.equals(leader)).forEach(leader::addCompanion);
        return leader;
    }

    /** Polls servers that are already running until one is the leader. */
    static <T> T await(List<T> servers, LeaderProbe<T> probe) throws IOException {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            for (T each : servers) {
                if (probe.isLeader(each)) {
                    return each;
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw new MeasurementException("the servers have elected no leader");
    }
}
