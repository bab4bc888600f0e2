package io.synap.client.websocket;

import io.synap.client.AwaitilityDefaults;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A server on loopback. Each connection runs the next script; the last one is used for all further connections.
 * Thread-safe.
 */
final class ScriptedServer implements AutoCloseable {
    /** Handles a connection, which is closed afterwards. */
    @FunctionalInterface
    interface Script {
        void serve(ScriptedServerConnection wire) throws IOException;
    }

    private final ServerSocket listening;
    private final List<Script> scripts;
    private final AtomicInteger accepted = new AtomicInteger();
    private final List<Thread> threads = new ArrayList<>();
    private final List<Socket> sockets = new ArrayList<>();

    ScriptedServer(Script... scripts) throws IOException {
        this.scripts = List.of(scripts);
        listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        start(this::accept);
    }

    /** Opens the latch when a connection has received as many requests as it counts, and answers nothing. */
    static Script ignoring(CountDownLatch received) {
        return wire -> {
            wire.performHandshake();
            while (received.getCount() > 0) {
                wire.next();
                received.countDown();
            }
            wire.ignoreAll();
        };
    }

    private synchronized void start(Runnable task) {
        threads.add(Thread.startVirtualThread(task));
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = listening.accept();
                int turn = Math.min(accepted.getAndIncrement(), scripts.size() - 1);
                synchronized (this) {
                    sockets.add(socket);
                }
                start(() -> serve(socket, scripts.get(turn)));
            }
        } catch (IOException e) {
            // That is its end.
        }
    }

    private static void serve(Socket socket, Script script) {
        try (socket) {
            socket.setTcpNoDelay(true);
            script.serve(new ScriptedServerConnection(socket));
        } catch (IOException e) {
            // The client has left, which scripts wait for.
        }
    }

    URI uri() {
        return URI.create("ws://127.0.0.1:" + listening.getLocalPort() + "/ws");
    }

    void awaitAccepted(int connections) {
        AwaitilityDefaults.await().until(() -> accepted() >= connections);
    }

    /** The number of connections so far. */
    int accepted() {
        return accepted.get();
    }

    @Override
    public void close() throws IOException {
        listening.close();
        List<Thread> all;
        synchronized (this) {
            for (Socket each : sockets) {
                each.close();
            }
            all = List.copyOf(threads);
        }
        try {
            for (Thread each : all) {
                each.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
