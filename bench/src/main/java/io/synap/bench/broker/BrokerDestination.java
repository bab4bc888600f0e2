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

    public ConnectionPool connect(int publishers, int takers, int batch) throws IOException, InterruptedException {
        return ConnectionPool.of(
                publishers, takers, batch, () -> client.publisher(port, name), () -> client.taker(port, name, batch));
    }
    /** Publishes this many messages. */
    public void fill(long count, int batch) throws IOException, InterruptedException {
        try (ConnectionPool pool = connect(FILL_CONNECTIONS, 0, batch)) {
            var _ = pool.publish(count);
        }
    }
    /** Fails unless it has exactly this many messages. It waits, because some servers update the number with a delay. */
    public void requireHeld(long expected) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + SETTLE_TIMEOUT.toNanos();
        for (long held = client.held(port, name); held != expected; held = client.held(port, name)) {
            if (System.nanoTime() - deadline > 0) {
                throw new MeasurementException("%s has %d messages, expected %d".formatted(name, held, expected));
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }
}
