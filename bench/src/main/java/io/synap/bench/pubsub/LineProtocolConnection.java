package io.synap.bench.pubsub;

import io.synap.bench.load.LoopbackSockets;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * A connection during its setup: blocking, line by line. Afterwards the caller continues with its socket and the data
 * that was already read. Confined to one thread.
 */
public final class LineProtocolConnection {
    private final SocketChannel channel;
    private final ByteBuffer in = ByteBuffer.allocate(1 << 16).limit(0);

    LineProtocolConnection(int port) throws IOException {
        channel = LoopbackSockets.channel(port);
    }

    void send(byte[] bytes) throws IOException {
        ByteBuffer out = ByteBuffer.wrap(bytes);
        while (out.hasRemaining()) {
            channel.write(out);
        }
    }

    /** The next line, without its end. */
    String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (char c = next(); c != '\n'; c = next()) {
            if (c != '\r') {
                line.append(c);
            }
        }
        return line.toString();
    }

    private char next() throws IOException {
        if (!in.hasRemaining()) {
            if (channel.read(in.clear()) < 0) {
                throw new EOFException("the server closed the connection");
            }
            in.flip();
        }
        return (char) (in.get() & 0xff);
    }

    /** The socket; the caller must close it. */
    SocketChannel channel() {
        return channel;
    }

    /** The data that was read but not used yet. */
    ByteBuffer rest() {
        return in;
    }
}
