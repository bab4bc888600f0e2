package io.synap.client.websocket;

import io.synap.client.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.security.SecureRandom;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Opens connections, one at a time. Thread-safe: one thread connects, and others may cancel it. */
final class WebSocketDialer {
    private final SecureRandom random = new SecureRandom();
    private final WebSocketClientConnection.Owner owner;
    private final int inFlightMax;
    private final long timeoutNanos;
    private final TlsFiles tls;
    private final Supplier<String> authorization;

    // Guarded by this.
    private @Nullable Socket dialing;
    private long sinceNanos;
    private boolean timedOut;
    private boolean closed;

    WebSocketDialer(
            WebSocketClientConnection.Owner owner,
            int inFlightMax,
            long timeoutNanos,
            TlsFiles tls,
            Supplier<String> authorization) {
        this.authorization = authorization;
        this.owner = owner;
        this.inFlightMax = inFlightMax;
        this.timeoutNanos = timeoutNanos;
        this.tls = tls;
    }

    /**
     * Connects and performs the handshake, with the first of the host's addresses that works. The addresses are looked
     * up each time, because they may have changed.
     *
     * @throws IOException if it does not succeed
     */
    WebSocketClientConnection dial(URI endpoint) throws IOException {
        return dial(endpoint, InetAddress.getAllByName(endpoint.getHost()));
    }

    WebSocketClientConnection dial(URI endpoint, InetAddress... addresses) throws IOException {
        StringJoiner reasons = new StringJoiner("; ");
        LoginRefusedException refusal = null;
        for (InetAddress address : addresses) {
            try {
                return connect(endpoint, address);
            } catch (IOException e) {
                if (addresses.length == 1) {
                    throw e;
                }
                if (e instanceof LoginRefusedException refused) {
                    refusal = refused;
                }
                reasons.add(address.getHostAddress() + ": " + e.getMessage());
            }
        }
        throw refusal != null ? refusal : new IOException(reasons.toString());
    }

    private WebSocketClientConnection connect(URI endpoint, InetAddress address) throws IOException {
        Socket socket = new Socket();
        beginAttempt(socket);
        boolean done = false;
        try {
            // The timeout is enforced by failOverdue(), because a timeout on the socket would cost a second system call
            // for each later read.
            socket.connect(new InetSocketAddress(address, endpoint.getPort()));
            socket.setTcpNoDelay(true);
            Socket secured = endpoint.getScheme().equals("wss")
                    ? tls.connect(socket, endpoint.getHost(), endpoint.getPort())
                    : socket;
            WebSocketClientConnection connection =
                    new WebSocketClientConnection(owner, inFlightMax, socket, secured, random);
            connection.performHandshake(endpoint, authorization.get(), random);
            done = endAttempt();
            if (done) {
                return connection;
            }
            throw new IOException("the socket was closed before the connection was ready");
        } catch (IOException e) {
            throw endAttempt() ? e : new IOException("the handshake timed out", e);
        } finally {
            endAttempt();
            if (!done) {
                socket.close();
            }
        }
    }

    private synchronized void beginAttempt(Socket socket) throws IOException {
        if (closed) {
            throw new IOException("the client is closed");
        }
        dialing = socket;
        sinceNanos = System.nanoTime();
        timedOut = false;
    }

    /**
     * Stops the timer from closing the attempt's socket. Returns false if the attempt has already timed out. May be
     * called repeatedly.
     */
    private synchronized boolean endAttempt() {
        dialing = null;
        return !timedOut;
    }

    /** Cancels an attempt that takes too long. */
    synchronized void failOverdue(long now) {
        if (dialing != null && now - sinceNanos > timeoutNanos) {
            timedOut = true;
            closeQuietly(dialing);
        }
    }

    synchronized void close() {
        closed = true;
        if (dialing != null) {
            closeQuietly(dialing);
        }
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // The socket is no longer needed, even if closing it fails.
        }
    }
}
