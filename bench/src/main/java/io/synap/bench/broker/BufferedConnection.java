package io.synap.bench.broker;

import io.synap.bench.load.LoopbackSockets;
import io.synap.bench.system.MeasurementException;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A blocking connection with one buffer for requests and one for replies. Confined to one thread. */
final class BufferedConnection implements AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 17;

    private final Socket socket;
    private final ByteBuffer out;
    private final ByteBuffer in;

    BufferedConnection(int port, ByteOrder order) throws IOException {
        out = ByteBuffer.allocate(BUFFER_BYTES).order(order);
        in = ByteBuffer.allocate(BUFFER_BYTES).order(order).limit(0);
        socket = LoopbackSockets.socket(port);
    }

    /** The requests that are not sent yet. */
    ByteBuffer out() {
        return out;
    }

    void send() throws IOException {
        socket.getOutputStream().write(out.array(), out.arrayOffset(), out.position());
        out.clear();
    }

    /** Reads until the returned buffer has this many bytes remaining. Earlier positions in it become invalid. */
    ByteBuffer need(int count) throws IOException {
        if (count < 0 || count > BUFFER_BYTES) {
            throw new MeasurementException("a reply of " + count + " bytes");
        }
        if (in.remaining() < count) {
            in.compact();
            while (in.position() < count) {
                int read = socket.getInputStream().read(in.array(), in.arrayOffset() + in.position(), in.remaining());
                if (read < 0) {
                    throw new EOFException("the server closed the connection");
                }
                skip(in, read);
            }
            in.flip();
        }
        return in;
    }

    static void skip(ByteBuffer buffer, int count) {
        buffer.position(buffer.position() + count);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
