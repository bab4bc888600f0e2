package io.synap.bench.websocket;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.FixedRateSchedule;
import io.synap.bench.load.LoadThreads;
import io.synap.bench.pubsub.NatsPubSubProtocol;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * Broadcasts bursts of numbered messages to many WebSockets, while another client measures its own latency. A burst is
 * published when the previous one has reached all subscribers. Confined to the measuring thread.
 */
public final class BroadcastLoad implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int PROBES_PER_SECOND = 200;
    private static final int NUMBER_DIGITS = 9;

    /** A payload has 100 bytes. No other part of a message contains its first character. */
    private static final String PAYLOAD = "@%0" + NUMBER_DIGITS + "d" + "x".repeat(90);

    /** How to subscribe over a WebSocket, and how to publish over TCP. */
    public enum Protocol {
        ROOM("/ws/streams/bench?from=next", "", "connected", "XADD bench * data "),
        CHANNEL("/ws/pubsub?channels=bench", "", "connected", "PUBLISH bench "),
        NATS("/", "CONNECT {\"verbose\":false}\r\nSUB bench 1\r\nPING\r\n", "PONG", "PUB bench 100\r\n");

        private final String path;
        private final String subscribe;
        private final String confirmation;
        private final String publish;

        Protocol(String path, String subscribe, String confirmation, String publish) {
            this.path = path;
            this.subscribe = subscribe;
            this.confirmation = confirmation;
            this.publish = publish;
        }
    }

    /**
     * The results.
     *
     * @param cost per delivery
     * @param probeNanos the other client's latencies, from the scheduled time of each PING
     */
    public record Outcome(OperationCost cost, Histogram probeNanos) {}

    private final Protocol protocol;
    private final int port;
    private final WebSocketEventLoop loop;
    private int subscribers;
    private long published;

    // Written by the loop's thread.
    private final AtomicLong confirmed = new AtomicLong();
    private final AtomicLong received = new AtomicLong();

    public BroadcastLoad(Protocol protocol, int port, int webSocketPort) throws IOException {
        this.protocol = protocol;
        this.port = port;
        this.loop = new WebSocketEventLoop(webSocketPort);
    }

    /** Checks the numbers in the byte stream, because NATS joins and splits messages. Confined to the loop's thread. */
    private final class Subscriber implements BenchWebSocket.Listener {
        private boolean isConfirmed;
        private long expected;
        private long number;
        private int missingDigits;

        @Override
        public void message(BenchWebSocket socket, byte[] bytes, int from, int length) {
            int to = from + length;
            if (!isConfirmed) {
                isConfirmed = JsonByteScanner.find(BenchRespClient.ascii(protocol.confirmation), bytes, from, to) >= 0;
                confirmed.addAndGet(isConfirmed ? 1 : 0);
                return;
            }
            for (int at = from; at < to; at++) {
                if (missingDigits > 0) {
                    addDigit(bytes[at] - '0');
                } else if (bytes[at] == '@') {
                    number = 0;
                    missingDigits = NUMBER_DIGITS;
                }
            }
        }

        private void addDigit(int digit) {
            number = 10 * number + digit;
            if (--missingDigits > 0) {
                return;
            }
            if (number != expected) {
                throw new MeasurementException("message " + number + " arrived instead of " + expected);
            }
            expected++;
            received.setRelease(received.getPlain() + 1);
        }
    }

    /** Opens the WebSockets, and waits until the server has confirmed their subscriptions. */
    public void subscribe(int count) throws IOException, InterruptedException {
        if (protocol == Protocol.ROOM) {
            // A room must exist before it can be followed.
            try (BufferedConnection publisher = connect()) {
                sendAndPing(publisher, protocol.publish + "first\r\n");
            }
        }
        for (; subscribers < count; subscribers++) {
            loop.open(protocol.path, protocol.subscribe, new Subscriber());
        }
        await(confirmed, count, "confirmations");
    }

    /** Publishes bursts of this many messages for at least this long. */
    public Outcome measure(int burst, Duration duration, ServerCpuClock cpu) throws IOException, InterruptedException {
        Histogram latencies = new Histogram(3);
        try (LoadThreads threads = new LoadThreads(1);
                BufferedConnection publisher = connect();
                BufferedConnection other = connect()) {
            long publishedBefore = published;
            long endNanos = System.nanoTime() + duration.toNanos();
            CpuStopwatch watch = new CpuStopwatch(cpu);
            Future<?> probe = threads.start(() -> probe(other, endNanos, latencies));
            do {
                StringBuilder commands = new StringBuilder();
                for (int i = 0; i < burst; i++) {
                    commands.append(protocol.publish)
                            .append(String.format(Locale.ROOT, PAYLOAD, published++))
                            .append("\r\n");
                }
                sendAndPing(publisher, commands.toString());
                await(received, published * subscribers, "deliveries");
            } while (System.nanoTime() - endNanos < 0);
            OperationCost cost = watch.costPerOperation((published - publishedBefore) * subscribers);
            threads.join(List.of(probe), TIMEOUT);
            return new Outcome(cost, latencies);
        }
    }

    /** Sends all due PINGs together, so that the rate does not depend on the latency. */
    private static void probe(BufferedConnection connection, long endNanos, Histogram latencies) throws IOException {
        FixedRateSchedule schedule = new FixedRateSchedule(System.nanoTime(), PROBES_PER_SECOND);
        while (schedule.nextNanos() - endNanos < 0) {
            LockSupport.parkNanos(schedule.nextNanos() - System.nanoTime());
            List<Long> due = new ArrayList<>();
            for (; schedule.nextNanos() - System.nanoTime() <= 0; schedule.issue()) {
                due.add(schedule.nextNanos());
            }
            connection.send(BenchRespClient.ascii("PING\r\n".repeat(due.size())));
            for (long scheduledNanos : due) {
                awaitPong(connection);
                latencies.recordValue(System.nanoTime() - scheduledNanos);
            }
        }
    }

    private BufferedConnection connect() throws IOException {
        BufferedConnection connection = new BufferedConnection(port);
        if (protocol == Protocol.NATS) {
            new NatsPubSubProtocol().open(connection);
        }
        return connection;
    }

    private static void sendAndPing(BufferedConnection connection, String commands) throws IOException {
        connection.send(BenchRespClient.ascii(commands + "PING\r\n"));
        awaitPong(connection);
    }

    private static void awaitPong(BufferedConnection connection) throws IOException {
        for (String line = connection.readLine(); !line.endsWith("PONG"); line = connection.readLine()) {
            if (line.startsWith("-")) {
                throw new MeasurementException("the server refused a command: " + line);
            }
        }
    }

    private void await(AtomicLong counter, long expected, String what) throws IOException, InterruptedException {
        if (!loop.await(() -> counter.get() == expected, TIMEOUT)) {
            throw new MeasurementException("%d of %d %s arrived".formatted(counter.get(), expected, what));
        }
    }

    @Override
    public void close() throws IOException {
        loop.close();
    }
}
