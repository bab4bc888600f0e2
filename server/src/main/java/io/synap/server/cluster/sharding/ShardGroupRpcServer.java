package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.log.OperationLog;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Admission;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This member's endpoint for RPCs between shard groups. It also owns the components for shard migration and topology
 * changes. Thread-safe.
 *
 * <p>A request arrives on the Raft port, and runs on a pool thread, where its handler may block. At most 64 requests
 * run at a time; further ones fail immediately. Before the handler runs, the server checks the RPC's
 * {@link Admission} rule:
 *
 * <ul>
 *   <li>this member is the leader, except for history file transfers, which go to every voter;
 *   <li>the cluster ID and the target group match, except for a request to join a cluster;
 *   <li>the sender belongs to the cluster, except for join and status requests.
 * </ul>
 *
 * <p>The response status is {@code OK}, {@code REFUSED} if a retry is useless, or {@code FAILED} if the sender may
 * retry.
 *
 * <p>On every member, a maintenance thread keeps one {@link ShardGroupPoller} running for each other group. On the
 * leader, it also resumes interrupted migrations and removes abandoned ones.
 */
public final class ShardGroupRpcServer implements AutoCloseable {

    /** Handles one kind of request on the leader, on a thread that can block. */
    @FunctionalInterface
    public interface RpcHandler<Q, R> {
        /**
         * Returns the response body.
         *
         * @throws IOException an {@link RpcRefusedException} if a retry is useless
         */
        R handle(Q request) throws IOException, InterruptedException;
    }

    /** An RPC with its handler. */
    record Endpoint<Q, R>(ShardGroupRpc<Q, R> rpc, RpcHandler<Q, R> handler) {
        byte[] respond(byte[] encodedRequest) throws IOException, InterruptedException {
            RequestEffects effects = new RequestEffects();
            try (var _ = effects.bindToThread()) {
                Q request = ShardGroupRpcCodec.decodeRequest(rpc, encodedRequest);
                return ShardGroupRpcCodec.encodeResponse(rpc, request, handler.handle(request));
            } catch (SynapException e) {
                if (!rpc.hasErrorCode()) {
                    throw e;
                }
                return ShardGroupRpcCodec.encodeError(effects.errorToReport(e, /* isMember= */ true));
            }
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupRpcServer.class);
    private static final int REQUESTS_MAX = 64;

    /** Enough threads for the concurrent requests, plus a few for each other group. */
    private static final int THREADS_MAX = 512;

    private static final long CLOSE_TIMEOUT_SECONDS = 30;

    private final DataNode node;
    private final ShardLeaderClientFactory clientFactory;
    private final ShardMigrationCommitter committer;

    /**
     * Keeps a group that was restored from a backup from serving until it has compared shard ownership with every other
     * group.
     */
    private final RestoredGroupFence restoreFence;

    private final IncarnationCoordinator incarnations;
    private final MigrationTarget migrationTarget;
    private final MigrationFileReceiver fileReceiver;
    private final ShardMigrationScheduler migrations;
    private final TopologyChangeExecutor topologyChanges;
    private final ShardGroupRpcClient rpcClient;
    private final ShardGroupAnnouncer announcer;
    private final ShardGroupTrafficMetrics metrics;
    private final Map<String, Endpoint<?, ?>> endpoints = new ConcurrentHashMap<>();
    private final Semaphore rpcPermits = new Semaphore(REQUESTS_MAX);

    /** Platform threads, because copying a shard keeps a thread busy. */
    private final ExecutorService executor;

    /** The running pollers, by group number. Confined to the maintenance thread. */
    private final Map<Integer, Future<?>> pollers = new HashMap<>();

    /** Released when the topology changes. */
    private final Semaphore topologyChanged = new Semaphore(0);

    /**
     * Creates the server of a voting member.
     *
     * @param log this member's local log of committed operations
     */
    public ShardGroupRpcServer(DataNode node, RaftGroupClient raftClient, OperationLog log) {
        this(new ShardLeaderClientFactory(node, raftClient), log);
        node.groups().setScatterGather(rpcClient);
    }

    private ShardGroupRpcServer(ShardLeaderClientFactory clientFactory, OperationLog log) {
        this.node = clientFactory.node();
        this.clientFactory = clientFactory;
        this.executor = new ThreadPoolExecutor(
                0,
                THREADS_MAX,
                1,
                TimeUnit.MINUTES,
                new SynchronousQueue<>(),
                node.scheduler().threadFactory("synap-groups"));
        this.committer = new ShardMigrationCommitter(node);
        this.incarnations = new IncarnationCoordinator(node, committer);
        this.restoreFence = new RestoredGroupFence(
                node,
                clientFactory.raftClient(),
                committer,
                incarnations,
                () -> ClusterTopology.of(storedTopology(node)).others());
        this.migrationTarget = new MigrationTarget(node, committer, incarnations);
        this.fileReceiver = new MigrationFileReceiver(node, committer);
        this.migrations = new ShardMigrationScheduler(log, committer, clientFactory, executor);
        this.rpcClient = new ShardGroupRpcClient(
                clientFactory,
                committer,
                executor,
                endpoint -> endpoints.put(endpoint.rpc().name(), endpoint));
        this.topologyChanges = new TopologyChangeExecutor(clientFactory, committer, rpcClient.nameLock());
        this.announcer = new ShardGroupAnnouncer(clientFactory, rpcClient, migrations::migratingShards);
        this.metrics = new ShardGroupTrafficMetrics(announcer::hintsReceived);
        rpcClient.registerHandler(TopologyRpcs.STATUS, this::handleStatus);
        rpcClient.registerHandler(TopologyRpcs.RECOVERY, incarnations::handleExchange);
        rpcClient.registerHandler(MigrationRpcs.BEGIN_SHARD, migrationTarget::handleBegin);
        rpcClient.registerHandler(MigrationRpcs.SHARD_CHUNK, migrationTarget::handleChunk);
        rpcClient.registerHandler(MigrationRpcs.FOLLOWING_CHUNK, migrationTarget::handleFollowingChunk);
        rpcClient.registerHandler(MigrationRpcs.HOLD_FILES, migrationTarget::handleHoldHistoryFiles);
        rpcClient.registerHandler(MigrationRpcs.MISSING_FILES, fileReceiver::listMissingFiles);
        rpcClient.registerHandler(MigrationRpcs.FILE_CHUNKS, fileReceiver::receiveChunks);
        rpcClient.registerHandler(
                MigrationRpcs.TAKE_OVER, request -> migrationTarget.handleTakeOver(request, restoreFence));
        rpcClient.registerHandler(MigrationRpcs.DISCARD_SUPERSEDED, migrationTarget::handleDiscardSuperseded);
        rpcClient.registerHandler(MigrationRpcs.MOVE_SHARD, migrations::move);
        rpcClient.registerHandler(MigrationRpcs.ABORT_MOVES, request -> migrations.abort(request, incarnations));
        rpcClient.registerHandler(TopologyRpcs.ADD_GROUP, topologyChanges::handleAddGroup);
        rpcClient.registerHandler(TopologyRpcs.JOIN, topologyChanges::handleJoin);
        rpcClient.registerHandler(TopologyRpcs.REMOVE_GROUP, topologyChanges::handleRemoveGroup);
        rpcClient.registerHandler(TopologyRpcs.SHARD_SIZES, _ -> ShardSizeReport.measure(node, committer));
    }

    /** Returns the client through which server features send RPCs and register their handlers. */
    public ShardGroupRpcClient rpcClient() {
        return rpcClient;
    }

    /**
     * Starts exchanging change notifications over the grid (a best-effort message bus), so that unchanged groups need
     * not be polled. Must be called before {@link #start}.
     */
    public void startChangeNotifications(ClusterGrid grid) {
        announcer.start(grid);
    }

    public MetricSource metrics() {
        return metrics;
    }

    /**
     * Creates the instance for a spare (a non-voting standby server). A spare only sends RPCs, so it never calls
     * {@link #start}.
     */
    public static ShardGroupRpcServer ofSpare(DataNode node, RaftGroupClient raftClient, OperationLog log) {
        ShardGroupRpcServer server = new ShardGroupRpcServer(
                new ShardLeaderClientFactory(node, raftClient, () -> storedTopology(node)), log);
        server.watchTopology(server::updateUnlistedGroup);
        return server;
    }

    /** Sets the requirements for a joining group. */
    public void setJoinCheck(ShardGroupJoinCheck joinCheck) {
        topologyChanges.setJoinCheck(joinCheck);
    }

    public void start() {
        watchTopology(this::applyStoredTopology);
    }

    private void watchTopology(Runnable listener) {
        node.records().onChange(name -> {
            if (name.equals(ClusterTopology.RECORD)) {
                listener.run();
            }
        });
        listener.run();
    }

    /**
     * Starts polling the other groups. Must be called after the Raft node has started, because that start fails the
     * node if its data directory was copied from another member.
     */
    public void startPolling() {
        if (node.failure() == null) {
            executor.execute(this::runMaintenance);
        }
    }

    /**
     * Called before this member serves as the leader. If the group's data was restored from a backup, its shards stay
     * fenced until their ownership was checked with the other groups.
     */
    public void onElected(boolean mayBeRestored) {
        restoreFence.onElected(mayBeRestored);
    }

    private synchronized void applyStoredTopology() {
        String text = storedTopology(node);
        ClusterTopology topology = ClusterTopology.of(text);
        node.groups().setGroups(topology.self(), topology.others(), text);
        updateUnlistedGroup();
        topologyChanged.release();
    }

    /** Publishes this group's number if the topology does not list it, as after its removal; otherwise 0. */
    private synchronized void updateUnlistedGroup() {
        String text = storedTopology(node);
        node.groups()
                .setUnlistedGroup(
                        ClusterTopology.omitsOwnGroup(text)
                                ? ClusterTopology.of(text).self()
                                : 0);
    }

    private static String storedTopology(DataNode node) {
        SystemRecordState record = node.records().get(ClusterTopology.RECORD);
        return record == null ? "" : new String(record.value().toArray(), StandardCharsets.UTF_8);
    }

    private void runMaintenance() {
        try {
            while (!executor.isShutdown()) {
                List<Integer> others = node.groups().otherGroups();
                pollers.values().removeIf(Future::isDone);
                for (int group : others) {
                    pollers.computeIfAbsent(
                            group,
                            same -> executor.submit(new ShardGroupPoller(
                                    clientFactory,
                                    topologyChanges,
                                    committer,
                                    restoreFence,
                                    incarnations,
                                    rpcClient.hints(),
                                    group)::run));
                }
                maintainShards();
                long waitMillis = others.isEmpty() ? Long.MAX_VALUE : ShardGroupPoller.INTERVAL.toMillis();
                var _ = topologyChanged.tryAcquire(waitMillis, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException | RejectedExecutionException e) {
            LOG.debug("stopped polling the other shard groups", e);
        }
    }

    /** Runs one round of maintenance. A failure must not end the loop, which alone resumes interrupted cutovers. */
    private void maintainShards() throws InterruptedException {
        try {
            if (node.role() == ReplicationRole.PRIMARY) {
                resumeAndCleanUpMigrations();
            }
            updateRecoveryRecords();
            fileReceiver.removeAbandoned();
        } catch (RuntimeException e) {
            LOG.debug("the shard maintenance has failed; will retry", e);
            node.scheduler().reportIfUnexpected("synap-shard-maintenance", e);
        }
    }

    /**
     * Updates the restore fence. Stores which groups have confirmed that this group is the original and not a restored
     * copy, and the highest incarnation.
     */
    private void updateRecoveryRecords() throws InterruptedException {
        try {
            restoreFence.update();
            new GroupCopyGuard(clientFactory).store(committer);
            if (node.role() == ReplicationRole.PRIMARY
                    && !node.groups().otherGroups().isEmpty()) {
                incarnations.store();
            }
        } catch (IOException e) {
            LOG.debug("cannot update the shard group records; will retry", e);
        }
    }

    private void resumeAndCleanUpMigrations() throws InterruptedException {
        try {
            migrations.resume();
            migrationTarget.removeTimedOutCopies();
        } catch (IOException e) {
            LOG.warn("an incomplete copy of a shard cannot be removed now: {}", e.getMessage());
        }
    }

    /**
     * Handles a status request, which may carry the sender's topology. Unknown groups are adopted from it only while
     * this group is fenced after a restore, and so serves no shards. Later, such a group could claim a shard for which
     * this group has already acknowledged writes.
     */
    private ShardGroupStatus handleStatus(Optional<ClusterTopology> senderTopology)
            throws IOException, InterruptedException {
        if (senderTopology.isPresent()) {
            ClusterTopology reported = senderTopology.get();
            restoreFence.ifFenced(() -> topologyChanges.updateTopology(current -> current.withLaterGroupsOf(reported)));
        }
        return currentStatus();
    }

    private ShardGroupStatus currentStatus() throws IOException {
        // The revision is like an ETag of this status. Read it first, so that the status is at least as recent.
        long revision = announcer.revision();
        NavigableMap<Integer, Long> migrationCounts = new TreeMap<>();
        long leavingShardMask = migrations.migratingShards();
        long keys = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            ShardPlacement placement = shard.placement();
            boolean isLeaving = placement.state() == State.LEAVING;
            if (placement.isOwned()) {
                // A LEAVING placement already counts the pending migration. Report the count before it, so that the
                // target wins once it serves the shard.
                migrationCounts.put(index, placement.epoch() - (isLeaving ? 1 : 0));
                leavingShardMask |= isLeaving ? 1L << index : 0;
                keys += shard.keyCount();
            }
        }
        Server leader = Objects.requireNonNull(node.leaderTracker()).leader();
        if (leader == null) {
            throw new IOException("the group has no leader");
        }
        ClusterTopology topology = clientFactory.topology();
        List<ClusterMember> members = clientFactory.members(topology.self());
        return new ShardGroupStatus(
                leader,
                members,
                node.time().clusterTime(),
                migrationCounts,
                leavingShardMask,
                keys,
                node.engine().usedBytes(),
                topology,
                node.featureLevel().get(),
                revision,
                leader.advertisedIfDifferent());
    }

    /** Handles a request of a {@link ShardLeaderClient}. It does not block. */
    public CompletableFuture<byte[]> decodeAndDispatch(ByteBuffer request) {
        if (!rpcPermits.tryAcquire()) {
            return CompletableFuture.failedFuture(
                    new IOException("too many concurrent shard group RPCs (limit " + REQUESTS_MAX + ")"));
        }
        byte[] bytes = ShardGroupRpcCodec.toArray(request);
        try {
            return CompletableFuture.supplyAsync(() -> handle(bytes), executor)
                    .whenComplete((response, failed) -> rpcPermits.release());
        } catch (RejectedExecutionException e) {
            rpcPermits.release();
            return CompletableFuture.failedFuture(e);
        }
    }

    private byte[] handle(byte[] request) {
        try {
            ShardGroupRpcCodec.Header header = ShardGroupRpcCodec.decodeHeader(request);
            Endpoint<?, ?> endpoint = endpoints.get(header.rpcName());
            if (endpoint == null) {
                throw new RpcRefusedException(
                        "the version of this group does not support the RPC '" + header.rpcName() + "'");
            }
            admit(endpoint.rpc().admission(), header.clusterId(), header.senderGroup(), header.targetGroup());
            byte[] response = endpoint.respond(request);
            if (header.senderGroup() != node.groups().ownGroup()) {
                metrics.recordRpc(header.rpcName(), (long) request.length + response.length);
            }
            return response;
        } catch (IOException | SynapException e) {
            return ShardGroupRpcCodec.encodeFailure(e);
        } catch (InterruptedException e) {
            return ShardGroupRpcCodec.encodeFailure(new IOException("the server is stopping"));
        } catch (RuntimeException e) {
            LOG.error("an RPC of another shard group has failed", e);
            return ShardGroupRpcCodec.encodeFailure(e);
        }
    }

    private void admit(Admission admission, String clusterId, int senderGroup, int targetGroup) throws IOException {
        if (node.role() != ReplicationRole.PRIMARY && admission != Admission.ALSO_ON_FOLLOWERS) {
            throw new IOException("this server does not lead its group");
        }
        if (admission == Admission.ALSO_OTHER_CLUSTERS) {
            return;
        }
        ClusterTopology topology = clientFactory.topology();
        // A member of group 1 may send a request before it has learned the cluster ID.
        if (!clusterId.equals(topology.clusterId())
                && !(clusterId.isEmpty() && topology.self() == ShardGroupTopology.FIRST)) {
            throw new RpcRefusedException("the servers of group " + targetGroup + " belong to another cluster");
        }
        if (targetGroup != topology.self()) {
            throw new RpcRefusedException(
                    "group " + topology.self() + " runs at the addresses of group " + targetGroup);
        }
        // A removed group may still be running.
        if (senderGroup != topology.self()
                && !topology.others().contains(senderGroup)
                && admission != Admission.ALSO_UNLISTED_GROUPS) {
            throw new IOException("group " + senderGroup + " does not belong to the cluster");
        }
    }

    /** Stops all threads, and waits until none of them uses the node. */
    @Override
    public void close() {
        executor.shutdownNow();
        rpcClient.close();
        try {
            if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.error("the work for other groups has not ended after {} s", CLOSE_TIMEOUT_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        fileReceiver.close();
    }
}
