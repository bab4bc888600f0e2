package io.synap.bench.broker;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** A queue or a stream on a running server. Thread-safe. */
public record BrokerDestination(BrokerBenchClient client, int port, String name) {
    public static final int FILL_BATCH = 512;

    private static final int FILL_CONNECTIONS = 4;
    private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(10);

    public BrokerDestination create() throws IOException, InterruptedException {
        client.create(port, name);
        return this;
    }

    public ConnectionPool connect(int publishers, int consumers, int batch) throws IOException, InterruptedException {
        return ConnectionPool.of(
                publishers,
                consumers,
                batch,
                () -> client.publisher(port, name),
                () -> client.consumer(port, name, batch));
    }
    /** Publishes this many messages. */
    public void fill(long count, int batch) throws IOException, InterruptedException {
        try (ConnectionPool pool = connect(FILL_CONNECTIONS, 0, batch)) {
            var _ = pool.publish(count);
        }
    }
    /**
     * Waits until the destination holds exactly the expected number of messages, and fails on timeout. Some servers
     * update the count with a delay.
     */
    public void awaitMessageCount(long expected) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + SETTLE_TIMEOUT.toNanos();
        for (long actual = client.messageCount(port, name);
                actual != expected;
                actual = client.messageCount(port, name)) {
            if (System.nanoTime() - deadline > 0) {
                throw new MeasurementException("%s has %d messages, expected %d".formatted(name, actual, expected));
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }
}
