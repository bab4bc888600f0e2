package io.synap.server.cluster.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.log.WalRetentionHolds;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.FullSyncProgress;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberDiskLatencies;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.replication.raft.RoleListener;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.scheduler.Backoff;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.replication.scheduler.SerialExecutor;
import io.synap.replication.scheduler.Task;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.cluster.membership.LeadershipTransfer.Reason;
import io.synap.server.cluster.membership.LeadershipTransfer.Request;
import io.synap.server.cluster.replica.ReplicationPersistence;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.cluster.sharding.ShardGroupRpcServer;
import io.synap.server.config.ClusterConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs this server as a Raft member: it owns the {@link RaftNode}, and applies Raft's role changes to the
 * {@link DataNode}.
 *
 * <p>The class is thread-safe. Raft's callbacks queue their work on a single role change thread, so transitions run in
 * order:
 *
 * <ul>
 *   <li>A follower has the role {@code REPLICA}, and replays committed entries.
 *   <li>An elected member waits for the former leader's read lease to expire, resolves the cluster time and the feature
 *       level, and then becomes {@code PRIMARY}. A member whose data has diverged steps down instead.
 *   <li>A {@link LeadershipTransfer} stops writes and commits all executed operations, so the leader can become a
 *       follower without a reload.
 *   <li>Any other step-down restarts the server within the process. A leader executes before it commits, so its memory
 *       may hold uncommitted writes, and its data must be reloaded.
 *   <li>A follower that is too far behind, or has diverged, restarts into a {@link MemberFullSync}.
 * </ul>
 *
 * <p>A second thread checks twice a second whether the leader has gone silent. On the leader, it starts a transfer if
 * the disk is slow or full, if the data exceeds this member's memory limit, or if only a voter of the earlier release
 * can execute job commands. {@link #close} also attempts a transfer. A Raft failure stops the node.
 */
public final class ClusterMemberRuntime implements AutoCloseable {
    /**
     * The dependencies on the rest of the server.
     *
     * @param capabilities supplies this server's version and limits
     * @param connections counts the open connections on the client ports
     * @param replication serves full syncs to other members
     * @param restart restarts the server within the process, which reloads its data
     */
    public record Dependencies(
            ClusterConfig config,
            RaftGroupClient raftClient,
            DataNode node,
            ReplicationPersistence persistence,
            ReplicatedLog log,
            Supplier<MemberCapabilities> capabilities,
            Supplier<ClientPorts> clientPorts,
            LongSupplier connections,
            ReplicationService replication,
            Runnable restart) {}

    private static final Logger LOG = LoggerFactory.getLogger(ClusterMemberRuntime.class);
    private static final Backoff LEADER_ADDRESS_BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));
    private static final Duration LEADER_CHECK_INTERVAL = Duration.ofMillis(500);

    private static final long SHUTDOWN_TRANSFER_TIMEOUT_MILLIS = 5_000;
    private static final Duration SUCCESSOR_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration MEMORY_TRANSFER_PAUSE = Duration.ofSeconds(3);

    private final Dependencies dependencies;
    private final DataNode node;
    private final ClusterScheduler scheduler;
    private final ReplicatedLog log;
    private final DiskHistoryFileStore historyFiles;
    private final LeaderTracker leaderTracker;
    /** Applies role changes in order, and drops them once the server is stopping. */
    private final SerialExecutor roleChangeExecutor;

    private final DivergenceDetector divergenceDetector;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final MemberStatusPoller statusPoller;
    private final LeadershipTransfer transfer;
    private final ShardGroupRpcServer shardGroupRpcServer;
    private final LongAdder leaderChanges = new LongAdder();

    // Decides when a slow or full disk justifies another leadership transfer attempt. Confined to the thread that
    // checks the leader.
    private final DiskHandoverPolicy diskPolicy;

    /** The last attempt to transfer leadership because of the disk. Confined to the same thread. */
    private CompletableFuture<Void> diskTransfer = CompletableFuture.completedFuture(null);

    /** The outcome of the last disk check; null if the disk was fine. Confined to the same thread. */
    private @Nullable Reason lastDiskReason;

    /** The last attempt to transfer leadership for lack of memory. Confined to the same thread. */
    private CompletableFuture<Void> memoryTransfer = CompletableFuture.completedFuture(null);

    /** The end of the pause after such an attempt has failed. */
    private volatile Deadline memoryTransferPause;

    private final UpgradeHandoverPolicy upgradePolicy;

    /** The last attempt to transfer leadership to the earlier release. Confined to the thread that checks the leader. */
    private CompletableFuture<Void> upgradeTransfer = CompletableFuture.completedFuture(null);

    private volatile @Nullable RaftNode raftNode;
    private volatile @Nullable Task leaderCheck;
    private volatile boolean closed;
    /** The followers that this leader has logged as unreachable. */
    private final Set<String> unreachableMembers = ConcurrentHashMap.newKeySet();
    /**
     * Released at the end of {@link #start}. Needed because Ratis can elect this member before {@link #raftNode} is
     * set.
     */
    private final CountDownLatch started = new CountDownLatch(1);

    public ClusterMemberRuntime(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.node = dependencies.node();
        this.scheduler = node.scheduler();
        this.roleChangeExecutor = scheduler.serialExecutor("synap-membership");
        this.diskPolicy = new DiskHandoverPolicy(scheduler::nanoTime);
        this.memoryTransferPause = scheduler.deadline(Duration.ZERO);
        this.log = dependencies.log();
        this.historyFiles = storage().historyFiles();
        this.leaderTracker = Objects.requireNonNull(node.leaderTracker());
        this.upgradePolicy = new UpgradeHandoverPolicy(leaderTracker.self(), scheduler::nanoTime);
        this.divergenceDetector = new DivergenceDetector(
                dependencies.raftClient(),
                node,
                log,
                leaderTracker,
                member -> roleChangeExecutor.execute(() -> restartIntoFullSync(member, /* diverged= */ true)));
        this.capabilitiesCache = new MemberCapabilitiesCache(
                dependencies.raftClient(), leaderTracker.self(), dependencies.capabilities());
        this.statusPoller = new MemberStatusPoller(dependencies.raftClient(), node, capabilitiesCache);
        this.transfer = new LeadershipTransfer(node, log, capabilitiesCache);
        this.shardGroupRpcServer = new ShardGroupRpcServer(
                node, dependencies.raftClient(), storage().log());
    }

    /** Starts the Raft node and the background threads, and joins the cluster. */
    public void start() throws IOException {
        String self = leaderTracker.self();
        // Look this member up before Raft's member list replaces the configured one.
        ClusterMember ownMember = dependencies.raftClient().member(self);
        leaderTracker.add(new LeaderTracker.Server(
                        self, ownMember.host(), dependencies.clientPorts().get(), leaderTracker.token())
                .withAdvertised(dependencies.config().advertisedAddress()));
        shardGroupRpcServer.start();
        log.onStepDown(reason -> roleChangeExecutor.execute(() -> stepDownAndRestart(reason)));
        raftNode = RaftNode.start(
                dependencies.raftClient(),
                dependencies.config().node(),
                dependencies.config().host(),
                dependencies.config().keepData(),
                MemberFullSync.newPromotionPolicy(dependencies.config(), storage()),
                storage(),
                log,
                new BackpressuredReplayer(),
                new RoleHandler(),
                this::memberStatus);
        // Staleness is the age of the last applied entry. Once the leader's address is known, this member's clock
        // follows the leader's, and even an idle leader appends a digest every second.
        leaderTracker.setStalenessSource(() -> leaderTracker.leader() == null || divergenceDetector.hasDiverged()
                ? Long.MAX_VALUE
                : node.time().now() - log.lastAppliedTime());
        shardGroupRpcServer.startPolling();
        divergenceDetector.start();
        scheduler.start(
                "synap-certificate-check", () -> dependencies.raftClient().warnIfOwnCertificateRefused(ownMember));
        statusPoller.start();
        leaderCheck = scheduler.repeat("synap-leader-check", LEADER_CHECK_INTERVAL, this::checkLeader);
        started.countDown();
    }

    /**
     * Applies committed records, after waiting until few enough history files (files of older stream events) are
     * queued for writing or deletion. Queued files do not count against the memory limit, so a slow disk must slow the
     * follower down.
     */
    private final class BackpressuredReplayer implements ReplicatedLog.Replayer {
        @Override
        public void beforeEntry() throws IOException {
            historyFiles.awaitDeletions(() -> closed);
        }

        @Override
        public void replay(WalRecordBuilder record) throws IOException {
            historyFiles.awaitReplayCapacity(() -> closed);
            node.replay(record);
        }
    }

    /**
     * Periodically checks the leader's health. Ratis reports each elected leader, but not that the current leader has
     * gone silent.
     */
    private void checkLeader() {
        ClusterStatus status = leaderTracker.leader() == null ? null : status();
        leaderTracker.setLeaderUnreachable(status != null && status.leader().isEmpty());
        if (status != null) {
            status.members().forEach(this::logIfReachableAgain);
            transferIfDiskIsSlowOrFull(status);
            transferOrResumeEviction();
            transferIfJobsNeedEarlierRelease(status);
        }
    }

    private void transferIfDiskIsSlowOrFull(ClusterStatus status) {
        if (node.role() != ReplicationRole.PRIMARY
                || status.successors().isEmpty()
                || !diskTransfer.isDone()
                || !diskPolicy.isAttemptAllowed()) {
            return;
        }
        // The disk counts as slow if followers with much faster disks could form a quorum.
        boolean isSlow = !diskLatencies().fasterQuorum().isEmpty();
        // The reserve is the free space that history files must leave. It matters only if streams need to write such
        // files.
        boolean isBelowReserve = !historyFiles.hasDiskSpace() && node.history().dependsOnDiskSpace();
        // A client whose writes fit on no member must not keep a slow leader in place.
        long refusedBytes = isSlow ? 0 : log.takeRefusedBytes();
        boolean isFull = log.isDiskFull();
        Reason reason = diskPolicy.nextAttempt(isSlow, isFull || refusedBytes > 0, isBelowReserve);
        // All members can lack space for a long time, so that the transfer keeps failing. Do not warn each time.
        boolean isExpectedToFail =
                reason == Reason.DISK_RESERVE || (reason == Reason.DISK_FULL && lastDiskReason == reason);
        lastDiskReason = reason;
        if (reason != null) {
            Request request = transfer.newDiskRequest(reason, isFull ? 0 : refusedBytes);
            diskTransfer = transferAsync(request).exceptionally(error -> {
                LOG.atLevel(isExpectedToFail ? Level.DEBUG : Level.WARN)
                        .log(
                                "{} still leads in term {}, although {}: {}",
                                name(),
                                status.term(),
                                reason.description(),
                                error.getMessage());
                return null;
            });
        }
    }

    /**
     * Handles a leader that was elected with more data than its memory limit, and has suspended eviction. It transfers
     * the leadership to a larger member, or resumes eviction if that is no longer needed.
     */
    private void transferOrResumeEviction() {
        if (node.role() != ReplicationRole.PRIMARY || !node.budget().isEvictionSuspended()) {
            return;
        }
        if (!dataNeedsLargerMember()) {
            LOG.info("memory.policy applies again");
            node.budget().suspendEviction(false);
        } else if (memoryTransfer.isDone() && memoryTransferPause.isExpired()) {
            memoryTransfer = transferAsync(transfer.newRequest(Reason.OUT_OF_MEMORY))
                    .exceptionally(error -> {
                        LOG.debug("this server still leads", error);
                        memoryTransferPause = scheduler.deadline(MEMORY_TRANSFER_PAUSE);
                        return null;
                    });
        }
    }

    private void transferIfJobsNeedEarlierRelease(ClusterStatus status) {
        if (node.role() != ReplicationRole.PRIMARY || !upgradeTransfer.isDone() || !refusesCommandsOfStoredJobs()) {
            return;
        }
        List<String> candidates = upgradePolicy.candidates(status);
        Map<String, MemberStatus> responses = capabilitiesCache.fetch(candidates);
        for (String voter : candidates) {
            MemberStatus response = responses.get(voter);
            // A voter with a bad disk would hand the leadership back.
            if (response != null
                    && response.capabilities().levelMax() < FeatureLevel.MESSAGE_KEYS
                    && !response.isBelowDiskReserve()
                    && !diskLatencies().isSlow(voter)) {
                upgradeTransfer = transferAsync(transfer.newRequest(Reason.UPGRADE, voter, 0))
                        .thenRun(() -> upgradePolicy.onTransferred(voter))
                        .exceptionally(error -> {
                            LOG.warn(
                                    "job commands pause, because {} has not taken over: {}", voter, error.getMessage());
                            upgradePolicy.onFailed(voter);
                            return null;
                        });
                return;
            }
        }
    }

    /** Whether this group has a job queue, and the feature level is too low for the job commands of this release. */
    private boolean refusesCommandsOfStoredJobs() {
        if (node.featureLevel().inUse() >= Math.min(FeatureLevel.MESSAGE_KEYS, FeatureLevel.MAX)) {
            return false;
        }
        byte[] prefix = JobStorageNames.PREFIX.getBytes(UTF_8);
        Shard shard = node.engine().shard(HashSlots.shardOf(prefix));
        shard.lockForInspection();
        try {
            Iterator<Queue> queues = shard.queues().queuesAfter(prefix).iterator();
            return shard.isServed()
                    && queues.hasNext()
                    && new String(queues.next().name(), UTF_8).startsWith(JobStorageNames.PREFIX);
        } finally {
            shard.unlock();
        }
    }

    private void logIfReachableAgain(ClusterStatus.MemberProgress member) {
        if (member.reachable() && unreachableMembers.remove(member.member().name())) {
            LOG.info("the member {} is reachable again", member.member().name());
        }
    }

    /** Returns this member's local view of the cluster, or null before the bootstrap. */
    public @Nullable ClusterStatus status() {
        RaftNode currentRaftNode = raftNode;
        try {
            return currentRaftNode == null ? null : currentRaftNode.localClusterStatus();
        } catch (IOException e) {
            LOG.debug("this server does not belong to the cluster yet", e);
            return null;
        }
    }

    /** See {@link RaftNode#eraseLog}. */
    public void eraseRaftLog(Duration timeout) throws IOException, InterruptedException {
        // Ratis applies entries before the start has returned.
        if (!started.await(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            throw new IOException("it has not joined its group");
        }
        Objects.requireNonNull(raftNode).eraseLog(storage(), timeout);
    }

    /** The RPC server for the other shard groups. */
    public ShardGroupRpcServer shardGroupRpcServer() {
        return shardGroupRpcServer;
    }

    /** The name of this member. */
    public String name() {
        return dependencies.config().node();
    }

    /** The leader changes that this member has seen. */
    public long leaderChanges() {
        return leaderChanges.sum();
    }

    /** Returns the members' flush latencies. Requires that {@link #status} is not null. */
    MemberDiskLatencies diskLatencies() {
        return Objects.requireNonNull(raftNode).diskLatencies();
    }

    long transferCount(Reason reason) {
        return transfer.completedCount(reason);
    }

    long earlyElections() {
        RaftNode currentRaftNode = raftNode;
        return currentRaftNode == null ? 0 : currentRaftNode.earlyElectionCount();
    }

    /** Returns the number of divergence reports that this leader has received from each member. */
    public Map<String, Long> divergenceReports() {
        return divergenceDetector.reports();
    }

    private ReplicationStorage storage() {
        return Objects.requireNonNull(dependencies.persistence().storage());
    }

    private MemberStatus memberStatus(@Nullable AppliedIndex appliedIndex) {
        boolean isDiskFull = log.isDiskFull();
        return new MemberStatus(
                dependencies.clientPorts().get(),
                dependencies.config().advertisedAddress(),
                leaderTracker.token(),
                dependencies.replication().port(),
                dependencies.replication().requiresToken(),
                node.time().clusterTime(),
                appliedIndex,
                log.sequences(),
                dependencies.capabilities().get(),
                OptionalLong.of(dependencies.connections().getAsLong()),
                !historyFiles.hasDiskSpace() || isDiskFull,
                isDiskFull ? OptionalLong.of(0) : freeDiskBytes());
    }

    private OptionalLong freeDiskBytes() {
        try {
            return OptionalLong.of(storage().files().freeBytes(storage().directory()));
        } catch (IOException e) {
            LOG.debug("the free disk space is not known", e);
            return OptionalLong.empty();
        }
    }

    @Override
    public void close() throws IOException {
        try {
            boolean wasLeader = node.role() == ReplicationRole.PRIMARY;
            transferAsync(transfer.newRequest(Reason.SHUTDOWN))
                    .get(SHUTDOWN_TRANSFER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            // Wait until the successor is known: disconnected clients immediately ask the other members for the leader,
            // and retry only a few times.
            if (wasLeader) {
                var _ = scheduler.pollUntil(
                        scheduler.deadline(SUCCESSOR_TIMEOUT),
                        Duration.ofMillis(LeaderTracker.LEADER_POLL_MILLIS),
                        () -> leaderTracker.otherLeader() != null);
            }
        } catch (ExecutionException | TimeoutException error) {
            LOG.info(
                    "this member stops without a leadership transfer: {}",
                    error.getCause() == null
                            ? "it has timed out"
                            : error.getCause().getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        closed = true;
        roleChangeExecutor.task().close();
        Task.closeIfStarted(leaderCheck);
        divergenceDetector.close();
        statusPoller.close();
        shardGroupRpcServer.close();
        RaftNode currentRaftNode = raftNode;
        if (currentRaftNode != null) {
            currentRaftNode.close();
        }
        roleChangeExecutor.task().interrupt();
        log.close();
    }

    /**
     * Runs a leadership transfer on the role change thread. It succeeds without effect if this member is not the
     * leader.
     */
    private CompletableFuture<Void> transferAsync(Request request) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        roleChangeExecutor.execute(() -> {
            try {
                RaftNode currentRaftNode = raftNode;
                if (currentRaftNode != null && node.role() == ReplicationRole.PRIMARY) {
                    transfer.run(currentRaftNode, request);
                }
                result.complete(null);
            } catch (IOException | RuntimeException error) {
                result.completeExceptionally(error);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** Makes the elected member accept writes, once the former leader's read lease has expired. */
    private void becomeLeader(long term) throws InterruptedException {
        started.await();
        RaftNode currentRaftNode = Objects.requireNonNull(raftNode);
        // A member that has just stepped down can be re-elected before it restarts. Its role is then not REPLICA, and
        // it must not accept writes.
        if (divergenceDetector.hasDiverged()) {
            stepDownAndRestart(new IllegalStateException("its data differs from that of the former leader"));
        } else if (node.role() == ReplicationRole.REPLICA) {
            if (!scheduler.trySleep(Duration.ofNanos(currentRaftNode.formerLeaseRemainingNanos(term)))) {
                return;
            }
            if (node.failure() != null) {
                // A failed node can be elected until its shutdown has closed the Raft node.
                return;
            }
            LOG.info(
                    "this server leads the cluster, in term {} (member {}, group {})",
                    term,
                    name(),
                    node.groups().ownGroup());
            log.becomeLeader(term, currentRaftNode);
            leaderTracker.sessionClient().setLeadingTerm(term);
            // Force a commit, because other nodes can join only after an entry has been committed.
            var _ = log.readBarrier();
            node.setPrimaryAddress(null);
            node.budget().suspendEviction(dataNeedsLargerMember());
            if (node.budget().isEvictionSuspended()) {
                LOG.warn("the data exceeds the memory.max of this server, so it refuses writes that need memory until a"
                        + " larger member takes over; raise memory.max, or delete data");
            }
            try {
                statusPoller.becomeClusterTimeSource();
                // With cluster.keep_data the data may come from a backup, so shard ownership must be checked with the
                // other groups.
                shardGroupRpcServer.onElected(dependencies.config().keepData());
                int level = statusPoller.resolveFeatureLevelAtElection();
                node.featureLevel().confirm(level);
                node.becomePrimary(level);
            } catch (IOException error) {
                log.stepDown(error);
            }
        }
    }

    /**
     * Whether the data exceeds this member's memory limit, so that it would evict data that a member with more memory
     * can hold.
     */
    private boolean dataNeedsLargerMember() {
        return node.budget().exceedsMax()
                && capabilitiesCache.isFromLargerMember(node.budget().usedBytes());
    }

    private void stepDownAndRestart(Throwable reason) {
        LOG.warn(
                "this server steps down as the leader, and loads its data again: {} (member {}, group {}, term {})",
                reason.getMessage(),
                name(),
                node.groups().ownGroup(),
                log.lastExecutionTerm());
        if (node.role() == ReplicationRole.PRIMARY) {
            node.changeRole(ReplicationRole.LOADING);
        }
        leaderTracker.links().markReloading();
        // Restart even if another member has taken over meanwhile: the log has failed and applies no more entries.
        dependencies.restart().run();
    }

    /**
     * Fetches the leader's client ports and publishes its address. Retries with backoff, because a leader that was just
     * elected may not respond yet.
     */
    private void publishLeaderAddress(String name) throws InterruptedException {
        for (int attempt = 1; !closed && leaderTracker.isLeader(name); attempt++) {
            try {
                MemberStatus response = statusPoller.fetchLeaderStatusAndSyncClock(name);
                LeaderTracker.Server leader =
                        LeaderTracker.Server.of(dependencies.raftClient().member(name), response);
                leaderTracker.add(leader);
                node.setPrimaryAddress(
                        leader.ports().resp() > 0
                                ? leader.advertised().resp()
                                : "http://" + leader.advertised().http());
                return;
            } catch (IOException | IllegalArgumentException e) {
                // The member list can lack the leader while this member replays older configuration entries.
                LOG.debug("cannot fetch the client ports of {}", name, e);
                scheduler.sleep(LEADER_ADDRESS_BACKOFF.delay(attempt));
            }
        }
    }

    /**
     * Restarts this server as a replica of another member; see {@link MemberFullSync}.
     *
     * @param diverged whether the local data has diverged and must be quarantined
     */
    private void restartIntoFullSync(String member, boolean diverged) {
        try {
            int port = dependencies.raftClient().fetchMemberStatus(member).replicationPort();
            if (port == 0) {
                throw new IOException("it accepts no replicas; replication.enabled and replication.port say why");
            }
            String host = dependencies.raftClient().member(member).host();
            ReplicaOfState replicaState = new ReplicaOfState(
                    host + ":" + port, "", /* replacesUnrelatedData= */ true, ShardSequenceVector.ZERO);
            if (diverged) {
                LOG.info(
                        "this server quarantines its data in a folder damaged-…, and starts a full sync from {}"
                                + " (member {}, group {})",
                        member,
                        name(),
                        node.groups().ownGroup());
                FullSyncReceiver.quarantine(storage().files(), storage().directory(), replicaState, node.wallClock());
            } else {
                LOG.info(
                        "this server is too far behind, and starts a full sync from {} (member {}, group {})",
                        member,
                        name(),
                        node.groups().ownGroup());
                dependencies.persistence().storeReplicaOfState(replicaState);
            }
            dependencies.restart().run();
        } catch (IOException | RuntimeException error) {
            LOG.warn("the full sync from {} cannot start: {}", member, error.getMessage());
        }
    }

    private final class RoleHandler implements RoleListener {
        @Override
        public void onLeaderReady(long term) {
            leaderChanges.increment();
            leaderTracker.setLeader(leaderTracker.self());
            upgradePolicy.onLeader(leaderTracker.self());
            roleChangeExecutor.execute(() -> {
                try {
                    becomeLeader(term);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
        }

        @Override
        public void onLeaderChanged(@Nullable String name, long term) {
            LOG.info(
                    "the leader of the cluster is {} (member {}, group {}, term {})",
                    name == null ? "not known" : name,
                    name(),
                    node.groups().ownGroup(),
                    term);
            leaderTracker.setLeader(name);
            node.setPrimaryAddress(null);
            if (name != null) {
                leaderChanges.increment();
                upgradePolicy.onLeader(name);
                scheduler.start("synap-leader-address", () -> publishLeaderAddress(name));
            }
        }

        @Override
        public void onStepDown() {
            log.stepDown(new IllegalStateException("another member may lead"));
        }

        @Override
        public CompletableFuture<Void> transferLeadership(long clientId, String successor) {
            return transferAsync(transfer.newRequest(Reason.DRAIN, successor, clientId));
        }

        @Override
        public void onFollowerUnreachable(String member) {
            if (unreachableMembers.add(member)) {
                LOG.warn("the member {} has not answered for 10 seconds", member);
            }
        }

        @Override
        public void onFullSyncNeeded(String member) {
            roleChangeExecutor.execute(() -> restartIntoFullSync(member, /* diverged= */ false));
        }

        @Override
        public void onFullSyncProgress(FullSyncProgress progress) {
            log.localLog().retentionHolds().extendAtLeast(progress.replicaName(), WalRetentionHolds.RENEWED_EXTENSION);
        }

        @Override
        public boolean onDivergence(String member, long term, long number) {
            return divergenceDetector.handleReport(member, term, number);
        }

        @Override
        public CompletableFuture<byte[]> handleRpc(ByteBuffer request) {
            return shardGroupRpcServer.decodeAndDispatch(request);
        }

        @Override
        public void onFailure(Throwable reason) {
            var _ = node.failStop(reason);
        }
    }
}
