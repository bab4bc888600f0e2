package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * Sends requests in batches and waits for all replies of a batch, like a client with pipelining. An error reply or an
 * unexpected nil ends the measurement. Confined to one thread.
 */
final class PipelinedConnection implements AutoCloseable {
    private static final int READ_BUFFER_BYTES = 1 << 16;

    private final SocketChannel channel;
    private final ByteBuffer out;
    private final ByteBuffer in = ByteBuffer.allocateDirect(READ_BUFFER_BYTES);
    private final RespReplyScanner scanner = new RespReplyScanner(this::count);
    private final LoadRequestEncoder requests = new LoadRequestEncoder();
    private int batched;
    private int answered;
    private long nils;

    PipelinedConnection(int port, int batchMax) throws IOException {
        out = ByteBuffer.allocateDirect(batchMax * LoadRequestEncoder.REQUEST_BYTES_MAX);
        channel = LoopbackSockets.channel(port);
    }

    void set(long key) {
        requests.set(out, key);
        batched++;
    }

    void get(long key) {
        requests.get(out, key);
        batched++;
    }

    /** Sends the batch and reads its replies. */
    void flush() throws IOException {
        out.flip();
        while (out.hasRemaining()) {
            channel.write(out);
        }
        out.clear();
        while (answered < batched) {
            if (channel.read(in.clear()) < 0) {
                throw new EOFException("the server closed the connection");
            }
            scanner.scan(in.flip());
        }
        batched = 0;
        answered = 0;
        if (scanner.errors() > 0) {
            throw new MeasurementException("error reply: " + scanner.firstError());
        }
        if (nils > 0) {
            throw new MeasurementException("a key that was loaded is missing");
        }
    }

    private void count(ControlCommandReply.Kind kind) {
        answered++;
        if (kind == ControlCommandReply.Kind.NIL) {
            nils++;
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
