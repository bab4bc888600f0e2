package io.synap.bench.pubsub;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A publisher that sends a batch when all subscribers have received the one before. Unlike with {@link FanoutLoadGenerator}, the
 * server's work for a delivery does not depend on the speed of the threads. Confined to one thread.
 */
public final class LockstepPubSubLoad implements AutoCloseable {
    private static final int READ_BYTES = 1 << 16;

    private final PubSubBenchTraffic benchTraffic;
    private final byte[] requests;
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
    private final PubSubConnection publisher;
    private long batches;
    private final List<PubSubConnection> subscribers = new ArrayList<>();

    public LockstepPubSubLoad(PubSubBenchProtocol benchProtocol, int port, int fanout, int pipeline)
            throws IOException {
        benchTraffic = new PubSubBenchTraffic(benchProtocol, PubSubBenchTopology.oneChannel(), pipeline, fanout);
        requests = benchTraffic.requests();
        for (int i = 0; i < fanout; i++) {
            subscribers.add(PubSubConnection.subscriber(port, benchTraffic));
        }
        publisher = PubSubConnection.publisher(port, benchTraffic);
    }

    /** Publishes these batches, and compares every delivery; returns the number of deliveries. */
    public long publish(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            publisher.send(ByteBuffer.wrap(requests));
            batches++;
            publisher.awaitItems(batches, in);
            for (PubSubConnection subscriber : subscribers) {
                subscriber.awaitItems(batches * benchTraffic.pipeline(), in);
            }
        }
        return (long) count * benchTraffic.pipeline() * subscribers.size();
    }

    @Override
    public void close() throws IOException {
        for (PubSubConnection subscriber : subscribers) {
            subscriber.close();
        }
        publisher.close();
    }
}
