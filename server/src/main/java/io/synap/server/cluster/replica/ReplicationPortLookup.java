package io.synap.server.cluster.replica;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/**
 * Looks up a server's replication port through its RESP port. Stateless. It blocks, so it must not run on an event
 * loop.
 */
final class ReplicationPortLookup {
    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int RESPONSE_BYTES_MAX = 200;
    private static final String REQUEST = "REPLCONF synap-port\r\n";

    private ReplicationPortLookup() {}

    /**
     * Looks up the server's replication address.
     *
     * @return the given address if it speaks neither RESP nor HTTP, as the replication port itself does
     * @throws IOException if the server is unreachable, is a Redis server, or accepts no replicas
     */
    static PeerAddress lookUp(PeerAddress address) throws IOException {
        String response;
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(new InetSocketAddress(address.host(), address.port()), TIMEOUT_MILLIS);
            socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
            response = readLine(socket.getInputStream());
        } catch (SocketTimeoutException e) {
            throw new IOException("it does not answer", e);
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

    private static String readLine(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        try {
            for (int next = in.read();
                    next >= 0 && next != '\r' && line.length() < RESPONSE_BYTES_MAX;
                    next = in.read()) {
                line.append((char) next);
            }
        } catch (SocketException e) {
            // A replication port closes the connection without reading the request.
        }
        return line.toString();
    }
}
