package io.synap.server.lifecycle.network;

import io.synap.logs.ingest.source.LogSourceTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Receives datagrams on a thread of its own. Thread-safe. */
final class UdpLogListener implements LogSourceTransport.Port {
    private static final Logger LOG = LoggerFactory.getLogger(UdpLogListener.class);
    private static final int DATAGRAM_BYTES_MAX = 1 << 16;
    /** The requested receive buffer size. Linux caps it at net.core.rmem_max. */
    private static final int BUFFER_BYTES = 4 << 20;

    private static final long DROP_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** The Linux socket tables. Each socket has a line that ends with its number of dropped datagrams. */
    private static final List<Path> SOCKET_TABLES = List.of(Path.of("/proc/net/udp"), Path.of("/proc/net/udp6"));

    private final DatagramSocket socket;
    private final Thread reader;
    private volatile boolean hasReceived;

    // Guarded by this.
    private long lastPollNanos = System.nanoTime();
    private long dropped;

    UdpLogListener(InetSocketAddress address, BiConsumer<InetAddress, byte[]> receiver) throws IOException {
        socket = new DatagramSocket(address);
        socket.setReceiveBufferSize(BUFFER_BYTES);
        reader = Thread.ofPlatform().daemon().name("synap-source-udp").start(() -> receive(receiver));
    }

    private void receive(BiConsumer<InetAddress, byte[]> receiver) {
        byte[] buffer = new byte[DATAGRAM_BYTES_MAX];
        while (!socket.isClosed()) {
            try {
                DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
                socket.receive(packet);
                hasReceived = true;
                receiver.accept(packet.getAddress(), Arrays.copyOf(buffer, packet.getLength()));
            } catch (IOException e) {
                LOG.debug("a source cannot receive a datagram: {}", e.getMessage());
            } catch (RuntimeException e) {
                LOG.error("a source has failed on a datagram", e);
            }
        }
    }

    @Override
    public synchronized long droppedCount() {
        if (hasReceived && System.nanoTime() - lastPollNanos >= DROP_POLL_NANOS) {
            hasReceived = false;
            lastPollNanos = System.nanoTime();
            dropped = Math.max(
                    dropped,
                    SOCKET_TABLES.stream()
                            .filter(Files::isReadable)
                            .mapToLong(this::droppedIn)
                            .sum());
        }
        return dropped;
    }

    private long droppedIn(Path table) {
        String port = ":%04X".formatted(socket.getLocalPort());
        try (Stream<String> lines = Files.lines(table)) {
            return lines.map(line -> line.strip().split(" +", -1))
                    .filter(columns -> columns.length > 2 && columns[1].endsWith(port))
                    .mapToLong(columns -> Long.parseLong(columns[columns.length - 1]))
                    .sum();
        } catch (IOException | UncheckedIOException | NumberFormatException e) {
            LOG.debug("{} cannot be read: {}", table, e.getMessage());
            return 0;
        }
    }

    @Override
    public void close() {
        socket.close();
        try {
            reader.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
