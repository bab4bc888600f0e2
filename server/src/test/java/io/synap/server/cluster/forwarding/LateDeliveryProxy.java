package io.synap.server.cluster.forwarding;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy that ends a connection only for its client, as a partition does after the client's timeout. The server's side stays
 * open, and can receive the client's last bytes later. Connections are selected by a text in their first bytes. Thread-safe.
 */
final class LateDeliveryProxy implements AutoCloseable {
    private static final class Connection {
        final Socket client;
        final Socket server;
        final CompletableFuture<Void> serverClosed = new CompletableFuture<>();
        volatile String start = "";
        volatile boolean halfOpen;
        final CompletableFuture<String> firstResponse = new CompletableFuture<>();

        Connection(Socket client, Socket server) {
            this.client = client;
            this.server = server;
        }

        void dropClient() throws IOException {
            halfOpen = true;
            client.close();
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Delayed(Connection connection, byte[] bytes) {}

    private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Connection> connections = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Delayed> delayed = new CompletableFuture<>();
    private volatile @Nullable String delayedStart;
    private volatile boolean partitioned;

    LateDeliveryProxy(int target) throws IOException {
        Thread.startVirtualThread(() -> accept(target));
    }

    int port() {
        return listening.getLocalPort();
    }

    boolean has(String start) {
        return connections.stream().anyMatch(connection -> connection.start.contains(start));
    }

    /** Keeps the next bytes that a client sends on such a connection, and drops that client. It works once. */
    void delayNext(String start) {
        delayedStart = start;
    }

    /** Sends those bytes, and waits until the server has processed them and has closed the connection. */
    void deliver() {
        Delayed late = delayed.join();
        try {
            late.connection.server.getOutputStream().write(late.bytes);
            late.connection.server.shutdownOutput();
        } catch (IOException e) {
            return;
        }
        late.connection.serverClosed.join();
    }

    /** Sends those bytes, which are the first of their connection, and returns the start of the response. */
    String deliverHandshake() throws IOException {
        Delayed late = delayed.join();
        late.connection.server.getOutputStream().write(late.bytes);
        return late.connection.firstResponse.join();
    }

    /** Drops the clients of such connections. */
    void dropClients(String start) throws IOException {
        for (Connection connection : connections) {
            if (connection.start.contains(start)) {
                connection.dropClient();
            }
        }
    }

    /** While it is partitioned, no bytes and no close pass, and the affected connections stay silent afterwards. */
    void partitioned(boolean is) {
        partitioned = is;
    }

    private void accept(int target) {
        try {
            while (true) {
                Connection opened =
                        new Connection(listening.accept(), new Socket(InetAddress.getLoopbackAddress(), target));
                connections.add(opened);
                Thread.startVirtualThread(() -> pass(opened, opened.client, opened.server));
                Thread.startVirtualThread(() -> {
                    pass(opened, opened.server, opened.client);
                    opened.serverClosed.complete(null);
                });
            }
        } catch (IOException e) {
            // The test has ended.
        }
    }

    private void pass(Connection connection, Socket from, Socket to) {
        byte[] buffer = new byte[16 * 1024];
        try {
            for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
                if (from.equals(connection.client)) {
                    inspect(connection, Arrays.copyOf(buffer, length));
                } else {
                    connection.firstResponse.complete(new String(buffer, 0, length, StandardCharsets.ISO_8859_1));
                }
                if (partitioned) {
                    connection.halfOpen = true;
                } else if (!connection.halfOpen) {
                    to.getOutputStream().write(buffer, 0, length);
                }
            }
            if (!connection.halfOpen && !partitioned) {
                to.close();
            }
        } catch (IOException e) {
            // The other side is not told, which is the purpose of this proxy.
        }
    }

    private void inspect(Connection connection, byte[] bytes) throws IOException {
        if (connection.start.isEmpty()) {
            connection.start = new String(bytes, StandardCharsets.ISO_8859_1);
        }
        String wanted = delayedStart;
        if (wanted != null && connection.start.contains(wanted) && delayed.complete(new Delayed(connection, bytes))) {
            connection.dropClient();
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        for (Connection connection : connections) {
            connection.client.close();
            connection.server.close();
        }
    }
}
