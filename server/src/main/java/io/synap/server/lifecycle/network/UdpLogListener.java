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
    /** Linux lowers it to net.core.rmem_max. */
    private static final int BUFFER_BYTES = 4 << 20;

    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Linux has a line for each socket there, which ends with the number of dropped datagrams. */
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/udp"), Path.of("/proc/net/udp6"));

    private final DatagramSocket socket;
    private final Thread reader;
    private volatile boolean hasReceived;

    // Guarded by this.
    private long lookedNanos = System.nanoTime();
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
            } catch (IOException failed) {
                LOG.debug("a source cannot receive a datagram: {}", failed.getMessage());
            } catch (RuntimeException bug) {
                LOG.error("a source has failed on a datagram", bug);
            }
        }
    }

    @Override
    public synchronized long lost() {
        if (hasReceived && System.nanoTime() - lookedNanos >= LOOK_NANOS) {
            hasReceived = false;
            lookedNanos = System.nanoTime();
            dropped = Math.max(
                    dropped,
                    TABLES.stream()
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
        } catch (IOException | UncheckedIOException | NumberFormatException unreadable) {
            LOG.debug("{} cannot be read: {}", table, unreadable.getMessage());
            return 0;
        }
    }

    @Override
    public void close() {
        socket.close();
        try {
            reader.join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
