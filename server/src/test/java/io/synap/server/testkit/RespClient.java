package io.synap.server.testkit;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The plainest RESP2 client: it writes commands and reads replies, nothing behind its back. Sending and
 * receiving may be done by one thread each.
 *
 * <p>Replies: String for simple and bulk strings, Long, {@code null}, List, or {@link ErrorReply}.
 */
public final class RespClient implements AutoCloseable {
    /** An error as the server worded it. */
    public record ErrorReply(String message) {}

    private final Closeable socket;
    private final InputStream in;
    private final OutputStream out;

    public RespClient(int port) throws IOException {
        this(port, 0);
    }

    public RespClient(int port, int replyMillisMax) throws IOException {
        this("127.0.0.1", port, replyMillisMax);
    }

    /** @param replyMillisMax after which a reply is given up; 0 for never */
    public RespClient(String host, int port, int replyMillisMax) throws IOException {
        this(new Socket(host, port), replyMillisMax);
    }

    /** Over a connection of any kind, such as one with TLS. */
    public RespClient(Socket connected, int replyMillisMax) throws IOException {
        this(
                new BufferedInputStream(connected.getInputStream(), 64 * 1024),
                new BufferedOutputStream(connected.getOutputStream(), 64 * 1024),
                connected);
        connected.setTcpNoDelay(true);
        connected.setSoTimeout(replyMillisMax);
    }

    /** Uses the buffered streams of a connection that is not a {@link Socket}. */
    public RespClient(InputStream in, OutputStream out, Closeable socket) {
        this.in = in;
        this.out = out;
        this.socket = socket;
    }

    public @Nullable Object call(String... command) throws IOException {
        send(command);
        flush();
        return receive();
    }

    public void send(String... command) throws IOException {
        StringBuilder text =
                new StringBuilder().append('*').append(command.length).append("\r\n");
        for (String argument : command) {
            text.append('$')
                    .append(argument.getBytes(StandardCharsets.UTF_8).length)
                    .append("\r\n")
                    .append(argument)
                    .append("\r\n");
        }
        out.write(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    public void flush() throws IOException {
        out.flush();
    }

    public @Nullable Object receive() throws IOException {
        String line = line();
        String rest = line.substring(1);
        return switch (line.charAt(0)) {
            case '+' -> rest;
            case '-' -> new ErrorReply(rest);
            case ':' -> Long.valueOf(rest);
            case '$' -> bulk(Integer.parseInt(rest));
            case '*' -> array(Integer.parseInt(rest));
            default -> throw new IOException("unexpected reply " + line);
        };
    }

    private @Nullable String bulk(int length) throws IOException {
        if (length < 0) {
            return null;
        }
        byte[] content = in.readNBytes(length);
        line();
        return new String(content, StandardCharsets.UTF_8);
    }

    private @Nullable List<@Nullable Object> array(int length) throws IOException {
        if (length < 0) {
            return null;
        }
        List<@Nullable Object> items = new ArrayList<>(length);
        for (int i = 0; i < length; i++) {
            items.add(receive());
        }
        return items;
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        int next = in.read();
        while (next != '\r') {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.append((char) next);
            next = in.read();
        }
        if (in.read() != '\n') {
            throw new IOException("a line does not end in CRLF");
        }
        return line.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
