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
     * The pause between two turns, so that one read returns many messages; otherwise mostly wake-ups would be measured.
     */
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    private final PubSubBenchTraffic benchTraffic;
    private final Selector selector = Selector.open();
    private final List<Receiver> all = new ArrayList<>();
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
    private int open;
    private boolean asked;

    private volatile boolean ending;

    /** @param received written only by the thread, read by others */
    private record Receiver(PubSubConnection link, AtomicLong received) {}

    FanoutLoadSubscribers(PubSubBenchTraffic benchTraffic) throws IOException {
        this.benchTraffic = benchTraffic;
    }

    /** Connects one more subscriber; must be called before {@link #run}. */
    void add(int port) throws IOException {
        Receiver receiver = new Receiver(PubSubConnection.subscriber(port, benchTraffic), new AtomicLong());
        all.add(receiver);
        receiver.link.register(selector, receiver);
    }

    /** The total number of received messages. */
    long received() {
        long sum = 0;
        for (Receiver receiver : all) {
            sum += receiver.received.getAcquire();
        }
        return sum;
    }

    /** The number of messages that the slowest subscriber has received. */
    long slowest() {
        long least = Long.MAX_VALUE;
        for (Receiver receiver : all) {
            least = Math.min(least, receiver.received.getAcquire());
        }
        return least;
    }

    /** Requests a last answer for each subscriber, which shows that no more messages follow. Then {@link #run} ends. */
    void end() {
        ending = true;
        selector.wakeup();
    }

    /** Receives until all subscribers have their last answer. */
    void run() throws IOException {
        open = all.size();
        while (open > 0) {
            selector.select(this::ready);
            LockSupport.parkNanos(PAUSE_NANOS);
            if (ending && !asked) {
                asked = true;
                askLast();
            }
        }
    }

    private void askLast() throws IOException {
        for (Receiver receiver : all) {
            receiver.link.expect(benchTraffic.last());
            receiver.link.send(ByteBuffer.wrap(benchTraffic.benchProtocol().lastRequest()));
        }
    }

    private void ready(SelectionKey key) {
        Receiver receiver = (Receiver) key.attachment();
        try {
            long items = receiver.link.receive(in);
            if (!asked) {
                receiver.received.setRelease(items);
            } else if (items > 0) {
                key.cancel();
                open--;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (Receiver receiver : all) {
            receiver.link.close();
        }
        selector.close();
    }
}
