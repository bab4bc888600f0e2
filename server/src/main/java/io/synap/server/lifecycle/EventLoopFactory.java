package io.synap.server.lifecycle;

import io.synap.protocol.text.Plural;
import io.synap.server.config.DirectMemory;
import io.synap.server.config.ServerConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.ConnectionLimit;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.transport.Transport;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Starts the event loops on the configured Netty transport, and checks the file descriptor limit. */
final class EventLoopFactory {
    private static final Logger LOG = LoggerFactory.getLogger(EventLoopFactory.class);

    /**
     * The bytes that the write-ahead log may write between two fsyncs. Full segments stay open until the next fsync, so
     * this determines how many file descriptors the log needs.
     */
    private static final long UNSYNCED_BYTES_MAX = 256L << 20;

    private static final long OPEN_SEGMENTS_MAX = 64;

    /** File descriptors per event loop: a selector and its wakeup. */
    private static final int FILES_PER_LOOP = 3;

    /** The descriptors a cluster member opens later: its Raft log and peer connections. */
    private static final int MEMBER_FILES = 64;

    private EventLoopFactory() {}

    /**
     * Checks the open file limit before anything starts, because a process without a free descriptor cannot even load
     * the classes that it needs to shut down.
     *
     * @throws IOException if the limit allows no clients
     */
    static void ensureCapacity(SynapConfig config) throws IOException {
        var _ = clientCapacity(config, (long) config.server().eventLoopCount() * FILES_PER_LOOP);
        DirectMemory direct = DirectMemory.of(config);
        if (direct.hasTooManyLoops()) {
            LOG.warn(
                    "{} can exhaust {} MB of direct memory; lower server.event_loops, or raise"
                            + " -XX:MaxDirectMemorySize",
                    Plural.of(direct.eventLoops(), "event loop"),
                    direct.bytes() >> 20);
        }
    }

    /** @throws IllegalArgumentException if the transport is not available on this machine */
    static Vertx start(ServerConfig config, ServerPlatform platform) {
        Transport transport = platform.transports().apply(config);
        LOG.info("{} on {}", Plural.of(config.eventLoopCount(), "event loop"), transport.name());
        return start(transport, config.eventLoopCount());
    }

    /** Starts a separate event loop for replication, so that a full sync does not delay clients. */
    static Vertx startForReplicas(ServerConfig config, ServerPlatform platform) {
        return start(platform.transports().apply(config), 1);
    }

    private static Vertx start(Transport transport, int loops) {
        VertxOptions options = new VertxOptions().setEventLoopPoolSize(loops);
        return VertxInternals.create(options, transport);
    }

    static Transport configuredTransport(ServerConfig config) {
        return switch (config.transport()) {
            case AUTO -> bestAvailable();
            case EPOLL -> requireAvailable(Transport.EPOLL);
            case NIO -> Transport.NIO;
        };
    }

    /**
     * Caps the number of clients at what the open file limit and the heap allow, and logs the cap.
     *
     * @throws IOException if they allow no clients
     */
    static void limitClients(SynapConfig config) throws IOException {
        int capacity = clientCapacity(config, 0);
        if (configuredClients(config) > capacity) {
            // The transports share the capacity. Warn only if a single transport's maximum exceeds it.
            LOG.atLevel(Math.max(httpClients(config), respClients(config)) > capacity ? Level.WARN : Level.INFO)
                    .log(
                            "the limit of open files (ulimit -n) and the heap (-Xmx) allow {} clients at once, over all"
                                    + " transports, not the {} of http.connections_max and resp.connections_max",
                            capacity,
                            configuredClients(config));
        }
    }

    /**
     * Computes the maximum number of client connections, and stores it as the process-wide {@link ConnectionLimit}.
     * File descriptors are reserved for change feed catch-ups, log segments, replication and the cluster.
     *
     * @param extraFiles further file descriptors that will be opened
     */
    private static int clientCapacity(SynapConfig config, long extraFiles) throws IOException {
        long segments = Math.min(
                OPEN_SEGMENTS_MAX, UNSYNCED_BYTES_MAX / config.persistence().segmentBytes());
        int memberFiles = config.cluster().enabled() ? MEMBER_FILES : 0;
        // One more event loop serves the link to this server's own primary.
        int replicationFiles = (ConnectionLimit.REPLICA_LOOPS_MAX + 1) * FILES_PER_LOOP;
        int capacity = ConnectionLimit.measure(
                config.feed().catchUpsMax() + segments + memberFiles + replicationFiles + extraFiles);
        if (capacity < 1 && configuredClients(config) > 0) {
            throw new IOException(
                    "the limit of open files allows no clients; raise it, for example with ulimit -n 1024");
        }
        return capacity;
    }

    private static int configuredClients(SynapConfig config) {
        return httpClients(config) + respClients(config);
    }

    private static int httpClients(SynapConfig config) {
        return config.http().enabled() ? config.http().connectionsMax() : 0;
    }

    private static int respClients(SynapConfig config) {
        return config.resp().enabled() ? config.resp().connectionsMax() : 0;
    }

    private static Transport bestAvailable() {
        return isAvailable(Transport.EPOLL) ? Transport.EPOLL : Transport.NIO;
    }

    private static Transport requireAvailable(Transport transport) {
        if (!isAvailable(transport)) {
            throw new IllegalArgumentException("server.transport is not available on this machine; use auto");
        }
        return transport;
    }

    /** @param transport null if its library is missing */
    private static boolean isAvailable(@Nullable Transport transport) {
        return transport != null && transport.available();
    }
}
