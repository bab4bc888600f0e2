package io.synap.bench.websocket;

import io.synap.bench.load.BenchRespClient;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/** Records which numbered events of a room one subscriber has received, over all its connections. Thread-safe. */
public final class CheckedSubscriber implements BenchWebSocket.Listener {
    /** The data of an event is this text and its number. */
    public static final String DATA_PREFIX = "@event ";

    private static final byte[] NUMBER = BenchRespClient.ascii(DATA_PREFIX);
    private static final byte[] CURSOR = BenchRespClient.ascii("\"cursor\":\"");
    private static final byte[] HYPHEN = {'-'};

    /** The sums over all subscribers. */
    public record Totals(long deliveries, long disconnected, long lost, long repeated, long reordered) {}

    private final BitSet received = new BitSet();
    private long epoch;
    private long offset = -1;
    private long disconnected;
    private long repeated;
    private long reordered;
    private Optional<String> failure = Optional.empty();

    /** Every subscriber must have each event that was acknowledged, or that any subscriber has received. */
    public static Totals check(List<CheckedSubscriber> subscribers, BitSet acknowledged) {
        BitSet expected = (BitSet) acknowledged.clone();
        subscribers.forEach(subscriber -> subscriber.addReceivedTo(expected));
        Totals totals = new Totals(
                /* deliveries= */ 0, /* disconnected= */ 0, /* lost= */ 0, /* repeated= */ 0, /* reordered= */ 0);
        for (CheckedSubscriber subscriber : subscribers) {
            totals = subscriber.addTo(totals, expected.cardinality());
        }
        return totals;
    }

    private synchronized void addReceivedTo(BitSet events) {
        events.or(received);
    }

    private synchronized Totals addTo(Totals sum, int expected) {
        int count = received.cardinality();
        return new Totals(
                sum.deliveries + count,
                sum.disconnected + disconnected,
                sum.lost + expected - count,
                sum.repeated + repeated,
                sum.reordered + reordered);
    }

    @Override
    public void message(BenchWebSocket socket, byte[] bytes, int from, int length) {
        receive(bytes, from, from + length);
    }

    synchronized void receive(byte[] bytes, int from, int to) {
        int numberAt = JsonByteScanner.find(NUMBER, bytes, from, to);
        if (numberAt < 0) {
            return;
        }
        // An event's cursor has the form EPOCH-OFFSET.
        int epochAt = JsonByteScanner.find(CURSOR, bytes, from, to) + CURSOR.length;
        long eventOffset = JsonByteScanner.parseNumber(bytes, JsonByteScanner.find(HYPHEN, bytes, epochAt, to) + 1, to);
        int number = Math.toIntExact(JsonByteScanner.parseNumber(bytes, numberAt + NUMBER.length, to));
        if (received.get(number)) {
            repeated++;
        } else if (eventOffset <= offset) {
            reordered++;
        }
        received.set(number);
        epoch = JsonByteScanner.parseNumber(bytes, epochAt, to);
        offset = Math.max(offset, eventOffset);
    }

    @Override
    public synchronized void onFailure(RuntimeException reason) {
        disconnected++;
        failure = Optional.of(String.valueOf(reason.getMessage()));
    }

    /** The reason why the current connection failed; empty if it has not. */
    public synchronized Optional<String> failure() {
        return failure;
    }

    /** Whether this event or a later one was received. */
    public synchronized boolean hasReached(int number) {
        return received.length() > number;
    }

    /** Clears the failure before a reconnect, and returns the query string that resumes after the last event. */
    public synchronized String resume() {
        failure = Optional.empty();
        return offset < 0 ? "from=first" : "cursor=" + epoch + "-" + offset;
    }
}
