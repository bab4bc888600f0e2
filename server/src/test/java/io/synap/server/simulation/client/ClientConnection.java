package io.synap.server.simulation.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.network.SimulatedSocket;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** A client's TCP connection on the simulated network. Confined to one simulated thread, except for {@link #close}. */
public abstract class ClientConnection implements Closeable {
    static final ObjectMapper JSON = new ObjectMapper();

    private static final int BUFFER_BYTES = 1024;

    final String address;
    final DataInputStream in;
    final OutputStream out;

    private final SimulatedSocket socket;
    private BooleanSupplier keepsWaiting = () -> false;

    /** @param timeout limits the connect and each read */
    ClientConnection(SimulatedNetwork network, String address, int port, Duration timeout) throws IOException {
        this.address = address;
        socket = network.connect(address, port, timeout);
        socket.setReadTimeout(timeout);
        in = new DataInputStream(new BufferedInputStream(new KeepAliveInput(socket.input()), BUFFER_BYTES));
        out = new BufferedOutputStream(socket.output(), BUFFER_BYTES);
    }

    /** After each timeout, a read sends a TCP keepalive and continues if {@code keepsWaiting} returns true. */
    public final void setReadTimeout(Duration timeout, BooleanSupplier keepsWaiting) {
        socket.setReadTimeout(timeout);
        this.keepsWaiting = keepsWaiting;
    }

    final String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.readUnsignedByte(); next != '\n'; next = in.readUnsignedByte()) {
            line.append((char) next);
        }
        return line.toString().stripTrailing();
    }

    final byte[] readBytes(int length) throws IOException {
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    /** Malformed JSON is a fault of the server, so it must not look like a broken connection. */
    static JsonNode parse(String json) {
        try {
            return JSON.readTree(json);
        } catch (IOException e) {
            throw new AssertionError("the server has sent malformed JSON: " + json, e);
        }
    }

    @Override
    public final void close() {
        socket.close();
    }

    private final class KeepAliveInput extends FilterInputStream {
        KeepAliveInput(InputStream input) {
            super(input);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            while (true) {
                try {
                    return super.read(target, offset, length);
                } catch (SocketTimeoutException e) {
                    if (!keepsWaiting.getAsBoolean()) {
                        throw e;
                    }
                    socket.sendKeepAlive();
                }
            }
        }
    }
}
