package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * A blocking RESP2 connection. Confined to one thread.
 *
 * <p>Control commands use {@link #call}. Measured loads use the allocation-free methods: they buffer requests, send
 * them with one write, and read the replies element by element. These methods throw on an error reply.
 */
public final class BenchRespClient implements Closeable {
    private static final int CRLF_BYTES = 2;

    private final BenchRespRequest request = new BenchRespRequest();
    private int bulkStart;
    private final BufferedConnection connection;

    public BenchRespClient(int port) throws IOException {
        connection = new BufferedConnection(port);
    }

    /** Sends one command on a connection of its own, and ignores the reply. */
    public static void run(int port, String... words) throws IOException {
        try (BenchRespClient client = new BenchRespClient(port)) {
            client.send(new BenchRespRequest().command(words));
            client.skipReply();
        }
    }

    /** Sends one command on a connection of its own, and returns its integer reply. */
    public static long queryLong(int port, String... words) throws IOException {
        try (BenchRespClient client = new BenchRespClient(port)) {
            return client.number(words);
        }
    }

    /** Sends a command, and returns its reply. Array replies are not supported. */
    public BenchRespReply call(String... words) throws IOException {
        request.command(words);
        send();
        byte type = connection.readByte();
        String line = connection.readLine();
        return switch (type) {
            case '+', ':' -> new BenchRespReply(BenchRespReply.Kind.TEXT, line);
            case '-' -> new BenchRespReply(BenchRespReply.Kind.ERROR, line);
            case '_' -> BenchRespReply.NIL;
            case '$' -> readBulk(Integer.parseInt(line));
            default -> throw new MeasurementException("unexpected reply type " + (char) type);
        };
    }

    private BenchRespReply readBulk(int length) throws IOException {
        if (length < 0) {
            return BenchRespReply.NIL;
        }
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = connection.readByte();
        }
        connection.take(CRLF_BYTES);
        return new BenchRespReply(BenchRespReply.Kind.TEXT, new String(bytes, StandardCharsets.ISO_8859_1));
    }

    /** Sends a command, and returns the reply as text. Throws on an error reply. */
    public String text(String... words) throws IOException {
        BenchRespReply reply = call(words);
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
    public BenchRespRequest request() {
        return request;
    }

    /** Sends the requests in {@link #request}. */
    public void send() throws IOException {
        send(request);
        request.clear();
    }

    /** Sends a prepared request, which can be sent again. */
    public void send(BenchRespRequest prepared) throws IOException {
        connection.send(prepared.bytes(), prepared.length());
    }

    /** Reads the header of an array; -1 for nil. */
    public int readArrayLength() throws IOException {
        byte type = connection.readByte();
        int length = Math.toIntExact(readNumber(type));
        requireReplyType(type == '*' || (type == '$' && length < 0), type);
        return length;
    }

    /** Reads an integer. */
    public long readInteger() throws IOException {
        byte type = connection.readByte();
        long value = readNumber(type);
        requireReplyType(type == ':', type);
        return value;
    }

    /** Reads a complete bulk string; returns its length, -1 for nil. Its bytes are valid until the next read. */
    public int readBulkInPlace() throws IOException {
        byte type = connection.readByte();
        int length = Math.toIntExact(readNumber(type));
        if (type == '_') {
            // Infinispan answers with the null of RESP3.
            return -1;
        }
        requireReplyType(type == '$', type);
        if (length >= 0) {
            bulkStart = connection.take(length + CRLF_BYTES);
        }
        return length;
    }

    /** The buffer with the last bulk string. */
    public byte[] bytes() {
        return connection.bytes();
    }

    /** The position of the last bulk string in {@link #bytes}. */
    public int bulkStart() {
        return bulkStart;
    }

    /** Reads one complete reply and ignores it; an error reply throws an exception. */
    public void skipReply() throws IOException {
        byte type = connection.readByte();
        if (type == '+') {
            skipLine();
            return;
        }
        long number = readNumber(type);
        switch (type) {
            case '$' -> connection.take(number < 0 ? 0 : Math.toIntExact(number) + CRLF_BYTES);
            case '*' -> {
                for (int i = 0; i < number; i++) {
                    skipReply();
                }
            }
            default -> requireReplyType(type == ':', type);
        }
    }

    /** Reads the number at the end of the line; an error reply throws an exception with its text. */
    private long readNumber(byte type) throws IOException {
        if (type == '-') {
            throw new MeasurementException("error reply: " + connection.readLine());
        }
        long value = 0;
        boolean negative = false;
        for (byte b = connection.readByte(); b != '\n'; b = connection.readByte()) {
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

    private static void requireReplyType(boolean expected, byte type) {
        if (!expected) {
            throw new MeasurementException("unexpected reply type " + (char) type);
        }
    }

    private void skipLine() throws IOException {
        while (connection.readByte() != '\n') {
            // the text of a status is not needed
        }
    }

    public static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
