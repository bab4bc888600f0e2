package io.synap.server.simulation.client;

import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A RESP2 connection, with the reply types of {@link RespClient}. Confined to one simulated thread. */
public final class RespConnection extends ClientConnection {
    private final RespClient codec;

    public RespConnection(SimulatedNetwork network, String address, Duration timeout) throws IOException {
        super(network, address, Ports.RESP, timeout);
        codec = new RespClient(in, out, this);
    }

    public @Nullable Object call(String... command) throws IOException {
        return codec.call(command);
    }

    /** Buffers a command until the next {@link #receive}. */
    public void send(String... command) throws IOException {
        codec.send(command);
    }

    public void flush() throws IOException {
        codec.flush();
    }

    public @Nullable Object receive() throws IOException {
        codec.flush();
        return codec.receive();
    }
}
