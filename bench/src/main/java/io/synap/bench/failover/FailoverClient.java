package io.synap.bench.failover;

import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The client of one kind of cluster in a failover benchmark. A refusal is an exception. Thread-safe. */
public interface FailoverClient {
    Duration TIMEOUT = Duration.ofMinutes(1);

    /** Creates what {@link #write} needs; idempotent. */
    default void prepare(List<BenchServer> members) throws IOException {}

    /** Sends one write to this member on a connection of its own, and returns when it is committed. */
    void write(int port) throws IOException;

    boolean leads(BenchServer member) throws IOException;

    /** Waits until a member leads. */
    default BenchServer awaitLeader(List<BenchServer> members) throws InterruptedException {
        return HedgedRequests.first(TIMEOUT, attempt -> {
            BenchServer member = members.get(attempt % members.size());
            if (!leads(member)) {
                throw new MeasurementException("no member leads");
            }
            return member;
        });
    }

    /** Writes through these members in turn, and returns the {@link System#nanoTime} of the first commit. */
    default long awaitWrite(List<BenchServer> members) throws InterruptedException {
        return HedgedRequests.first(TIMEOUT, attempt -> {
            write(members.get(attempt % members.size()).port());
            return System.nanoTime();
        });
    }
}
