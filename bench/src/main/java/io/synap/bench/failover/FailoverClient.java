package io.synap.bench.failover;

import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The client of one cluster type in a failover benchmark. A rejected request throws an exception. Thread-safe. */
public interface FailoverClient {
    Duration TIMEOUT = Duration.ofMinutes(1);

    /** Creates the resources that {@link #write} needs; idempotent. */
    default void prepare(List<BenchServer> members) throws IOException {}

    /** Sends one write to this member on a connection of its own, and returns when it is committed. */
    void write(int port) throws IOException;

    boolean isLeader(BenchServer member) throws IOException;

    /** Waits until a leader is elected, and returns it. */
    default BenchServer awaitLeader(List<BenchServer> members) throws InterruptedException {
        return HedgedRequests.firstSuccess(TIMEOUT, attempt -> {
            BenchServer member = members.get(attempt % members.size());
            if (!isLeader(member)) {
                throw new MeasurementException("no member leads");
            }
            return member;
        });
    }

    /** Sends writes to these members round-robin, and returns the {@link System#nanoTime} of the first commit. */
    default long awaitWrite(List<BenchServer> members) throws InterruptedException {
        return HedgedRequests.firstSuccess(TIMEOUT, attempt -> {
            write(members.get(attempt % members.size()).port());
            return System.nanoTime();
        });
    }
}
