package io.synap.server.lifecycle.network;

import io.synap.logs.ingest.source.LogSourceTransport;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts connections, and reads each on a virtual thread. Thread-safe. */
final class TcpLogListener implements LogSourceTransport.Port {
    private static final Logger LOG = LoggerFactory.getLogger(TcpLogListener.class);
    private static final int BACKLOG = 512;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    interface ConnectionLimiter {
        /**
         * Reserves a connection slot.
         *
         * @return a callback that releases the slot
         * @throws IOException if no slot is free
         */
        Runnable reserve() throws IOException;
    }

    private final ServerSocket server = new ServerSocket();
    private final ConnectionLimiter limit;
    private final Consumer<InputStream> receiver;
    private final Map<Socket, Thread> connections = new ConcurrentHashMap<>();
    private final AtomicLong refused = new AtomicLong();
    private final Thread acceptor;

    TcpLogListener(InetSocketAddress address, ConnectionLimiter limit, Consumer<InputStream> receiver)
            throws IOException {
        this.limit = limit;
        this.receiver = receiver;
        try {
            server.bind(address, BACKLOG);
        } catch (IOException e) {
            server.close();
            throw e;
        }
        acceptor = Thread.ofPlatform().daemon().name("synap-source-tcp").start(this::accept);
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                serve(server.accept());
            } catch (IOException e) {
                if (!server.isClosed()) {
                    LOG.debug("a source cannot accept a connection: {}", e.getMessage());
                    LockSupport.parkNanos(RETRY_NANOS);
                }
            }
        }
    }

    private void serve(Socket socket) throws IOException {
        Runnable release;
        try {
            release = limit.reserve();
        } catch (IOException e) {
            if (refused.getAndIncrement() == 0) {
                LOG.warn("the source on the port {} refuses connections: {}", server.getLocalPort(), e.getMessage());
            }
            // A reset tells the sender that nothing was read.
            socket.setSoLinger(true, 0);
            socket.close();
            return;
        }
        Thread reader = Thread.ofVirtual().name("synap-source-connection").unstarted(() -> {
            try (socket) {
                socket.setKeepAlive(true);
                receiver.accept(socket.getInputStream());
            } catch (IOException e) {
                LOG.debug("a connection of a source has ended: {}", e.getMessage());
            } finally {
                release.run();
                connections.remove(socket);
            }
        });
        connections.put(socket, reader);
        reader.start();
    }

    @Override
    public long droppedCount() {
        return refused.get();
    }

    @Override
    public void close() {
        try {
            server.close();
            acceptor.join();
            for (Map.Entry<Socket, Thread> connection : connections.entrySet()) {
                connection.getKey().close();
            }
            for (Thread reader : connections.values()) {
                reader.join();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
