package io.synap.server.cluster.replica;

import io.synap.replication.replica.PrimaryOptions;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.replication.replica.ReplicationSender;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.server.config.ReplicationConfig;
import io.synap.server.core.node.ConnectionLimit;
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
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts replicas on the replication port. Thread-safe. Each replica gets a thread, which reads the log and may block
 * on disk I/O.
 */
final class ReplicationPortListener {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationPortListener.class);
    private static final int REPLICAS_MAX = 32;
    private static final int NONCE_BYTES = 32;

    private final ReplicationService.Dependencies dependencies;
    private final @Nullable ReplicationStorage storage;
    private final @Nullable ReplicaRegistry replicas;
    private final ReplicationClocks clocks;
    private final SecureRandom random;

    /** Supplies the ids of the servers from the first primary to this server, with which replicas detect cycles. */
    private final Supplier<String> replicationChain;

    private final Set<ReplicationThread> threads = ConcurrentHashMap.newKeySet();
    private final Semaphore freeLoops = new Semaphore(ConnectionLimit.REPLICA_LOOPS_MAX);
    private final Runnable wake = this::wakeThreads;

    private @Nullable NetServer server;
    private volatile int port;
    private volatile boolean paused;

    ReplicationPortListener(
            ReplicationService.Dependencies dependencies,
            @Nullable ReplicationStorage storage,
            @Nullable ReplicaRegistry replicas,
            ReplicationClocks clocks,
            SecureRandom random,
            Supplier<String> replicationChain) {
        this.dependencies = dependencies;
        this.storage = storage;
        this.replicas = replicas;
        this.clocks = clocks;
        this.random = random;
        this.replicationChain = replicationChain;
    }

    private void wakeThreads() {
        threads.forEach(ReplicationThread::wake);
    }

    /** The port; 0 if replicas cannot connect. */
    int port() {
        return port;
    }

    void start() throws IOException {
        ReplicationConfig config = dependencies.config().get();
        if (!config.enabled()) {
            return;
        }
        if (storage != null) {
            storage.log().onReadable(wake);
        }
        NetServerOptions options = new NetServerOptions().setTcpNoDelay(true);
        dependencies.tls().listener().secure(options);
        NetServer netServer = dependencies.vertx().createNetServer(options).connectHandler(this::onConnect);
        netServer.exceptionHandler(dependencies.tls()::onInboundFailure);
        server = netServer;
        try {
            port = PortBindAwaiter.await(netServer.listen(SharedEphemeralPorts.orFree(config.port()), config.host()))
                    .actualPort();
            dependencies.tls().listener().registerForReload(netServer::updateSSLOptions);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof IOException bindError)) {
                throw new IOException("the replication listener cannot start: " + e.getCause(), e);
            }
            // Another server on this machine may use the default port, and most servers have no replicas.
            LOG.warn(
                    "replicas cannot connect: {}:{} is not available ({}); replication.port sets another port",
                    config.host(),
                    config.port(),
                    bindError.getMessage());
        }
    }

    private void onConnect(NetSocket socket) {
        TcpReplicationLink link = new TcpReplicationLink(socket);
        ReplicationStorage currentStorage = storage;
        ReplicaRegistry registry = replicas;
        String refusal = refusalReason();
        if (currentStorage == null || registry == null || !refusal.isEmpty()) {
            ReplicationSender.refuseTemporarilyAndClose(link, refusal);
            return;
        }
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        ReplicationSender sender = new ReplicationSender(currentStorage, registry, options(), clocks, link, nonce);
        ReplicationThread[] threadHolder = new ReplicationThread[1];
        ReplicationThread thread = new ReplicationThread(
                "synap-replica " + link.peer(), () -> step(sender, link, threadHolder[0]), () -> closeSender(sender));
        threadHolder[0] = thread;
        threads.add(thread);
        var _ = thread.ended().thenRun(() -> threads.remove(thread));
        link.onChange(thread::wake);
        thread.start();
    }

    /** Returns the delay until the next step, or -1 to end the thread. */
    private long step(ReplicationSender sender, TcpReplicationLink link, ReplicationThread thread) throws IOException {
        if (sender.isFinished()) {
            return -1;
        }
        boolean wasStreaming = sender.isStreaming();
        long delayNanos = sender.step();
        if (!wasStreaming && sender.isStreaming() && freeLoops.tryAcquire()) {
            var _ = thread.ended().thenRun(freeLoops::release);
            thread.takeOverIo(link, dependencies.vertx());
        }
        return delayNanos;
    }

    /**
     * Returns why a replica is currently refused, or an empty string. The replica shows the text, in which "it" means
     * this server.
     */
    private String refusalReason() {
        if (storage == null) {
            return "it stores nothing, and replicas need its log: set persistence.enabled there";
        }
        // A standalone server with accounts needs a configured secret. A cluster member can use its token instead.
        if (dependencies.node().leaderTracker() == null
                && dependencies.needsSecret().getAsBoolean()) {
            return ReplicationSecret.REQUIRED;
        }
        if (dependencies.node().role() == ReplicationRole.LOADING) {
            return "it is still receiving its own data";
        }
        if (paused) {
            return "it is stopping, or becoming a primary";
        }
        return threads.size() >= REPLICAS_MAX ? "it has " + REPLICAS_MAX + " replicas; follow one of them instead" : "";
    }

    private PrimaryOptions options() {
        LeaderTracker leaderTracker = dependencies.node().leaderTracker();
        return new PrimaryOptions(
                leaderTracker != null && dependencies.needsSecret().getAsBoolean()
                        ? dependencies.secret().orToken(leaderTracker::token)
                        : dependencies.secret(),
                () -> dependencies.config().get().bytesPerSecondMax(),
                () -> dependencies.node().role() != ReplicationRole.PRIMARY,
                replicationChain,
                dependencies.clientPorts(),
                dependencies.node().featureLevel()::inUse,
                wake);
    }

    private static void closeSender(ReplicationSender sender) {
        try {
            sender.close();
        } catch (IOException e) {
            LOG.warn("cannot close a file that was sent to a replica", e);
        }
    }

    /**
     * Pauses or resumes replication. Pausing disconnects all replicas and refuses further ones, as needed while the
     * replication history changes.
     */
    void setPaused(boolean isPaused) {
        paused = isPaused;
        if (isPaused) {
            threads.forEach(ReplicationThread::close);
        }
    }

    void close() {
        // The threads end first, because Vert.x cannot close a socket whose event loop ends at the same time.
        setPaused(true);
        NetServer netServer = server;
        if (netServer != null) {
            var _ = netServer.close();
        }
        if (storage != null) {
            storage.log().removeOnReadable(wake);
        }
    }
}
