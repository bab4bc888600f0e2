package io.synap.bench.server;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Finds the leader of a cluster that starts. Thread-safe, no state. */
final class BenchLeaderFinder {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Asks a server whether it leads. */
    @FunctionalInterface
    interface LeaderProbe<T> {
        boolean leads(T server) throws IOException;
    }

    private BenchLeaderFinder() {}

    /** Waits for the leader; the other servers are closed with it. */
    static BenchServer among(List<BenchServer> servers, LeaderProbe<BenchServer> question)
            throws IOException, InterruptedException {
        for (BenchServer each : servers) {
            each.awaitReady(START_TIMEOUT);
        }
        BenchServer leader = await(servers, question);
        servers.stream().filter(other -> !other.equals(leader)).forEach(leader::closedWith);
        return leader;
    }

    /** Waits until one of these servers, which are ready, leads. */
    static <T> T await(List<T> servers, LeaderProbe<T> question) throws IOException {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            for (T each : servers) {
                if (question.leads(each)) {
                    return each;
                }
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw new MeasurementException("the servers have elected no leader");
    }
}
