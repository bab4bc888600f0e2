package io.synap.bench.pubsub;

import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.LoopbackSockets;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/** The connection of a publisher or a subscriber. It verifies all that it receives. Confined to one thread, except {@link #close}. */
final class PubSubConnection implements Closeable {
    private final SocketChannel channel;
    private final PubSubBenchProtocol benchProtocol;
    private ByteStreamVerifier verifier;
    private long pingRepliesSent;

    private PubSubConnection(int port, PubSubBenchTraffic benchTraffic, boolean subscribes) throws IOException {
        benchProtocol = benchTraffic.benchProtocol();
        verifier = subscribes ? benchTraffic.pushVerifier() : benchTraffic.replyVerifier();
        channel = LoopbackSockets.channel(port);
        try {
            BufferedConnection setup = new BufferedConnection(channel.socket(), ByteOrder.BIG_ENDIAN);
            benchProtocol.open(setup);
            if (subscribes) {
                benchProtocol.subscribe(setup, benchTraffic.benchTopology());
            }
            // Verifies any bytes that were buffered beyond the end of the handshake.
            verifier.receive(setup.ensureReadable(0));
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }
    /** Opens a publisher connection, which counts batch replies as items. */
    static PubSubConnection publisher(int port, PubSubBenchTraffic benchTraffic) throws IOException {
        return new PubSubConnection(port, benchTraffic, /* subscribes= */ false);
    }
    /** Opens a subscriber connection, which counts messages as items. */
    static PubSubConnection subscriber(int port, PubSubBenchTraffic benchTraffic) throws IOException {
        return new PubSubConnection(port, benchTraffic, /* subscribes= */ true);
    }

    void register(Selector selector, Object attachment) throws IOException {
        channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, attachment);
    }
    /** Replaces the expected data, and counts its items from 0. */
    void expect(ByteStreamVerifier next) {
        verifier = next;
        pingRepliesSent = 0;
    }

    void send(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }
    /** Reads once into this buffer; returns the number of items so far. */
    long receive(ByteBuffer in) throws IOException {
        if (channel.read(in.clear()) < 0) {
            throw new EOFException("the server closed the connection");
        }
        verifier.receive(in.flip());
        for (; pingRepliesSent < verifier.pingCount(); pingRepliesSent++) {
            send(ByteBuffer.wrap(benchProtocol.pingReply()));
        }
        return verifier.items();
    }

    void awaitItems(long items, ByteBuffer in) throws IOException {
        while (verifier.items() < items) {
            receive(in);
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
