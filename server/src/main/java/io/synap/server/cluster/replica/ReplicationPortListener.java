package io.synap.server.cluster.replica;

import io.synap.replication.replica.PrimaryOptions;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.replication.replica.ReplicationSender;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.server.config.ReplicationConfig;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.socket.PortBindAwaiter;
import io.synap.server.core.socket.SharedEphemeralPorts;
import io.synap.server.core.topology.LeaderTracker;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The port for replicas. Thread-safe. Each replica has a thread, which reads the log and may wait for the disk. */
final class ReplicationPortListener {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationPortListener.class);
    private static final int REPLICAS_MAX = 32;
    private static final int NONCE_BYTES = 32;

    private final ReplicationService.Dependencies parts;
    private final @Nullable ReplicationStorage source;
    private final @Nullable ReplicaRegistry replicas;
    private final ReplicationClocks timing;
    private final SecureRandom random;
    private final Supplier<String> path;
    private final Set<ReplicationThread> threads = ConcurrentHashMap.newKeySet();
    private final Runnable wake = this::wakeThreads;

    private @Nullable NetServer server;
    private volatile int port;
    private volatile boolean paused;

    ReplicationPortListener(
            ReplicationService.Dependencies parts,
            @Nullable ReplicationStorage source,
            @Nullable ReplicaRegistry replicas,
            ReplicationClocks timing,
            SecureRandom random,
            Supplier<String> path) {
        this.parts = parts;
        this.source = source;
        this.replicas = replicas;
        this.timing = timing;
        this.random = random;
        this.path = path;
    }

    private void wakeThreads() {
        threads.forEach(ReplicationThread::wake);
    }

    /** The port; 0 if replicas cannot connect. */
    int port() {
        return port;
    }

    void start() throws IOException {
        ReplicationConfig config = parts.config().get();
        if (!config.enabled()) {
            return;
        }
        if (source != null) {
            source.log().onReadable(wake);
        }
        NetServerOptions options = new NetServerOptions().setTcpNoDelay(true);
        parts.tls().listener().secure(options);
        NetServer opened = parts.vertx().createNetServer(options).connectHandler(this::connected);
        server = opened;
        try {
            port = PortBindAwaiter.await(opened.listen(SharedEphemeralPorts.orFree(config.port()), config.host()))
                    .actualPort();
            parts.tls().listener().keepCurrent(opened::updateSSLOptions);
        } catch (ExecutionException failed) {
            if (!(failed.getCause() instanceof IOException refused)) {
                throw new IOException("the replication listener cannot start: " + failed.getCause(), failed);
            }
            // Another server on this machine may use the default port, and most servers have no replicas.
            LOG.warn(
                    "replicas cannot connect: {}:{} is not available ({}); replication.port sets another port",
                    config.host(),
                    config.port(),
                    refused.getMessage());
        }
    }

    private void connected(NetSocket socket) {
        TcpReplicationLink link = new TcpReplicationLink(socket);
        ReplicationStorage from = source;
        ReplicaRegistry all = replicas;
        String refusal = refusal();
        if (from == null || all == null || !refusal.isEmpty()) {
            ReplicationSender.refuse(link, refusal);
            return;
        }
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        ReplicationSender feed = new ReplicationSender(from, all, options(), timing, link, nonce);
        ReplicationThread[] own = new ReplicationThread[1];
        ReplicationThread thread = new ReplicationThread(
                "synap-replica " + link.peer(), () -> feed.isOver() ? -1 : feed.step(), () -> end(feed, own[0]));
        own[0] = thread;
        threads.add(thread);
        link.onChange(thread::wake);
        thread.start();
    }

    private String refusal() {
        if (source == null) {
            return "it stores nothing, and replicas need its log: set persistence.enabled there";
        }
        if (parts.node().leadership() == null && parts.needsSecret().getAsBoolean()) {
            return ReplicationSecret.REQUIRED;
        }
        if (parts.node().role() == ReplicationRole.LOADING) {
            return "it is still receiving its own data";
        }
        if (paused) {
            return "it is stopping, or becoming a primary";
        }
        return threads.size() >= REPLICAS_MAX ? "it has " + REPLICAS_MAX + " replicas; follow one of them instead" : "";
    }

    private PrimaryOptions options() {
        LeaderTracker member = parts.node().leadership();
        return new PrimaryOptions(
                member != null && parts.needsSecret().getAsBoolean()
                        ? parts.secret().orToken(member::token)
                        : parts.secret(),
                () -> parts.config().get().bytesPerSecondMax(),
                () -> parts.node().role() != ReplicationRole.PRIMARY,
                path,
                parts.clientPorts(),
                parts.node().featureLevel()::inUse,
                wake);
    }

    private void end(ReplicationSender feed, ReplicationThread thread) {
        threads.remove(thread);
        try {
            feed.close();
        } catch (IOException failed) {
            LOG.warn("a file that a replica was sent could not be closed", failed);
        }
    }

    /** Ends the links of all replicas, and refuses them until the pause ends, because the history changes. */
    void pause(boolean begins) {
        paused = begins;
        if (begins) {
            threads.forEach(ReplicationThread::close);
        }
    }

    void close() {
        NetServer open = server;
        if (open != null) {
            var _ = open.close();
        }
        if (source != null) {
            source.log().removeOnReadable(wake);
        }
        pause(true);
    }
}
