package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.server.transport.http.openapi.OpenApiExample.Content;
import io.synap.server.transport.http.openapi.OpenApiExampleClient.Response;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A connection of HTTP/1.1 to a server of this machine. For thousands of small requests, the client of the JDK takes as much
 * processor time as the server. Confined to one thread.
 */
public final class RawHttpConnection implements AutoCloseable {
    /** Far below the time after which a server closes an idle connection. */
    private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private final String server;
    private final Socket socket;
    private final InputStream in;
    private long usedNanos = System.nanoTime();

    public RawHttpConnection(String server) throws IOException {
        this.server = server;
        socket = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(server.replaceFirst(".*:", "")));
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        in = new BufferedInputStream(socket.getInputStream());
    }

    /** Whether it can carry another request to this server. */
    public boolean leadsTo(String other) {
        return server.equals(other) && !socket.isClosed() && System.nanoTime() - usedNanos < IDLE_NANOS_MAX;
    }

    /** Sends a whole request. A stream of events is read up to its first data. */
    public Response send(String request) throws IOException {
        boolean staysOpen = false;
        try {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            int status = Integer.parseInt(line().split(" ", 3)[1]);
            Map<String, String> headers = new HashMap<>();
            for (String line = line(); !line.isEmpty(); line = line()) {
                String[] parts = line.split(":", 2);
                headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1].strip());
            }
            String media = headers.getOrDefault("content-type", "").split(";", 2)[0];
            boolean isEndless = media.equals("text/event-stream");
            String text = headers.containsKey("transfer-encoding")
                    ? chunks(isEndless)
                    : new String(in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0"))), UTF_8);
            staysOpen = !isEndless && !"close".equals(headers.get("connection"));
            usedNanos = System.nanoTime();
            return new Response(status, new Content(media, text));
        } finally {
            if (!staysOpen) {
                close();
            }
        }
    }

    private String chunks(boolean untilData) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        int length;
        do {
            length = Integer.parseInt(line(), 16);
            body.write(in.readNBytes(length));
            in.skipNBytes(2);
        } while (length > 0 && !(untilData && body.toString(UTF_8).contains("data:")));
        return body.toString(UTF_8);
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server has closed the connection");
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
