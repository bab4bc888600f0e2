package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.function.Consumer;

/**
 * One non-blocking connection of an {@link OpenLoopGenerator}. Requests that the socket does not accept yet wait in a buffer
 * with a maximum size, and their scheduled times are kept. Confined to the generator's thread.
 */
final class OpenLoopConnection implements AutoCloseable {
    private static final int READ_BUFFER_BYTES = 1 << 16;
    private static final int SEND_BUFFER_BYTES = 1 << 16;
    /** Enough for about eight seconds of 20,000 requests per second on one connection. */
    private static final int SEND_BUFFER_BYTES_MAX = 1 << 24;

    /** Is notified of each reply, with the scheduled time of its request and the current time. */
    interface Answers {
        void answered(long intendedNanos, long nowNanos);
    }

    private final SocketChannel channel;
    private final OpenLoopProtocol traffic;
    private final LoadRequestEncoder requests = new LoadRequestEncoder();
    private final Consumer<ByteBuffer> reader;
    private final LongQueue intended = new LongQueue();
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BUFFER_BYTES);
    private ByteBuffer out = ByteBuffer.allocateDirect(SEND_BUFFER_BYTES);
    private long receivedAt;

    OpenLoopConnection(int port, OpenLoopProtocol traffic, Selector selector, Answers answers) throws IOException {
        this.traffic = traffic;
        reader = traffic.reader(() -> answers.answered(intended.remove(), receivedAt));
        channel = LoopbackSockets.channel(port);
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, this);
    }

    void request(long key, boolean write, long intendedNanos) {
        makeRoom();
        traffic.request(requests, out, key, write);
        intended.add(intendedNanos);
    }

    long outstanding() {
        return intended.size();
    }

    void send() throws IOException {
        if (out.position() > 0) {
            channel.write(out.flip());
            out.compact();
        }
    }

    void receive() {
        try {
            int read = channel.read(in.clear());
            if (read < 0) {
                throw new EOFException("the server closed the connection");
            }
            receivedAt = System.nanoTime();
            reader.accept(in.flip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void makeRoom() {
        if (out.remaining() >= LoadRequestEncoder.REQUEST_BYTES_MAX) {
            return;
        }
        if (out.capacity() >= SEND_BUFFER_BYTES_MAX) {
            throw new MeasurementException(
                    "the server has stopped reading: " + intended.size() + " requests are waiting");
        }
        out = ByteBuffer.allocateDirect(out.capacity() * 2).put(out.flip());
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
