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
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.sharding.ShardGroupScope;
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
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages primary-replica replication on this server. Thread-safe.
 *
 * <p>It owns three parts, each with its own threads:
 *
 * <ul>
 *   <li>{@link ReplicationPortListener} accepts replicas, and sends them full syncs and the log.
 *   <li>{@link PrimaryLink} replicates from the primary while this server is a replica. A replica can have replicas of
 *       its own.
 *   <li>{@link HistoryFileRepair} fetches missing or damaged history files from other servers.
 * </ul>
 *
 * <p>Role changes run on a background thread and are serialized by this object's lock. {@link #follow} first probes the
 * primary, so that a refusal changes nothing; it then stores the replica state and restarts the server within the
 * process. {@link #promote} starts another replication history without a restart. If either fails to store its state,
 * the server restarts in the role that the data folder records.
 *
 * <p>In a cluster, Raft decides the roles. There the service serves only full syncs, spares and history file repair.
 */
public final class ReplicationService implements ReplicationAdmin {
    /**
     * The dependencies on the rest of the server.
     *
     * @param vertx a dedicated Vert.x instance, which the service closes when it stops
     * @param isMember whether the server belongs to a cluster, where Raft decides the roles
     * @param needsSecret whether replicas are refused, because the data is protected by accounts and no secret is set
     */
    public record Dependencies(
            Vertx vertx,
            DataNode node,
            boolean isMember,
            ReplicationPersistence persistence,
            Supplier<ReplicationConfig> config,
            ReplicationSecret secret,
            BooleanSupplier needsSecret,
            PeerTls tls,
            Supplier<ClientPorts> clientPorts,
            Runnable restart) {}

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationService.class);

    /** The timeout for the replicas to catch up at shutdown. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
    private static final ClientPorts NO_PORTS = new ClientPorts(0, 0);
    private static final String DETACHED_PROBLEM =
            "'./synap cluster promote' has detached this replica; repeat that command, or './synap replica follow'";

    private final Dependencies dependencies;
    private final DataNode node;
    private final ClusterScheduler scheduler;
    private final SecureRandom random = new SecureRandom();
    /** A unique random ID of this server, used to detect replication cycles. */
    private final String serverId = ReplicationHistoryId.random(random).toString();

    private final AppliedOperationCounter applied;
    private final ReplicationClocks clocks;
    private final @Nullable ReplicaRegistry replicas;
    private final ReplicationPortListener listener;
    private final @Nullable HistoryFileRepair repair;

    /**
     * The link to the primary. Written under this object's lock, but read without it: the lock is held while
     * replication threads are joined, and those threads read this field.
     */
    private volatile @Nullable PrimaryLink primaryLink;

    private volatile String sourceToken = "";

    /** See {@link #detach}. Written under this object's lock, or before the start. */
    private volatile boolean isDetached;

    /** Set by {@link #closePrimaryLinkAndRepair} when the server stops or is about to restart in another role. Guarded by this. */
    private boolean closed;

    public ReplicationService(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.node = dependencies.node();
        this.scheduler = node.scheduler();
        this.applied = new AppliedOperationCounter(dependencies.persistence()::applied);
        this.clocks =
                new ReplicationClocks(scheduler::nanoTime, node.time()::now, node.time()::currentClientOffsetMillis);
        ReplicationStorage storage = dependencies.persistence().storage();
        this.replicas = dependencies.persistence().replicas();
        this.listener =
                new ReplicationPortListener(dependencies, storage, replicas, clocks, random, this::replicationChain);
        this.repair = storage == null ? null : new HistoryFileRepair(dependencies, storage);
    }

    /** Opens the replication port, and connects to the primary if this server is a replica. */
    public void start() throws IOException {
        listener.start();
        ReplicationStorage storage = dependencies.persistence().storage();
        if (storage != null) {
            storage.snapshots().keepFallbackWhile(this::isDisconnectedReplica);
        }
        isDetached = storage != null
                && !dependencies.isMember()
                && DetachedMarker.exists(storage.files(), storage.directory());
        if (isDetached) {
            LOG.warn("{}", DETACHED_PROBLEM);
        } else {
            connectToPrimaryIfReplica();
        }
        if (repair != null && !dependencies.isMember()) {
            repair.start(new HistoryFileSources.Primary(dependencies.persistence()));
        }
    }

    /**
     * Whether this replica may be about to be promoted. Its older snapshot and its log can then have the only copy of a
     * shard that was migrating.
     */
    private boolean isDisconnectedReplica() {
        return !dependencies.persistence().replicaOfState().isPrimary() && !isConnected();
    }

    /** Lets a member or a spare repair its history files from the other voters. */
    public void startRepair(RaftGroupClient raftClient, String member) {
        Objects.requireNonNull(repair).start(new HistoryFileSources.Members(raftClient, member));
    }

    /** Whether this server has all history files, except those that no running source has either. */
    public boolean hasAllObtainableHistoryFiles() {
        return repair == null || repair.hasAllObtainableFiles();
    }

    /** Returns the history file repair, or null without persistence. */
    @Nullable
    HistoryFileRepair historyFileRepair() {
        return repair;
    }

    private void connectToPrimaryIfReplica() {
        ReplicationStorage storage = dependencies.persistence().storage();
        ReplicaOfState replicaOfState = dependencies.persistence().replicaOfState();
        if (storage != null && !replicaOfState.isPrimary()) {
            connect(storage, replicaOfState, /* acceptsFullSync= */ true);
        }
    }

    private void connect(ReplicationStorage storage, ReplicaOfState state, boolean acceptsFullSync) {
        PrimaryLink link =
                new PrimaryLink(dependencies, storage, clocks, acceptsFullSync, wake -> options(state, wake));
        primaryLink = link;
        link.start();
    }

    /**
     * Applies another member's log to this member, whose Raft node has not started, until {@link #stopStreaming}. It stores no
     * replica role, and never replaces the data.
     *
     * @param token see {@link #setSourceToken}
     */
    public synchronized void streamLogFrom(String address, String token) {
        stopStreaming();
        sourceToken = token;
        ReplicationPersistence persistence = dependencies.persistence();
        connect(
                Objects.requireNonNull(persistence.storage()),
                persistence.replicaOfState().withPrimary(address, /* replaceData= */ false),
                /* acceptsFullSync= */ false);
    }

    /** Ends {@link #streamLogFrom}. Every operation that was applied is in the local log afterwards. */
    public synchronized void stopStreaming() {
        PrimaryLink link = primaryLink;
        if (link != null) {
            link.close();
            primaryLink = null;
            node.setPrimaryAddress(null);
        }
    }

    /**
     * Switches to replicating from another cluster member. The server restarts only if its data is still incomplete.
     */
    public synchronized void switchSource(ReplicaOfState next) throws IOException {
        PrimaryLink link = primaryLink;
        if (closed || link == null) {
            return;
        }
        link.close();
        dependencies.persistence().storeReplicaOfState(next);
        if (node.role() == ReplicationRole.REPLICA) {
            connectToPrimaryIfReplica();
        } else {
            dependencies.restart().run();
        }
    }

    private ReplicaOptions options(ReplicaOfState replicaOfState, Runnable wake) {
        return new ReplicaOptions(
                dependencies.secret().orToken(() -> sourceToken),
                replicaName(),
                dependencies.clientPorts().get(),
                serverId,
                replicaOfState,
                FeatureLevel.MAX,
                node.wallClock(),
                random,
                wake);
    }

    /** The name that this server gives itself at a primary. */
    public String replicaName() {
        return dependencies.config().get().name().orElseGet(() -> hostName() + ":" + listener.port());
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "replica";
        }
    }

    private String replicationChain() {
        PrimaryLink link = primaryLink;
        return link == null ? serverId : link.receiver().replicationChain();
    }

    @Override
    public ReplicationStatusReport state() {
        PrimaryLink link = primaryLink;
        NodePersistence persistence = dependencies.persistence().persistence();
        ReplicaRegistry registry = replicas;
        return new ReplicationStatusReport(
                node.role(),
                persistence == null ? null : persistence.history(),
                dependencies.persistence().operations(),
                listener.port(),
                registry == null ? List.of() : registry.status(),
                link == null ? leaderAsPrimaryStatus() : link.receiver().status(),
                link == null ? NO_PORTS : link.clientPorts());
    }

    /**
     * Describes the cluster's leader as the primary of a member, which has no {@link PrimaryLink}. Returns null if this
     * server is a primary.
     */
    private @Nullable PrimaryStatus leaderAsPrimaryStatus() {
        if (node.role() == ReplicationRole.PRIMARY) {
            return null;
        }
        if (isDetached) {
            return new PrimaryStatus(
                    dependencies.persistence().replicaOfState().primary(),
                    PrimaryStatus.Stage.CONNECTING,
                    DETACHED_PROBLEM,
                    /* copiedBytes= */ 0,
                    /* copyBytes= */ 0,
                    /* silentMillis= */ -1);
        }
        String address = node.primaryAddress();
        return address == null
                ? new PrimaryStatus(
                        "",
                        PrimaryStatus.Stage.CONNECTING,
                        "the leader is not known",
                        /* copiedBytes= */ 0,
                        /* copyBytes= */ 0,
                        /* silentMillis= */ -1)
                : new PrimaryStatus(
                        address,
                        PrimaryStatus.Stage.STREAMING,
                        "",
                        /* copiedBytes= */ 0,
                        /* copyBytes= */ 0,
                        /* silentMillis= */ 0);
    }

    /** The state of the link to the primary or source; null if there is no such link. */
    public @Nullable PrimaryStatus primaryStatus() {
        PrimaryLink link = primaryLink;
        return link == null ? null : link.receiver().status();
    }

    /** Whether this server receives data from a primary. */
    public boolean isConnected() {
        PrimaryLink link = primaryLink;
        return link != null && link.receiver().status().stage() != PrimaryStatus.Stage.CONNECTING;
    }

    /** Whether a primary has accepted the local data and is streaming its log. */
    public boolean isStreaming() {
        PrimaryLink link = primaryLink;
        return link != null && link.receiver().status().stage() == PrimaryStatus.Stage.STREAMING;
    }

    /** The number of operations that were applied from the primary since the start. */
    public long appliedOperationCount() {
        return applied.count();
    }

    /** The port for replicas; 0 if there is none. */
    public int port() {
        return listener.port();
    }

    /**
     * Whether a replica must authenticate with the token that only cluster members know; see
     * {@link ReplicationSecret#orToken}.
     */
    public boolean requiresToken() {
        return dependencies.needsSecret().getAsBoolean();
    }

    /** Sets the token that the source member requires of its replicas; empty for none. */
    public void setSourceToken(String token) {
        sourceToken = token;
    }

    /** The replicas; null without persistence. */
    public @Nullable ReplicaRegistry replicas() {
        return replicas;
    }

    @Override
    public CompletionStage<Boolean> follow(String address, boolean replace) {
        PeerAddress primaryAddress = PeerAddress.parse(address);
        return runRoleChangeAsync(
                /* restarts= */ true, storage -> probeAndStoreReplicaRole(storage, primaryAddress, replace));
    }

    @Override
    public CompletionStage<Boolean> followRedisPort(String host, int port) {
        PeerAddress respAddress = new PeerAddress(host, port);
        return runRoleChangeAsync(
                /* restarts= */ true, storage -> {
                    PeerAddress replicationAddress;
                    try {
                        replicationAddress = ReplicationPortLookup.lookUp(respAddress);
                    } catch (IOException e) {
                        throw cannotFollowError(respAddress, e);
                    }
                    return probeAndStoreReplicaRole(storage, replicationAddress, /* replace= */ false);
                });
    }

    /**
     * Makes a trial handshake with the primary, and then stores the replica role. Returns false if nothing has changed.
     *
     * @param replace whether local data that is unrelated to the primary's may be discarded
     */
    private boolean probeAndStoreReplicaRole(ReplicationStorage storage, PeerAddress address, boolean replace)
            throws IOException {
        ReplicaOfState current = dependencies.persistence().replicaOfState();
        if (current.primary().equals(address.toString()) && !replace && !isDetached) {
            return false;
        }
        ReplicaOfState nextState = current.withPrimary(address.toString(), replace);
        boolean needsRollback;
        try (PrimaryConnector connector = new PrimaryConnector(dependencies.vertx(), dependencies.tls(), address)) {
            needsRollback =
                    PrimaryHandshakeProbe.probe(connector.connect(), storage, options(nextState, () -> {}), clocks);
        } catch (IOException e) {
            throw cannotFollowError(address, e);
        }
        // If the probe found local operations that the primary lacks, they must be discarded too.
        stopWritesAndStoreReplicaRole(address, replace || needsRollback);
        return true;
    }

    /** Stores the replica role. Fails if another command changed the role while the primary was being probed. */
    private synchronized void stopWritesAndStoreReplicaRole(PeerAddress address, boolean replace) throws IOException {
        if (closed) {
            throw new SynapException(ErrorCode.STARTING, "the server restarts, because its role has changed");
        }
        LOG.info("this server becomes a replica of {}", address);
        closePrimaryLinkAndRepair();
        if (node.role() == ReplicationRole.PRIMARY) {
            // Stop accepting writes, because any further write would be discarded.
            node.changeRole(ReplicationRole.LOADING);
        }
        try {
            storePrimary(address.toString(), replace);
        } catch (IOException e) {
            dependencies.restart().run();
            throw e;
        }
    }

    /** Stores the address of the primary; an empty address makes this server a primary. */
    private void storePrimary(String address, boolean replace) throws IOException {
        ReplicationPersistence persistence = dependencies.persistence();
        ReplicaOfState state = persistence.replicaOfState();
        if (node.role() == ReplicationRole.REPLICA) {
            // completeAt holds the sequences from which the data counts as consistent. This replica is consistent
            // already, even if it never reached them, so lower them to the applied sequences.
            state = state.afterFullSync(state.completeAt().min(persistence.applied()));
        }
        persistence.storeReplicaOfState(state.withPrimary(address, replace));
        ReplicationStorage storage = Objects.requireNonNull(persistence.storage());
        DetachedMarker.delete(storage.files(), storage.directory());
        isDetached = false;
    }

    private static SynapException cannotFollowError(PeerAddress address, IOException reason) {
        String detail = reason instanceof UnknownHostException ? "no host has this name" : reason.getMessage();
        return new SynapException(
                ErrorCode.CANNOT_FOLLOW, "the server at " + address + " cannot be followed: " + detail);
    }

    @Override
    public CompletionStage<Boolean> promote() {
        return node.role() == ReplicationRole.PRIMARY
                ? CompletableFuture.completedFuture(false)
                : runRoleChangeAsync(/* restarts= */ false, storage -> promoteNow());
    }

    private synchronized boolean promoteNow() throws IOException {
        PrimaryLink link = primaryLink;
        NodePersistence persistence = dependencies.persistence().persistence();
        if (node.role() == ReplicationRole.PRIMARY) {
            return false;
        }
        if ((link == null && !isDetached) || persistence == null || node.role() != ReplicationRole.REPLICA) {
            throw new SynapException(
                    ErrorCode.STARTING,
                    "the copy of the primary's data is not complete, so this server cannot replace it; the folder"
                            + " replaced or damaged-… in its data folder has the data that it had before, if any");
        }
        closeLinkOfCompleteCopy();
        listener.setPaused(true);
        try {
            LOG.info(
                    "this server becomes a primary, in history {}",
                    persistence.promote().id());
            // This is the commit point: after an earlier crash the server restarts as a replica, after a later one as a
            // primary.
            storePrimary("", /* replace= */ false);
            node.setPrimaryAddress(null);
            node.time().promote();
            ShardGroupScope.markStandaloneCopy(node);
            node.changeRole(ReplicationRole.PRIMARY);
            primaryLink = null;
            listener.setPaused(false);
            return true;
        } catch (IOException e) {
            // Restart in the role that the data folder records: a replica, or a primary if only the last step failed.
            dependencies.restart().run();
            throw e;
        }
    }

    private synchronized void closeLinkOfCompleteCopy() {
        PrimaryLink link = primaryLink;
        if (link != null) {
            link.close();
        }
        if (closed || node.role() == ReplicationRole.LOADING) {
            // The link may have started a full sync just before it closed.
            dependencies.restart().run();
            throw new SynapException(ErrorCode.STARTING, "a copy of the primary's data arrives; try again later");
        }
    }

    /**
     * Stops following the primary, also across restarts, but keeps the role. What has arrived is durable afterwards.
     * {@link #follow} and {@link #promote} end this state. It blocks.
     */
    public synchronized void detach() throws IOException {
        ReplicationStorage storage =
                Objects.requireNonNull(dependencies.persistence().storage());
        closeLinkOfCompleteCopy();
        try {
            storage.log().awaitSynced(storage.log().appended());
            DetachedMarker.write(storage.files(), storage.directory());
        } catch (IOException e) {
            // Restart in the state that the data folder records.
            dependencies.restart().run();
            throw e;
        }
        isDetached = true;
        primaryLink = null;
    }

    /** Asks the servers at these replication addresses for the history files that are missing here. It blocks. */
    public void fetchMissingHistoryFiles(List<String> addresses) {
        addresses.stream().map(PeerAddress::parse).forEach(Objects.requireNonNull(repair)::fetchMissingFrom);
    }

    /** Stores a role that takes effect at the next start. */
    @FunctionalInterface
    public interface RoleWriter {
        void write() throws IOException;
    }

    /** Stores another role of a {@linkplain #detach detached} server, and restarts it. No role change can interleave. */
    public CompletionStage<Boolean> restartAfter(RoleWriter writer) {
        return runRoleChangeAsync(/* restarts= */ true, _ -> storeRoleOfDetachedServer(writer));
    }

    private synchronized boolean storeRoleOfDetachedServer(RoleWriter writer) throws IOException {
        if (closed) {
            throw new SynapException(ErrorCode.STARTING, "the server restarts, because its role has changed");
        }
        if (!isDetached) {
            throw new SynapException(ErrorCode.CLUSTER_REFUSED, "it is not detached from its primary");
        }
        try {
            writer.write();
        } catch (IOException e) {
            // Restart in the role that the data folder records.
            dependencies.restart().run();
            throw e;
        }
        closePrimaryLinkAndRepair();
        return true;
    }

    /**
     * Runs a role change on a thread that may block.
     *
     * @param restarts whether the server restarts if anything has changed
     */
    private CompletionStage<Boolean> runRoleChangeAsync(boolean restarts, RoleChange change) {
        if (dependencies.isMember()) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "the members of a cluster elect their leader themselves");
        }
        ReplicationStorage storage = dependencies.persistence().storage();
        if (storage == null) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "replicas need the log: persistence.enabled is false");
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        CompletableFuture<Boolean> task = scheduler.submit("synap-replication", () -> {
            boolean changed = change.run(storage);
            // Complete first, so that the response is sent before the restart closes the connections.
            result.complete(changed);
            if (changed && restarts) {
                dependencies.restart().run();
            }
            return changed;
        });
        var _ = task.exceptionally(result::completeExceptionally);
        return result;
    }

    @FunctionalInterface
    private interface RoleChange {
        /** Applies the change, and returns whether anything changed. */
        boolean run(ReplicationStorage storage) throws IOException;
    }

    /** Closes the link to the primary, stops the repair, and prevents further role changes. */
    public synchronized void closePrimaryLinkAndRepair() {
        closed = true;
        PrimaryLink link = primaryLink;
        if (link != null) {
            link.close();
        }
        if (repair != null) {
            repair.close();
        }
    }

    /**
     * Waits for the replicas to catch up, and closes all links. Writes must have stopped. The port is free when the
     * future completes.
     */
    public Future<Void> stop() {
        closePrimaryLinkAndRepair();
        ReplicationStorage storage = dependencies.persistence().storage();
        if (storage != null && replicas != null && node.failure() == null) {
            awaitReplicas(replicas, storage.log());
        }
        listener.close();
        return dependencies.vertx().close();
    }

    private void awaitReplicas(ReplicaRegistry registry, OperationLog log) {
        long end = log.appended();
        Deadline deadline = scheduler.deadline(STOP_TIMEOUT);
        log.endBatch();
        for (List<String> laggingReplicas = registry.laggingReplicas(end);
                !laggingReplicas.isEmpty();
                laggingReplicas = registry.laggingReplicas(end)) {
            if (deadline.isExpired() || !scheduler.trySleep(POLL_INTERVAL)) {
                LOG.warn("the server stops, although these replicas have not received everything: {}", laggingReplicas);
                return;
            }
        }
    }
}
