package io.synap.bench.guard;

import io.synap.bench.load.LoadProtocol;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.PipelinedLoadConnection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * The log ingestion workload. Each run (a "slice") posts a fixed batch of log lines, and polls a counter metric of the
 * server until it includes them. Confined to one thread.
 */
final class LogIngestLoad implements FixedWorkLoadGenerator.Slice {
    private static final int LINES = 2_000;
    private static final long POLL_NANOS = Duration.ofMillis(5).toNanos();
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> MESSAGES = List.of(
            "INFO  [http-%d] shop.Orders - order %d was paid in %d ms",
            "INFO  [http-%d] shop.Carts - cart %d has %d items",
            "DEBUG [pool-%d] shop.Store - query %d returned %d rows from orders",
            "WARN  [pool-%d] shop.Store - connection %d to 10.0.0.%d was reset",
            "INFO  [mail-%d] shop.Mail - sent receipt %d to user%d@example.com",
            "ERROR [http-%d] shop.Payments - payment %d failed after %d attempts");

    private final BenchServer server;
    private final String counter;
    private final PipelinedLoadConnection connection;
    private final byte[] request =
            LoadRequestEncoder.httpRequest("POST", "/api/v1/projects/guard/logs", "text/plain", lines());
    private final SplittableRandom jitter = new SplittableRandom(0);
    private long sent;

    private LogIngestLoad(BenchServer server, String counter, PipelinedLoadConnection connection) {
        this.server = server;
        this.counter = counter;
        this.connection = connection;
    }

    /** Creates a load whose slices complete when the named server counter includes all sent lines. */
    static FixedWorkLoadGenerator.Opener until(String counter) {
        return server -> {
            PipelinedLoadConnection connection = new PipelinedLoadConnection(server.httpPort(), LoadProtocol.HTTP);
            connection.send(LoadRequestEncoder.httpRequest(
                    "POST", "/api/v1/projects", "application/json", "{\"id\":\"guard\"}"));
            connection.flush();
            return FixedWorkLoadGenerator.of(new LogIngestLoad(server, counter, connection), connection);
        };
    }

    private static String lines() {
        SplittableRandom random = new SplittableRandom(0);
        Instant start = Instant.now().minusSeconds(60);
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < LINES; i++) {
            String message = MESSAGES.get(random.nextInt(MESSAGES.size()));
            text.append(Instant.ofEpochMilli(start.getEpochSecond() * 1_000 + i))
                    .append(' ')
                    .append(String.format(
                            Locale.ROOT, message, random.nextInt(8), random.nextInt(1_000_000), random.nextInt(250)))
                    .append('\n');
        }
        return text.toString();
    }

    @Override
    public long run() throws IOException {
        connection.send(request);
        connection.flush();
        sent += LINES;
        long start = System.nanoTime();
        do {
            long waited = System.nanoTime() - start;
            if (waited > TIMEOUT.toNanos()) {
                throw new MeasurementException(counter + " did not reach " + sent);
            }
            // Each poll costs server CPU time, so the interval grows with the wait. Without jitter, a slightly slower
            // build could lose a whole poll interval in every slice.
            long pause = Math.max(POLL_NANOS, waited / 8);
            LockSupport.parkNanos(pause / 2 + jitter.nextLong(pause));
        } while (server.metric(counter) < sent);
        return LINES;
    }
}
