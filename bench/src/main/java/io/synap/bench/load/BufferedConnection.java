package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A blocking connection with one buffer for requests and one for replies. Confined to one thread. */
public final class BufferedConnection implements Closeable {
    private static final int BUFFER_BYTES = 1 << 17;

    private final Socket socket;
    private final ByteBuffer out;
    private final ByteBuffer in;

    public BufferedConnection(int port) throws IOException {
        this(LoopbackSockets.socket(port), ByteOrder.BIG_ENDIAN);
    }

    public BufferedConnection(Socket socket, ByteOrder order) {
        this.socket = socket;
        out = ByteBuffer.allocate(BUFFER_BYTES).order(order);
        in = ByteBuffer.allocate(BUFFER_BYTES).order(order).limit(0);
    }

    /** The requests that are not sent yet. */
    public ByteBuffer out() {
        return out;
    }

    public void send() throws IOException {
        socket.getOutputStream().write(out.array(), out.arrayOffset(), out.position());
        out.clear();
    }

    /** Sends the first {@code length} bytes of an array, bypassing the request buffer. */
    public void send(byte[] bytes, int length) throws IOException {
        socket.getOutputStream().write(bytes, 0, length);
    }

    public void send(byte[] bytes) throws IOException {
        send(bytes, bytes.length);
    }

    byte readByte() throws IOException {
        return (in.hasRemaining() ? in : ensureReadable(1)).get();
    }

    /** Reads the next line as Latin-1, without its terminator. */
    public String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (byte next = readByte(); next != '\n' && line.length() < BUFFER_BYTES; next = readByte()) {
            if (next != '\r') {
                line.append((char) (next & 0xff));
            }
        }
        return line.toString();
    }

    /** Consumes this many bytes, and returns their position in {@link #bytes}. They are valid until the next read. */
    public int take(int count) throws IOException {
        int start = ensureReadable(count).position();
        skip(in, count);
        return in.arrayOffset() + start;
    }

    /** The array of the reply buffer. */
    @SuppressWarnings("ByteBufferBackingArray") // take() adds the offset
    public byte[] bytes() {
        return in.array();
    }

    /** Reads until the returned buffer has this many bytes remaining. Earlier positions in it become invalid. */
    public ByteBuffer ensureReadable(int count) throws IOException {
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

    public static void skip(ByteBuffer buffer, int count) {
        buffer.position(buffer.position() + count);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
