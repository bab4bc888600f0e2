package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.function.Consumer;

/**
 * A RESP or HTTP connection that pipelines requests and counts their replies. An error reply or a nil ends the
 * measurement. Confined to one thread.
 *
 * <p>It blocks until it is registered with a selector. After that, requests that the socket does not accept yet wait in
 * a bounded buffer, and their scheduled times are kept.
 */
public final class PipelinedLoadConnection implements Closeable {
    private static final int READ_BUFFER_BYTES = 1 << 16;
    private static final int SEND_BUFFER_BYTES = 1 << 16;
    /** Enough for about eight seconds of 20,000 requests per second on one connection. */
    private static final int SEND_BUFFER_BYTES_MAX = 1 << 24;

    /** A listener for replies, which receives the request's scheduled time and the current time. */
    interface Answers {
        void onReply(long intendedNanos, long nowNanos);
    }

    private final SocketChannel channel;
    private final LoadProtocol loadProtocol;
    private final LoadRequestEncoder requests = new LoadRequestEncoder();
    private final Consumer<ByteBuffer> reader;
    private final LongQueue scheduledTimes = new LongQueue();
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BUFFER_BYTES);
    private ByteBuffer out = ByteBuffer.allocateDirect(SEND_BUFFER_BYTES);
    private long receivedAt;

    public PipelinedLoadConnection(int port, LoadProtocol loadProtocol) throws IOException {
        this(port, loadProtocol, (_, _) -> {});
    }

    PipelinedLoadConnection(int port, LoadProtocol loadProtocol, Answers replyListener) throws IOException {
        this.loadProtocol = loadProtocol;
        reader = loadProtocol.reader(() -> replyListener.onReply(scheduledTimes.remove(), receivedAt));
        channel = LoopbackSockets.channel(port);
    }

    void register(Selector selector) throws IOException {
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, this);
    }

    public void request(long key, boolean write) {
        request(key, write, 0);
    }

    void request(long key, boolean write, long intendedNanos) {
        reserve(LoadRequestEncoder.REQUEST_BYTES_MAX);
        loadProtocol.request(requests, out, key, write);
        scheduledTimes.add(intendedNanos);
    }

    long outstanding() {
        return scheduledTimes.size();
    }

    /** Sends one encoded request, and does not wait for its reply. */
    public void send(byte[] request) throws IOException {
        reserve(request.length);
        out.put(request);
        scheduledTimes.add(0);
        send();
    }

    void send() throws IOException {
        if (out.position() > 0) {
            channel.write(out.flip());
            out.compact();
        }
    }

    /** Sends all requests, and waits for their replies. */
    public void flush() throws IOException {
        while (out.position() > 0) {
            send();
        }
        while (outstanding() > 0) {
            receive();
        }
    }

    void receive() throws IOException {
        if (channel.read(in.clear()) < 0) {
            throw new EOFException("the server closed the connection");
        }
        receivedAt = System.nanoTime();
        reader.accept(in.flip());
    }

    private void reserve(int bytes) {
        while (out.remaining() < bytes) {
            if (out.capacity() >= SEND_BUFFER_BYTES_MAX) {
                throw new MeasurementException(
                        "the server has stopped reading: " + scheduledTimes.size() + " requests are waiting");
            }
            out = ByteBuffer.allocateDirect(out.capacity() * 2).put(out.flip());
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
