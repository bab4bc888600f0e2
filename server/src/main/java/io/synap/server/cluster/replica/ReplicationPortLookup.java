package io.synap.server.cluster.replica;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** Asks a server's port for the Redis protocol where its replicas connect. Stateless; not for event loops, because it waits. */
final class ReplicationPortLookup {
    private static final int MILLIS_MAX = 3_000;
    private static final int RESPONSE_BYTES_MAX = 200;
    private static final String REQUEST = "REPLCONF synap-port\r\n";

    private ReplicationPortLookup() {}

    /**
     * The address for replicas.
     *
     * @return the given address if another protocol is spoken there, as on the port for replicas itself
     * @throws IOException if the server cannot be reached, is a Redis server, or has no replicas
     */
    static PeerAddress lookUp(PeerAddress address) throws IOException {
        String response;
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(MILLIS_MAX);
            socket.connect(new InetSocketAddress(address.host(), address.port()), MILLIS_MAX);
            socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
            response = line(socket.getInputStream());
        } catch (SocketTimeoutException silent) {
            throw new IOException("it does not answer", silent);
        }
        if (response.matches(":[0-9]{1,5}")) {
            int port = Integer.parseInt(response.substring(1));
            if (port == 0) {
                throw new IOException(
                        "it accepts no replicas: replication.enabled is false there, or replication.port was in use");
            }
            return new PeerAddress(address.host(), port);
        }
        if (response.startsWith("-")) {
            throw new IOException("it is not a Synap server; it answers: " + response.substring(1));
        }
        if (response.startsWith("HTTP/")) {
            throw new IOException("it speaks HTTP there; use the port of resp.port or replication.port");
        }
        return address;
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        try {
            for (int next = in.read();
                    next >= 0 && next != '\r' && line.length() < RESPONSE_BYTES_MAX;
                    next = in.read()) {
                line.append((char) next);
            }
        } catch (SocketException reset) {
            // A port for replicas closes the connection without reading the request.
        }
        return line.toString();
    }
}
