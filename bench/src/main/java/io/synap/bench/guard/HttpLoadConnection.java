package io.synap.bench.guard;

import io.synap.bench.load.LoopbackSockets;
import io.synap.bench.system.MeasurementException;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * An HTTP/1.1 connection that sends prepared requests. It costs far less than the server does, and unlike wrk it can
 * run for milliseconds. Confined to one thread.
 */
final class HttpLoadConnection implements AutoCloseable {
    private static final String LENGTH = "content-length:";

    private final SocketChannel channel;
    private final InputStream in;
    private final StringBuilder line = new StringBuilder();

    HttpLoadConnection(int port) throws IOException {
        channel = LoopbackSockets.channel(port);
        in = new BufferedInputStream(Channels.newInputStream(channel));
    }

    static byte[] get(String path) {
        return ("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    /** A request with a body in ASCII. */
    static byte[] request(String method, String path, String type, String body) {
        String head = method + " " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: " + type;
        return (head + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body).getBytes(StandardCharsets.US_ASCII);
    }

    void send(byte[] request) throws IOException {
        channel.write(ByteBuffer.wrap(request));
    }

    /** Reads a response, which must have a status of 2xx, and a {@code Content-Length} if it has a body. */
    void awaitSuccess() throws IOException {
        String status = line();
        int length = 0;
        for (String header = line(); !header.isEmpty(); header = line()) {
            if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
                length = Integer.parseInt(header.substring(LENGTH.length()).strip());
            }
        }
        byte[] body = in.readNBytes(length);
        if (!status.startsWith("HTTP/1.1 2")) {
            throw new MeasurementException(status + ": " + new String(body, StandardCharsets.UTF_8));
        }
    }

    private String line() throws IOException {
        line.setLength(0);
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
