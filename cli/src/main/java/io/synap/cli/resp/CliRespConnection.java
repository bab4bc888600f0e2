package io.synap.cli.resp;

import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.ServerAddress;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.tls.TlsFiles;
import io.synap.client.wire.Value;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;

/**
 * A connection over the Redis protocol. Confined to its owner. Its methods throw {@link SynapClientException} if the server
 * returns an error, or no reply.
 */
public final class CliRespConnection implements AutoCloseable {
    private static final int BULK_BYTES_MAX = 64 * 1024 * 1024;
    private static final int ELEMENTS_MAX = 1_000_000;
    private static final int LINE_BYTES_MAX = 64 * 1024;
    private static final int DEPTH_MAX = 8;
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final byte[] LINE_END = {'\r', '\n'};

    private final ServerAddress server;
    private final Charset charset;
    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;

    /**
     * Connects to a server.
     *
     * @param charset the encoding of strings in commands and replies; ISO 8859-1 is binary-safe
     * @param advice a hint that is appended to the error message if connecting fails
     */
    public CliRespConnection(ServerAddress server, TlsFiles tls, Duration timeout, Charset charset, String advice) {
        this.server = server;
        this.charset = charset;
        String host = server.bareHost();
        int millis = (int) Math.min(Integer.MAX_VALUE, timeout.toMillis());
        Socket plain = new Socket();
        try {
            plain.setSoTimeout(millis);
            plain.setTcpNoDelay(true);
            plain.connect(new InetSocketAddress(host, server.port()), millis);
            socket = server.secure() ? tls.connect(plain, host, server.port()) : plain;
            in = new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES);
            out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
        } catch (IOException e) {
            closeQuietly(plain);
            String reason = e instanceof UnknownHostException ? "no such host" : e.getMessage();
            throw SynapClientException.of(
                    ClientFault.NOT_CONNECTED, "no Redis protocol at " + server + " (" + reason + "); " + advice, e);
        }
    }

    public void logIn(CliCredentials login) {
        if (login.isPresent()) {
            var _ = call(login.authCommand().stream()
                    .map(word -> word.getBytes(StandardCharsets.UTF_8))
                    .toArray());
        }
    }

    public Value call(Object... words) {
        send(List.of(words));
        return receive();
    }

    /**
     * Buffers a command, which the next {@link #receive} flushes at the latest. Byte arrays are sent unchanged; other
     * arguments are converted to strings.
     */
    public void send(List<?> words) {
        try {
            out.write(header('*', words.size()));
            for (Object word : words) {
                byte[] bytes =
                        word instanceof byte[] raw ? raw : word.toString().getBytes(charset);
                out.write(header('$', bytes.length));
                out.write(bytes);
                out.write(LINE_END);
            }
        } catch (IOException e) {
            throw connectionFailure(e);
        }
    }

    public Value receive() {
        try {
            out.flush();
            return readReply(readLine(), 0);
        } catch (IOException e) {
            throw connectionFailure(e);
        }
    }

    /**
     * Streams a bulk string reply of any size to the reader. Returns false for a null reply.
     *
     * @param reader receives the content and its length. Unread bytes are skipped afterwards, even if the reader
     *     throws {@link IllegalArgumentException}
     */
    public boolean receiveBulk(ObjLongConsumer<InputStream> reader) {
        try {
            out.flush();
            String line = readLine();
            if (!line.startsWith("$") || line.startsWith("$-")) {
                return !readReply(line, 0).isNull();
            }
            BulkStringStream bulk = new BulkStringStream(parseInteger(line.substring(1)));
            try {
                reader.accept(bulk, bulk.remaining);
            } catch (IllegalArgumentException e) {
                in.skipNBytes(bulk.remaining + LINE_END.length);
                throw e;
            }
            in.skipNBytes(bulk.remaining + LINE_END.length);
            return true;
        } catch (IOException e) {
            throw connectionFailure(e);
        }
    }

    /** Receives a line of any kind but an error, such as the start of a replication stream. Empty lines are skipped. */
    public String receiveLine() {
        try {
            out.flush();
            String line = readLine();
            while (line.isEmpty()) {
                line = readLine();
            }
            if (line.startsWith("-")) {
                throw errorOf(line.substring(1));
            }
            return line;
        } catch (IOException e) {
            throw connectionFailure(e);
        }
    }

    /** Receives up to {@code length} bytes as they are; returns how many, or 0 if none arrive in time. */
    public int receiveBytes(byte[] target, int length, Duration wait) {
        try {
            int previousTimeout = socket.getSoTimeout();
            socket.setSoTimeout((int) wait.toMillis());
            int read;
            try {
                read = in.read(target, 0, length);
            } catch (SocketTimeoutException e) {
                read = 0;
            }
            if (read < 0) {
                throw new EOFException();
            }
            socket.setSoTimeout(previousTimeout);
            return read;
        } catch (IOException e) {
            throw connectionFailure(e);
        }
    }

    /** Sends the commands that are buffered. */
    public void flush() {
        try {
            out.flush();
        } catch (IOException e) {
            throw connectionFailure(e);
        }
    }

    /** Reads the content of one bulk string directly from the socket. */
    private final class BulkStringStream extends InputStream {
        private long remaining;

        BulkStringStream(long length) {
            remaining = length;
        }

        @Override
        public int read() {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            if (remaining == 0) {
                return -1;
            }
            try {
                int read = in.read(target, offset, (int) Math.min(length, remaining));
                if (read < 0) {
                    throw new EOFException();
                }
                remaining -= read;
                return read;
            } catch (IOException e) {
                throw connectionFailure(e);
            }
        }
    }

    private SynapClientException connectionFailure(IOException failure) {
        if (failure instanceof SocketTimeoutException) {
            return SynapClientException.of(
                    ClientFault.DEADLINE_PASSED, "no answer arrived from " + server + " within the deadline", failure);
        }
        String reason = failure instanceof EOFException ? "the server closed the connection" : failure.getMessage();
        return SynapClientException.of(ClientFault.CONNECTION_LOST, server + ": " + reason, failure);
    }

    private static byte[] header(char kind, int count) {
        return (kind + Integer.toString(count) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    private Value readReply(String line, int depth) throws IOException {
        String rest = line.isEmpty() ? "" : line.substring(1);
        return switch (line.isEmpty() ? ' ' : line.charAt(0)) {
            case '+' -> new Value.Text(rest);
            case ':' -> new Value.Whole(parseInteger(rest));
            case '-' -> throw errorOf(rest);
            case '$' -> readBulkString(parseLength(rest, BULK_BYTES_MAX));
            case '*' -> readArray(parseLength(rest, ELEMENTS_MAX), depth);
            default -> throw protocolError();
        };
    }

    private static long parseInteger(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw protocolError();
        }
    }

    private static SynapClientException errorOf(String text) {
        int space = text.indexOf(' ');
        return space < 0
                ? SynapClientException.ofServer(text, "")
                : SynapClientException.ofServer(text.substring(0, space), text.substring(space + 1));
    }

    private static int parseLength(String text, int max) {
        long count = parseInteger(text);
        if (count < -1 || count > max) {
            throw protocolError();
        }
        return (int) count;
    }

    private Value readBulkString(int length) throws IOException {
        if (length < 0) {
            return Value.nothing();
        }
        byte[] bytes = in.readNBytes(length + 2);
        if (bytes.length < length + 2) {
            throw new EOFException();
        }
        return new Value.Text(new String(bytes, 0, length, charset));
    }

    private Value readArray(int count, int depth) throws IOException {
        if (depth == DEPTH_MAX) {
            throw protocolError();
        }
        List<Value> elements = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            elements.add(readReply(readLine(), depth + 1));
        }
        return count < 0 ? Value.nothing() : new Value.Sequence(elements);
    }

    private String readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int each = in.read(); each != '\n'; each = in.read()) {
            if (each < 0) {
                throw new EOFException();
            }
            if (line.size() == LINE_BYTES_MAX) {
                throw protocolError();
            }
            line.write(each);
        }
        return line.toString(StandardCharsets.UTF_8).stripTrailing();
    }

    private static SynapClientException protocolError() {
        return SynapClientException.of(ClientFault.PROTOCOL_BROKEN);
    }

    @Override
    public void close() {
        closeQuietly(socket);
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // No further reply is awaited, so this error has no effect.
        }
    }
}
