package io.synap.bench.pubsub;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * A publisher that sends a batch when all subscribers have received the one before. Unlike with {@link FanoutLoadGenerator}, the
 * server's work for a delivery does not depend on the speed of the threads. Confined to one thread.
 */
public final class LockstepPublisher implements AutoCloseable {
    private static final int READ_BYTES = 1 << 16;

    private final EncodedPubSubTraffic wire;
    private final byte[] requests;
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
    private final List<SocketChannel> channels = new ArrayList<>();
    private final List<ByteStreamVerifier> pushes = new ArrayList<>();
    private final ByteStreamVerifier answers;
    private final SocketChannel publisher;
    private long batches;

    public LockstepPublisher(PubSubDialect dialect, int port, int subscribers, int pipeline) throws IOException {
        wire = new EncodedPubSubTraffic(dialect, PubSubTopology.oneChannel(), pipeline, subscribers);
        requests = wire.requests();
        for (int i = 0; i < subscribers; i++) {
            LineProtocolConnection link = open(port);
            dialect.subscribe(link, wire.subject());
            pushes.add(wire.pushes());
            pushes.getLast().receive(link.rest());
        }
        LineProtocolConnection link = open(port);
        publisher = link.channel();
        answers = wire.answers();
        answers.receive(link.rest());
    }

    private LineProtocolConnection open(int port) throws IOException {
        LineProtocolConnection link = new LineProtocolConnection(port);
        channels.add(link.channel());
        wire.dialect().open(link);
        return link;
    }

    /** Publishes these batches, and compares every delivery; returns the number of deliveries. */
    public long publish(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            publisher.write(ByteBuffer.wrap(requests));
            batches++;
            await(publisher, answers, batches);
            for (int each = 0; each < pushes.size(); each++) {
                await(channels.get(each), pushes.get(each), batches * wire.pipeline());
            }
        }
        return (long) count * wire.pipeline() * pushes.size();
    }

    private void await(SocketChannel channel, ByteStreamVerifier expected, long items) throws IOException {
        long answered = expected.interjections();
        while (expected.items() < items) {
            if (channel.read(in.clear()) < 0) {
                throw new EOFException("the server closed the connection");
            }
            expected.receive(in.flip());
            for (; answered < expected.interjections(); answered++) {
                channel.write(ByteBuffer.wrap(wire.dialect().interjectionAnswer()));
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (SocketChannel channel : channels) {
            channel.close();
        }
    }
}
