package io.synap.bench.pubsub;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * All subscribers: one thread compares the received data with the expected data, and counts messages. Confined to its
 * thread, except the counts, {@link #end} and {@link #close}.
 */
final class FanoutLoadSubscribers implements AutoCloseable {
    private static final int READ_BYTES = 1 << 18;
    /**
     * The pause between polls, so that one read returns many messages. Without it, wake-ups would dominate the
     * measurement.
     */
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    private final PubSubBenchTraffic benchTraffic;
    private final Selector selector = Selector.open();
    private final List<Receiver> receivers = new ArrayList<>();
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
    private int activeCount;
    private boolean finalRequestSent;

    private volatile boolean ending;

    /**
     * A subscriber connection.
     *
     * @param received the message count; written only by the subscriber thread, read by others
     */
    private record Receiver(PubSubConnection link, AtomicLong received) {}

    FanoutLoadSubscribers(PubSubBenchTraffic benchTraffic) throws IOException {
        this.benchTraffic = benchTraffic;
    }

    /** Connects one more subscriber; must be called before {@link #run}. */
    void add(int port) throws IOException {
        Receiver receiver = new Receiver(PubSubConnection.subscriber(port, benchTraffic), new AtomicLong());
        receivers.add(receiver);
        receiver.link.register(selector, receiver);
    }

    /** The total number of received messages. */
    long received() {
        long sum = 0;
        for (Receiver receiver : receivers) {
            sum += receiver.received.getAcquire();
        }
        return sum;
    }

    /** The number of messages that the slowest subscriber has received. */
    long minReceived() {
        long least = Long.MAX_VALUE;
        for (Receiver receiver : receivers) {
            least = Math.min(least, receiver.received.getAcquire());
        }
        return least;
    }

    /**
     * Makes each subscriber send a final request, whose reply proves that no more messages follow. Then {@link #run}
     * returns.
     */
    void end() {
        ending = true;
        selector.wakeup();
    }

    /** Receives until every subscriber has its final reply. */
    void run() throws IOException {
        activeCount = receivers.size();
        while (activeCount > 0) {
            selector.select(this::onReadable);
            LockSupport.parkNanos(PAUSE_NANOS);
            if (ending && !finalRequestSent) {
                finalRequestSent = true;
                sendFinalRequests();
            }
        }
    }

    private void sendFinalRequests() throws IOException {
        for (Receiver receiver : receivers) {
            receiver.link.expect(benchTraffic.finalReplyVerifier());
            receiver.link.send(ByteBuffer.wrap(benchTraffic.benchProtocol().finalRequest()));
        }
    }

    private void onReadable(SelectionKey key) {
        Receiver receiver = (Receiver) key.attachment();
        try {
            long items = receiver.link.receive(in);
            if (!finalRequestSent) {
                receiver.received.setRelease(items);
            } else if (items > 0) {
                key.cancel();
                activeCount--;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (Receiver receiver : receivers) {
            receiver.link.close();
        }
        selector.close();
    }
}
