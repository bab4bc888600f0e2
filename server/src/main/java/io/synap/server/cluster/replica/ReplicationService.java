package io.synap.server.cluster.replica;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.NodePersistence;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.AppliedOperationCounter;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.OperationLog;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryHandshakeProbe;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaOptions;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.server.config.ReplicationConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.tls.PeerTls;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replication of this server: its replicas, the primary that it follows, and the commands that change this. Thread-safe. */
public final class ReplicationService implements ReplicationAdmin {
    /**
     * The dependencies on the rest of the server.
     *
     * @param vertx its own event loop, which ends with it
     * @param isMember whether the server belongs to a cluster, which decides about roles
     * @param needsSecret whether replicas are refused, because the data is protected by accounts and no secret is set
     */
    public record Dependencies(
            Vertx vertx,
            DataNode node,
            boolean isMember,
            ReplicationPersistence stored,
            Supplier<ReplicationConfig> config,
            ReplicationSecret secret,
            BooleanSupplier needsSecret,
            PeerTls tls,
            Supplier<ClientPorts> clientPorts,
            Runnable restart) {}

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationService.class);
    private static final Executor BACKGROUND =
            task -> Thread.ofVirtual().name("synap-replication").start(task);

    /** The timeout for replicas at shutdown. */
    private static final long STOP_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final ClientPorts NO_PORTS = new ClientPorts(0, 0);

    private final Dependencies parts;
    private final DataNode node;
    private final SecureRandom random = new SecureRandom();
    /** No other server has this number; it shows circles of replicas. */
    private final String self = ReplicationHistoryId.random(random).toString();

    private final AppliedOperationCounter applied;
    private final ReplicationClocks timing;
    private final @Nullable ReplicaRegistry replicas;
    private final ReplicationPortListener listener;
    private final @Nullable RunRepair repair;

    /** Changed under the lock of this object, which is held while links end; their threads read it. */
    private volatile @Nullable PrimaryLink primary;

    private volatile String sourceToken = "";

    /** Guarded by this. */
    private boolean closed;

    public ReplicationService(Dependencies parts) {
        this.parts = parts;
        this.node = parts.node();
        this.applied = new AppliedOperationCounter(parts.stored()::applied);
        this.timing = new ReplicationClocks(System::nanoTime, node.time()::now, node.time()::wallAheadMillis);
        ReplicationStorage source = parts.stored().source();
        this.replicas = parts.stored().replicas();
        this.listener = new ReplicationPortListener(parts, source, replicas, timing, random, this::path);
        this.repair = source == null ? null : new RunRepair(parts, source);
    }

    /** Opens the port for replicas, and connects to the primary. */
    public void start() throws IOException {
        listener.start();
        connect();
        if (repair != null && !parts.isMember()) {
            repair.start(new RunSources.Primary(parts.stored()));
        }
    }

    /** Lets a member or a spare repair its history files from the other voters. */
    public void startRepair(RaftGroupClient group, String member) {
        Objects.requireNonNull(repair).start(new RunSources.Members(group, member));
    }

    /** Whether this server has all history files, except those that no running source has either. */
    public boolean hasHistoryFiles() {
        return repair == null || repair.hasAllObtainable();
    }

    /** Null without persistence. */
    @Nullable
    RunRepair repair() {
        return repair;
    }

    private void connect() {
        ReplicationStorage source = parts.stored().source();
        ReplicaOfState following = parts.stored().following();
        if (source != null && !following.isPrimary()) {
            PrimaryLink link = new PrimaryLink(parts, source, timing, wake -> options(following, wake));
            primary = link;
            link.start();
        }
    }

    /** Continues with the log of another member of the cluster, without a restart. */
    public synchronized void switchSource(ReplicaOfState next) throws IOException {
        PrimaryLink link = primary;
        if (closed || link == null) {
            return;
        }
        link.close();
        parts.stored().change(next);
        if (node.role() == ReplicationRole.REPLICA) {
            connect();
        } else {
            parts.restart().run();
        }
    }

    private ReplicaOptions options(ReplicaOfState following, Runnable wake) {
        return new ReplicaOptions(
                parts.secret().orToken(() -> sourceToken),
                parts.config().get().name().orElseGet(() -> hostName() + ":" + listener.port()),
                parts.clientPorts().get(),
                self,
                following,
                FeatureLevel.MAX,
                node.clock(),
                random,
                wake);
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException unknown) {
            return "replica";
        }
    }

    private String path() {
        PrimaryLink link = primary;
        return link == null ? self : link.receiver().path();
    }

    @Override
    public ReplicationStatusReport state() {
        PrimaryLink link = primary;
        NodePersistence persistence = parts.stored().persistence();
        ReplicaRegistry current = replicas;
        return new ReplicationStatusReport(
                node.role(),
                persistence == null ? null : persistence.history(),
                parts.stored().operations(),
                listener.port(),
                current == null ? List.of() : current.status(),
                link == null ? leader() : link.receiver().status(),
                link == null ? NO_PORTS : link.clientPorts());
    }

    /** The leader of the cluster, which a member follows without a link; null if this server is a primary. */
    private @Nullable PrimaryStatus leader() {
        if (node.role() == ReplicationRole.PRIMARY) {
            return null;
        }
        String address = node.primary();
        return address == null
                ? new PrimaryStatus("", PrimaryStatus.Stage.CONNECTING, "the leader is not known", 0, 0, -1)
                : new PrimaryStatus(address, PrimaryStatus.Stage.STREAMING, "", 0, 0, 0);
    }

    /** Whether this server receives data from a primary. */
    public boolean isConnected() {
        PrimaryLink link = primary;
        return link != null && link.receiver().status().stage() != PrimaryStatus.Stage.CONNECTING;
    }

    /** Whether a primary has accepted the present data, and sends the log that follows it. */
    public boolean isStreaming() {
        PrimaryLink link = primary;
        return link != null && link.receiver().status().stage() == PrimaryStatus.Stage.STREAMING;
    }

    /** The number of operations that were applied from the primary since the start. */
    public long applied() {
        return applied.count();
    }

    /** The port for replicas; 0 if there is none. */
    public int port() {
        return listener.port();
    }

    /** Whether only the members of the cluster can copy the data, see {@link ReplicationSecret#orToken}. */
    public boolean requiresToken() {
        return parts.needsSecret().getAsBoolean();
    }

    /** Sets the token that the member requires whose data this server copies; empty for none. */
    public void sourceToken(String token) {
        sourceToken = token;
    }

    /** The replicas; null without persistence. */
    public @Nullable ReplicaRegistry replicas() {
        return replicas;
    }

    @Override
    public CompletionStage<Boolean> follow(String address, boolean replace) {
        PeerAddress wanted = PeerAddress.parse(address);
        return runAsync(true, source -> followNow(source, wanted, replace));
    }

    @Override
    public CompletionStage<Boolean> followRedisPort(String host, int port) {
        PeerAddress asked = new PeerAddress(host, port);
        return runAsync(true, source -> {
            PeerAddress found;
            try {
                found = ReplicationPortLookup.lookUp(asked);
            } catch (IOException failed) {
                throw cannotFollow(asked, failed);
            }
            return followNow(source, found, false);
        });
    }

    private boolean followNow(ReplicationStorage source, PeerAddress address, boolean replace) throws IOException {
        ReplicaOfState current = parts.stored().following();
        if (current.primary().equals(address.toString()) && !replace) {
            return false;
        }
        ReplicaOfState wanted = current.changed(address.toString(), replace);
        boolean goesBack;
        try (PrimaryConnector client = new PrimaryConnector(parts.vertx(), parts.tls(), address)) {
            goesBack = PrimaryHandshakeProbe.probe(client.connect(), source, options(wanted, () -> {}), timing);
        } catch (IOException refused) {
            throw cannotFollow(address, refused);
        }
        becomeReplica(address, replace || goesBack);
        return true;
    }

    /** Another command can have changed the role while the primary was asked. */
    private synchronized void becomeReplica(PeerAddress address, boolean replace) throws IOException {
        if (closed) {
            throw new SynapException(ErrorCode.STARTING, "the server restarts, because its role has changed");
        }
        LOG.info("this server becomes a replica of {}", address);
        stopFollowing();
        if (node.role() == ReplicationRole.PRIMARY) {
            // A write from here on would be given up.
            node.become(ReplicationRole.LOADING);
        }
        try {
            parts.stored().change(parts.stored().following().changed(address.toString(), replace));
        } catch (IOException failed) {
            parts.restart().run();
            throw failed;
        }
    }

    private static SynapException cannotFollow(PeerAddress address, IOException reason) {
        String why = reason instanceof UnknownHostException ? "no host has this name" : reason.getMessage();
        return new SynapException(ErrorCode.CANNOT_FOLLOW, "the server at " + address + " cannot be followed: " + why);
    }

    @Override
    public CompletionStage<Boolean> promote() {
        return node.role() == ReplicationRole.PRIMARY
                ? CompletableFuture.completedFuture(false)
                : runAsync(false, source -> promoteNow());
    }

    private synchronized boolean promoteNow() throws IOException {
        PrimaryLink link = primary;
        NodePersistence persistence = parts.stored().persistence();
        if (node.role() == ReplicationRole.PRIMARY) {
            return false;
        }
        if (link == null || persistence == null || node.role() != ReplicationRole.REPLICA) {
            throw new SynapException(
                    ErrorCode.STARTING,
                    "the copy of the primary's data is not complete, so this server cannot replace it; the folder"
                            + " replaced in its data folder has the data that it had before, if any");
        }
        link.close();
        if (closed || node.role() != ReplicationRole.REPLICA) {
            // The last thing that the link did was to begin a copy.
            parts.restart().run();
            throw new SynapException(ErrorCode.STARTING, "a copy of the primary's data arrives; try again later");
        }
        listener.pause(true);
        try {
            LOG.info(
                    "this server becomes a primary, in history {}",
                    persistence.promote().id());
            // Before this, a crash lets the next start follow the primary again, and afterwards it lets it continue as
            // one.
            parts.stored().change(parts.stored().following().changed("", false));
            node.setPrimaryAddress(null);
            node.time().promote();
            node.become(ReplicationRole.PRIMARY);
            primary = null;
            listener.pause(false);
            return true;
        } catch (IOException failed) {
            // The next start continues as what the folder says: a replica, or a primary if only the last step has
            // failed.
            parts.restart().run();
            throw failed;
        }
    }

    /**
     * Runs a change on a thread that may wait.
     *
     * @param restarts whether the server restarts if anything has changed
     */
    private CompletionStage<Boolean> runAsync(boolean restarts, Change change) {
        if (parts.isMember()) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "the members of a cluster elect their leader themselves");
        }
        ReplicationStorage source = parts.stored().source();
        if (source == null) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "replicas need the log: persistence.enabled is false");
        }
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        BACKGROUND.execute(() -> {
            try {
                boolean changed = change.run(source);
                // The reply is on its way before connections are closed.
                done.complete(changed);
                if (changed && restarts) {
                    parts.restart().run();
                }
            } catch (IOException | RuntimeException failed) {
                done.completeExceptionally(failed);
            }
        });
        return done;
    }

    @FunctionalInterface
    private interface Change {
        /** Whether anything has changed. */
        boolean run(ReplicationStorage source) throws IOException;
    }

    /** Ends the link to the primary; the role does not change any more. */
    public synchronized void stopFollowing() {
        closed = true;
        PrimaryLink link = primary;
        if (link != null) {
            link.close();
        }
        if (repair != null) {
            repair.close();
        }
    }

    /**
     * Lets the replicas receive what they lack, and ends all links. Nobody may write any more. The port is free when the
     * future completes.
     */
    public Future<Void> stop() {
        stopFollowing();
        ReplicationStorage source = parts.stored().source();
        if (source != null && replicas != null && node.failure() == null) {
            awaitReplicas(replicas, source.log());
        }
        listener.close();
        return parts.vertx().close();
    }

    private static void awaitReplicas(ReplicaRegistry all, OperationLog log) {
        long end = log.appended();
        long deadline = System.nanoTime() + STOP_NANOS_MAX;
        log.endBatch();
        for (List<String> behind = all.lagging(end); !behind.isEmpty(); behind = all.lagging(end)) {
            if (System.nanoTime() - deadline > 0) {
                LOG.warn("the server stops, although these replicas have not received everything: {}", behind);
                return;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
