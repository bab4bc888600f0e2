package io.synap.server.simulation.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/** A persistent HTTP/1.1 connection, which can also read server-sent events. Confined to one simulated thread. */
public final class HttpConnection extends ClientConnection {
    /** A complete response. */
    public record Response(int status, String body) {
        public JsonNode json() {
            return parse(body);
        }
    }

    private static final int CHUNKED = -1;
    private static final String EVENT_DATA = "data: ";

    private final StringBuilder unreadEvents = new StringBuilder();
    private int contentLength;
    private boolean reusable = true;

    public HttpConnection(SimulatedNetwork network, String address, Duration timeout) throws IOException {
        super(network, address, Ports.HTTP, timeout);
    }

    /** @param body JSON, or empty for none */
    public Response request(String method, String path, String body) throws IOException {
        send(method, path, body);
        return new Response(readHead(), readBody());
    }

    /** Returns the binary response to a POST without a body, and fails unless its status is 200. */
    public byte[] download(String path) throws IOException {
        send("POST", path, "");
        int status = readHead();
        byte[] body = readBodyBytes();
        if (status != 200) {
            throw new IOException(status + " " + new String(body, UTF_8));
        }
        return body;
    }

    /** Executes a command by name, and returns the envelope of its reply. */
    public JsonNode command(String name, String payload) throws IOException {
        return request("POST", "/api/v1/command", "{\"command\":\"" + name + "\",\"payload\":" + payload + "}")
                .json();
    }

    /** Returns false if the server has announced that it closes the connection. */
    public boolean isReusable() {
        return reusable;
    }

    /** Requests an event stream. With status 200 the body is empty, and {@link #nextEvent} returns the events. */
    public Response openEventStream(String path) throws IOException {
        send("GET", path, "");
        int status = readHead();
        return new Response(status, status == 200 ? "" : readBody());
    }

    /** Returns the data of the next server-sent event. */
    public JsonNode nextEvent() throws IOException {
        while (true) {
            int end = unreadEvents.indexOf("\n");
            if (end < 0) {
                String text = contentLength == CHUNKED ? new String(readChunk(), UTF_8) : readLine() + "\n";
                if (text.isEmpty()) {
                    throw new EOFException("the event stream has ended");
                }
                unreadEvents.append(text);
                continue;
            }
            String line = unreadEvents.substring(0, end);
            unreadEvents.delete(0, end + 1);
            if (line.startsWith(EVENT_DATA)) {
                return parse(line.substring(EVENT_DATA.length()));
            }
        }
    }

    private void send(String method, String path, String body) throws IOException {
        String contentHeaders = body.isEmpty()
                ? ""
                : "Content-Type: application/json\r\nContent-Length: " + body.getBytes(UTF_8).length + "\r\n";
        out.write((method + " " + path + " HTTP/1.1\r\nHost: " + address + "\r\n" + contentHeaders + "\r\n" + body)
                .getBytes(UTF_8));
        out.flush();
    }

    /** Skips interim responses, and returns the final status. */
    private int readHead() throws IOException {
        int status = Integer.parseInt(readLine(), 9, 12, 10);
        contentLength = 0;
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            int colon = line.indexOf(':');
            String value = line.substring(colon + 1).strip();
            switch (line.substring(0, colon).toLowerCase(Locale.ROOT)) {
                case "content-length" -> contentLength = Integer.parseInt(value);
                case "transfer-encoding" -> contentLength = CHUNKED;
                case "connection" -> reusable = !value.equalsIgnoreCase("close");
                default -> {}
            }
        }
        return status < 200 ? readHead() : status;
    }

    private String readBody() throws IOException {
        return new String(readBodyBytes(), UTF_8);
    }

    private byte[] readBodyBytes() throws IOException {
        if (contentLength != CHUNKED) {
            return readBytes(contentLength);
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (byte[] chunk = readChunk(); chunk.length > 0; chunk = readChunk()) {
            body.writeBytes(chunk);
        }
        return body.toByteArray();
    }

    private byte[] readChunk() throws IOException {
        byte[] chunk = readBytes(Integer.parseInt(readLine(), 16));
        var _ = readLine();
        return chunk;
    }
}
