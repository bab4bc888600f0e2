package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * A blocking RESP2 connection. Confined to one thread.
 *
 * <p>Control commands use {@link #call}. Measured loads allocate nothing: they collect requests, send them with one write, and read
 * the replies part by part. There an error reply throws an exception.
 */
public final class RespClient implements AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 16;

    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;
    private final RespRequest request = new RespRequest();
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private int bulkStart;

    public RespClient(int port) throws IOException {
        socket = LoopbackSockets.socket(port);
        in = socket.getInputStream();
        out = socket.getOutputStream();
    }

    /** Sends a command whose reply is no array. */
    public ControlCommandReply call(String... words) throws IOException {
        request.command(words);
        send();
        byte type = next();
        String line = line();
        return switch (type) {
            case '+', ':' -> new ControlCommandReply(ControlCommandReply.Kind.TEXT, line);
            case '-' -> new ControlCommandReply(ControlCommandReply.Kind.ERROR, line);
            case '_' -> ControlCommandReply.NIL;
            case '$' -> readBulk(Integer.parseInt(line));
            default -> throw new MeasurementException("unexpected reply type " + (char) type);
        };
    }

    private ControlCommandReply readBulk(int length) throws IOException {
        if (length < 0) {
            return ControlCommandReply.NIL;
        }
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = next();
        }
        skipBytes(2);
        return new ControlCommandReply(ControlCommandReply.Kind.TEXT, new String(bytes, StandardCharsets.ISO_8859_1));
    }

    /** The answer's text; an error answer throws an exception. */
    public String text(String... words) throws IOException {
        ControlCommandReply reply = call(words);
        if (reply.isError()) {
            throw new MeasurementException(String.join(" ", words) + " returned: " + reply.text());
        }
        return reply.text();
    }

    public long number(String... words) throws IOException {
        return Long.parseLong(text(words));
    }

    /** The fields of a section of INFO; a field that the server does not have is missing. */
    public Map<String, String> info(String section) throws IOException {
        Map<String, String> fields = new HashMap<>();
        text("INFO", section).lines().forEach(line -> {
            int colon = line.indexOf(':');
            if (colon > 0 && !line.startsWith("#")) {
                fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
            }
        });
        return fields;
    }

    /** The requests that are not sent yet. */
    public RespRequest request() {
        return request;
    }

    /** Sends the requests in {@link #request}. */
    public void send() throws IOException {
        send(request);
        request.clear();
    }

    /** Sends a prepared request, which can be sent again. */
    public void send(RespRequest prepared) throws IOException {
        out.write(prepared.bytes(), 0, prepared.length());
    }

    /** Reads the header of an array; -1 for nil. */
    public int array() throws IOException {
        byte type = next();
        int length = Math.toIntExact(readNumber(type));
        require(type == '*' || (type == '$' && length < 0), type);
        return length;
    }

    /** Reads an integer. */
    public long integer() throws IOException {
        byte type = next();
        long value = readNumber(type);
        require(type == ':', type);
        return value;
    }

    /** Reads a complete bulk string; returns its length, -1 for nil. Its bytes are valid until the next read. */
    public int bulk() throws IOException {
        byte type = next();
        int length = Math.toIntExact(readNumber(type));
        if (type == '_') {
            // Infinispan answers with the null of RESP3.
            return -1;
        }
        require(type == '$', type);
        if (length >= 0) {
            fill(length + 2);
            bulkStart = position;
            position += length + 2;
        }
        return length;
    }

    /** The buffer with the last bulk string. */
    public byte[] bytes() {
        return buffer;
    }

    /** The position of the last bulk string in {@link #bytes}. */
    public int bulkStart() {
        return bulkStart;
    }

    /** Reads one complete reply and ignores it; an error reply throws an exception. */
    public void skip() throws IOException {
        byte type = next();
        if (type == '+') {
            skipLine();
            return;
        }
        long number = readNumber(type);
        switch (type) {
            case '$' -> skipBytes(number < 0 ? 0 : Math.toIntExact(number) + 2);
            case '*' -> {
                for (int i = 0; i < number; i++) {
                    skip();
                }
            }
            default -> require(type == ':', type);
        }
    }

    /** Reads the number at the end of the line; an error reply throws an exception with its text. */
    private long readNumber(byte type) throws IOException {
        if (type == '-') {
            throw new MeasurementException("error reply: " + line());
        }
        long value = 0;
        boolean negative = false;
        for (byte b = next(); b != '\n'; b = next()) {
            if (b == '-') {
                negative = true;
            } else if (b >= '0' && b <= '9') {
                value = value * 10 + (b - '0');
            } else if (b != '\r') {
                throw new MeasurementException("not a number in a reply of type " + (char) type);
            }
        }
        return negative ? -value : value;
    }

    private static void require(boolean expected, byte type) {
        if (!expected) {
            throw new MeasurementException("unexpected reply type " + (char) type);
        }
    }

    private String line() throws IOException {
        StringBuilder text = new StringBuilder();
        for (byte b = next(); b != '\n'; b = next()) {
            if (b != '\r') {
                text.append((char) (b & 0xff));
            }
        }
        return text.toString();
    }

    private void skipLine() throws IOException {
        while (next() != '\n') {
            // the text of a status is not needed
        }
    }

    private void skipBytes(int count) throws IOException {
        int left = count;
        while (left > 0) {
            if (position == limit) {
                fill(1);
            }
            int step = Math.min(left, limit - position);
            position += step;
            left -= step;
        }
    }

    private byte next() throws IOException {
        if (position == limit) {
            fill(1);
        }
        return buffer[position++];
    }

    /** Reads until this many consecutive bytes are available. */
    private void fill(int count) throws IOException {
        if (count > BUFFER_BYTES) {
            throw new MeasurementException("a bulk string of " + count + " bytes");
        }
        if (limit - position >= count) {
            return;
        }
        System.arraycopy(buffer, position, buffer, 0, limit - position);
        limit -= position;
        position = 0;
        while (limit < count) {
            int read = in.read(buffer, limit, BUFFER_BYTES - limit);
            if (read < 0) {
                throw new EOFException("the server closed the connection");
            }
            limit += read;
        }
    }

    /** Sends one command and ignores the answer. */
    public static void run(int port, String... words) throws IOException {
        try (RespClient link = new RespClient(port)) {
            link.request().command(words);
            link.send();
            link.skip();
        }
    }

    /** Sends one command whose answer is an integer. */
    public static long ask(int port, String... words) throws IOException {
        try (RespClient link = new RespClient(port)) {
            link.request().command(words);
            link.send();
            return link.integer();
        }
    }

    public static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
