package io.synap.server.simulation.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/** A WebSocket with JSON text messages (RFC 6455). Confined to one simulated thread. */
public final class WebSocketConnection extends ClientConnection {
    private static final int FIN = 0x80;
    private static final int MASKED = 0x80;
    private static final int TEXT = 1;
    private static final int CLOSE = 8;
    private static final int PING = 9;
    private static final int PONG = 10;

    public WebSocketConnection(SimulatedNetwork network, String address, String path, Duration timeout)
            throws IOException {
        super(network, address, Ports.HTTP, timeout);
        try {
            upgrade(path);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void upgrade(String path) throws IOException {
        String request =
                "GET " + path + " HTTP/1.1\r\nHost: " + address + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                        + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
        out.write(request.getBytes(UTF_8));
        out.flush();
        String line = readLine();
        if (!line.startsWith("HTTP/1.1 101")) {
            throw new IOException("the upgrade was refused: " + line);
        }
        while (!line.isEmpty()) {
            line = readLine();
        }
    }

    /** Buffers a message of less than 64 KiB until the next {@link #receive}. */
    public void send(String text) throws IOException {
        writeFrame(TEXT, text.getBytes(UTF_8));
    }

    public void flush() throws IOException {
        out.flush();
    }

    /**
     * Returns the next message, and answers pings meanwhile.
     *
     * @throws EOFException if the server closes the connection
     */
    public JsonNode receive() throws IOException {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        while (true) {
            out.flush();
            int first = in.readUnsignedByte();
            byte[] payload = readBytes(readLength());
            switch (first & 0x0f) {
                case CLOSE ->
                    throw new EOFException("close code "
                            + (payload.length < 2
                                    ? 1005
                                    : ByteBuffer.wrap(payload).getShort()));
                case PING -> writeFrame(PONG, payload);
                default -> {
                    message.writeBytes(payload);
                    if ((first & FIN) != 0) {
                        return parse(message.toString(UTF_8));
                    }
                }
            }
        }
    }

    private int readLength() throws IOException {
        int length = in.readUnsignedByte();
        return switch (length) {
            case 126 -> in.readUnsignedShort();
            case 127 -> Math.toIntExact(in.readLong());
            default -> length;
        };
    }

    private void writeFrame(int opcode, byte[] payload) throws IOException {
        ByteBuffer frame = ByteBuffer.allocate(payload.length + 8).put((byte) (FIN | opcode));
        if (payload.length < 126) {
            frame.put((byte) (MASKED | payload.length));
        } else {
            frame.put((byte) (MASKED | 126)).putShort((short) payload.length);
        }
        // A masking key of zero leaves the payload unchanged.
        frame.putInt(0).put(payload);
        out.write(frame.array(), 0, frame.position());
    }
}
