package io.synap.bench.websocket;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * Many WebSockets that follow one room, and events that are appended to it on a fixed schedule. Each event contains its
 * number and its scheduled time, so every delivery is checked and timed. Confined to the measuring thread.
 */
public final class RoomFanoutLoad implements AutoCloseable {
    private static final Duration CONNECTED_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(15);
    private static final long LATENCY_NANOS_MAX = TimeUnit.MINUTES.toNanos(2);

    private static final byte[] PAYLOAD_PREFIX = BenchRespClient.ascii("@event ");
    private static final byte[] CONNECTED = BenchRespClient.ascii("\"type\":\"connected\"");
    private static final int NUMBER_DIGITS = 10;
    private static final int NANOS_DIGITS = 19;
    /** Fills the payload up to 100 bytes. */
    private static final String PADDING = "0123456789abcdefghijklmnopqrstuvwxyz0123456789abcdefghijklmnop";

    /** Appends an event with this text; returns when it is confirmed. */
    @FunctionalInterface
    public interface Appender {
        void append(String data) throws IOException;
    }

    /**
     * The results.
     *
     * @param latencyNanos the time from the scheduled append to the arrival, for each delivery
     * @param lost the number of missing deliveries
     * @param cost per delivery, including the appends
     */
    public record Outcome(Histogram latencyNanos, long deliveries, long lost, OperationCost cost) {}

    private final WebSocketEventLoop loop;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final List<Integer> ports;
    private long appended;

    // Shared with the loop's thread.
    private final AtomicLong connected = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private volatile Histogram latencies = new Histogram(LATENCY_NANOS_MAX, 3);

    public RoomFanoutLoad(int port) throws IOException {
        this(List.of(port));
    }

    /** Spreads the WebSockets evenly over these members of a cluster. */
    public RoomFanoutLoad(List<Integer> ports) throws IOException {
        this.ports = List.copyOf(ports);
        loop = new WebSocketEventLoop(ports.getFirst());
    }

    /** Checks that one WebSocket receives all events once and in order. Confined to the loop's thread. */
    private final class Subscriber implements BenchWebSocket.Listener {
        private long nextEventNumber;
        /** The offset of the payload prefix in the previous frame. It is tried first, because it rarely changes. */
        private int prefixOffset;

        @Override
        public void message(BenchWebSocket socket, byte[] bytes, int from, int length) {
            long now = System.nanoTime();
            int to = from + length;
            if (from + prefixOffset + PAYLOAD_PREFIX.length > to
                    || !JsonByteScanner.isAt(PAYLOAD_PREFIX, bytes, from + prefixOffset)) {
                int prefixIndex = JsonByteScanner.find(PAYLOAD_PREFIX, bytes, from, to);
                if (prefixIndex < 0) {
                    handleNonEvent(bytes, from, length);
                    return;
                }
                prefixOffset = prefixIndex - from;
            }
            int at = from + prefixOffset + PAYLOAD_PREFIX.length;
            long number = JsonByteScanner.parseNumber(bytes, at, at + NUMBER_DIGITS);
            if (number < nextEventNumber) {
                throw new MeasurementException("event " + number + " was received twice or out of order");
            }
            nextEventNumber = number + 1;
            int nanosAt = at + NUMBER_DIGITS + 1;
            long scheduledNanos = JsonByteScanner.parseNumber(bytes, nanosAt, Math.min(nanosAt + NANOS_DIGITS, to));
            latencies.recordValue(Math.clamp(now - scheduledNanos, 0, LATENCY_NANOS_MAX));
            received.setRelease(received.getPlain() + 1);
        }

        private void handleNonEvent(byte[] bytes, int from, int length) {
            if (JsonByteScanner.find(CONNECTED, bytes, from, from + length) < 0) {
                throw new MeasurementException("not an event: " + JsonByteScanner.excerpt(bytes, from, length));
            }
            connected.setRelease(connected.getPlain() + 1);
        }
    }

    /** Opens this many WebSockets; returns when the server has confirmed all of them. */
    public void connect(int count, String path) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            Subscriber subscriber = new Subscriber();
            subscribers.add(subscriber);
            loop.open(ports.get(i % ports.size()), path, "", subscriber);
        }
        if (!loop.await(() -> connected.getAcquire() == subscribers.size(), CONNECTED_TIMEOUT)) {
            throw new MeasurementException(
                    "%d of %d subscribers were connected".formatted(connected.getAcquire(), subscribers.size()));
        }
    }

    /** Appends events for this long, then waits for the remaining deliveries. */
    public Outcome measure(int eventsPerSecond, Duration duration, Appender appender, ServerCpuClock cpu)
            throws IOException, InterruptedException {
        Histogram latency = new Histogram(LATENCY_NANOS_MAX, 3);
        latencies = latency;
        long receivedBefore = received.getAcquire();
        long count = duration.toMillis() * eventsPerSecond / TimeUnit.SECONDS.toMillis(1);
        CpuStopwatch watch = new CpuStopwatch(cpu);
        append(count, eventsPerSecond, appender);
        long expectedDeliveries = count * subscribers.size();
        var _ = loop.await(() -> received.getAcquire() - receivedBefore >= expectedDeliveries, DRAIN_TIMEOUT);

        long deliveries = received.getAcquire() - receivedBefore;
        if (deliveries == 0) {
            throw new MeasurementException("no event arrived");
        }
        return new Outcome(latency, deliveries, expectedDeliveries - deliveries, watch.costPerOperation(deliveries));
    }

    private void append(long count, int eventsPerSecond, Appender appender) throws IOException, InterruptedException {
        long period = TimeUnit.SECONDS.toNanos(1) / eventsPerSecond;
        long start = System.nanoTime();
        for (long i = 0; i < count; i++) {
            long scheduledNanos = start + i * period;
            for (long remainingNanos = scheduledNanos - System.nanoTime();
                    remainingNanos > 0;
                    remainingNanos = scheduledNanos - System.nanoTime()) {
                LockSupport.parkNanos(remainingNanos);
            }
            appender.append(formatPayload(appended, scheduledNanos));
            appended++;
            // Rethrows a failure of the reader thread, if there was one.
            loop.runFor(Duration.ZERO);
        }
    }

    static String formatPayload(long number, long nanos) {
        return String.format(Locale.ROOT, "@event %010d %019d %s", number, nanos, PADDING);
    }

    @Override
    public void close() throws IOException {
        loop.close();
    }
}
