package io.synap.server.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;

/** A TCP proxy that can drop its open connections; it still accepts new ones. Thread-safe. */
final class DisconnectingProxy implements AutoCloseable {
    private final ServerSocket listening;
    private volatile int target;
    /** Guarded by this. */
    private final List<Socket> open = new ArrayList<>();

    private volatile boolean closed;

    DisconnectingProxy(int target) throws IOException {
        this.target = target;
        this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var _ = Thread.ofVirtual().start(this::accept);
    }

    /** New connections are forwarded to that port. */
    void target(int port) {
        target = port;
    }

    int port() {
        return listening.getLocalPort();
    }

    private void accept() {
        while (!closed) {
            try {
                pass(listening.accept());
            } catch (IOException e) {
                if (!closed) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private void pass(Socket client) throws IOException {
        Socket server;
        try {
            server = new Socket(InetAddress.getLoopbackAddress(), target);
        } catch (SocketException e) {
            // Refused, or reset because the server was killed at that moment.
            client.close();
            return;
        }
        synchronized (this) {
            open.add(client);
            open.add(server);
        }
        var _ = Thread.ofVirtual().start(() -> pass(client, server));
        var _ = Thread.ofVirtual().start(() -> pass(server, client));
    }

    private static void pass(Socket from, Socket to) {
        try (from;
                to) {
            var _ = from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException e) {
            // That is what it is for; both ends are closed now.
        }
    }

    /** Ends the connections that there are. */
    synchronized void cut() throws IOException {
        for (Socket each : open) {
            each.close();
        }
        open.clear();
    }

    @Override
    public void close() throws IOException {
        closed = true;
        listening.close();
        cut();
    }
}
