package io.synap.server.cluster.membership;

import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberDiskLatencies;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.replication.raft.RoleListener;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.tiering.FileRunStore;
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
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs the Raft node, and applies its role changes to the data node. Thread-safe. */
public final class ClusterMemberRuntime implements AutoCloseable {
    /**
     * The dependencies on the rest of the server.
     *
     * @param capabilities its version and limits
     * @param connections counts the open connections of its client ports
     * @param replication serves full syncs to other members
     * @param restart lets the server load its state again
     */
    public record Dependencies(
            ClusterConfig config,
            RaftGroupClient group,
            DataNode node,
            ReplicationPersistence stored,
            ReplicatedLog log,
            Supplier<MemberCapabilities> capabilities,
            Supplier<ClientPorts> clientPorts,
            LongSupplier connections,
            ReplicationService replication,
            Runnable restart) {}

    private static final Logger LOG = LoggerFactory.getLogger(ClusterMemberRuntime.class);
    private static final long RETRY_MILLIS = 100;
    private static final int BACKOFF_FACTOR_MAX = 20;
    private static final long LEADER_CHECK_MILLIS = 500;

    private static final long STOP_MILLIS_MAX = 5_000;
    private static final long SUCCESSOR_MILLIS_MAX = 2_000;
    private static final long MEMORY_TRANSFER_PAUSE_SECONDS = 3;

    private final Dependencies dependencies;
    private final DataNode node;
    private final ReplicatedLog log;
    private final FileRunStore runs;
    private final LeaderTracker leadership;
    /** One thread, so that the changes of the role keep their order. */
    private final ExecutorService changes = Executors.newSingleThreadExecutor(
            Thread.ofVirtual().name("synap-membership").factory());

    private final DivergenceDetector divergenceDetector;
    private final MemberCapabilitiesCache capabilitiesCache;
    private final MemberStatusPoller poller;
    private final LeadershipTransfer transfer;
    private final ShardGroupRpcServer groups;
    private final LongAdder leaderChanges = new LongAdder();

    // Confined to the thread that checks the leader.
    private final DiskHandoverPolicy diskPolicy = new DiskHandoverPolicy(System::nanoTime);
    private CompletableFuture<Void> diskTransfer = CompletableFuture.completedFuture(null);

    /**
     * The last attempt to transfer leadership for lack of memory, with the pause after it. Confined to the same thread.
     */
    private CompletableFuture<Void> memoryTransfer = CompletableFuture.completedFuture(null);

    private volatile @Nullable RaftNode raftNode;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** The members that did not answer this leader for some time. */
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();
    /** Ratis can elect this member before {@link #start} has set {@link #raftNode}. */
    private final CountDownLatch started = new CountDownLatch(1);

    public ClusterMemberRuntime(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.node = dependencies.node();
        this.log = dependencies.log();
        this.runs = source().runs();
        this.leadership = Objects.requireNonNull(node.leadership());
        this.divergenceDetector = new DivergenceDetector(
                dependencies.group(), node, log, leadership, member -> change(() -> startFullSync(member, true)));
        this.capabilitiesCache =
                new MemberCapabilitiesCache(dependencies.group(), leadership.self(), dependencies.capabilities());
        this.poller = new MemberStatusPoller(dependencies.group(), node, capabilitiesCache);
        this.transfer = new LeadershipTransfer(node, log, capabilitiesCache);
        this.groups = new ShardGroupRpcServer(node, dependencies.group(), source().log());
    }

    /** Joins the others. */
    public void start() throws IOException {
        String self = leadership.self();
        // Before the cluster's own list of members replaces that of the configuration.
        ClusterMember own = dependencies.group().member(self);
        leadership.add(new LeaderTracker.Server(
                self, own.host(), dependencies.clientPorts().get(), leadership.token()));
        if (!AppliedIndex.isMember(source().directory())) {
            poller.bootstrap();
        }
        groups.start();
        log.onStepDown(reason -> change(() -> stepDown(reason)));
        raftNode = RaftNode.start(
                dependencies.group(),
                dependencies.config().node(),
                dependencies.config().host(),
                dependencies.config().keepData(),
                MemberFullSync.promotion(dependencies.config(), source()),
                source(),
                log,
                this::replay,
                new RoleHandler(),
                this::memberStatus);
        raftNode.enableEarlyElections(() -> node.featureLevel().allows(FeatureLevel.FORCED_ELECTIONS));
        // The time of this member is the leader's once that has said where it is. It sends a check every second.
        leadership.setStalenessSource(() -> leadership.leader() == null || divergenceDetector.hasDiverged()
                ? Long.MAX_VALUE
                : node.time().now() - log.time());
        groups.startPolling();
        divergenceDetector.start();
        Thread.ofVirtual()
                .name("synap-certificate-check")
                .start(() -> dependencies.group().checkCertificate(own));
        poller.start();
        Thread.ofVirtual().name("synap-leader-check").start(this::checkLeader);
        started.countDown();
    }

    /** Sealed events leave the data's memory at once, so a slow disk must slow the follower down. */
    private void replay(WalRecordBuilder record) throws IOException {
        runs.awaitReplayCapacity(() -> closing.getCount() == 0);
        node.replay(record);
    }

    /** Ratis names each new leader, but does not report that the last one has become silent. */
    private void checkLeader() {
        try {
            while (!closing.await(LEADER_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                ClusterStatus status = leadership.leader() == null ? null : status();
                leadership.missesLeader(status != null && status.leader().isEmpty());
                if (status != null) {
                    status.members().forEach(this::noteReachable);
                    transferIfDiskIsBad(status);
                    transferIfOutOfMemory();
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void transferIfDiskIsBad(ClusterStatus status) {
        if (node.role() != ReplicationRole.PRIMARY || status.successors().isEmpty() || !diskTransfer.isDone()) {
            return;
        }
        boolean isSlow = !diskLatencies().fasterQuorum().isEmpty();
        boolean isBelowReserve = !runs.hasDiskSpace() && node.history().needsDiskSpace();
        Reason reason = diskPolicy.nextAttempt(isSlow, log.capacity() != LogCapacity.ENOUGH, isBelowReserve);
        if (reason != null) {
            diskTransfer = transferAsync(new Request(reason)).exceptionally(failed -> {
                // All members of a cluster can stay below their reserve for a long time.
                LOG.atLevel(reason == Reason.DISK_RESERVE ? Level.DEBUG : Level.WARN)
                        .log(
                                "{} still leads in term {}, although {}: {}",
                                name(),
                                status.term(),
                                reason.description(),
                                failed.getMessage());
                return null;
            });
        }
    }

    private void transferIfOutOfMemory() {
        if (node.role() != ReplicationRole.PRIMARY || !node.budget().isEvictionSuspended()) {
            return;
        }
        if (!isTooSmall()) {
            LOG.info("memory.policy applies again");
            node.budget().suspendEviction(false);
        } else if (memoryTransfer.isDone()) {
            memoryTransfer = transferAsync(new Request(Reason.OUT_OF_MEMORY))
                    .exceptionallyAsync(
                            failed -> {
                                LOG.debug("this server still leads", failed);
                                return null;
                            },
                            CompletableFuture.delayedExecutor(MEMORY_TRANSFER_PAUSE_SECONDS, TimeUnit.SECONDS));
        }
    }

    private void noteReachable(ClusterStatus.MemberProgress member) {
        if (member.reachable() && unreachable.remove(member.member().name())) {
            LOG.info("the member {} answers again", member.member().name());
        }
    }

    /** This member's local view of the cluster; null before the bootstrap. */
    public @Nullable ClusterStatus status() {
        RaftNode open = raftNode;
        try {
            return open == null ? null : open.status();
        } catch (IOException notFounded) {
            LOG.debug("this server does not belong to the cluster yet", notFounded);
            return null;
        }
    }

    /** The RPC server for the other shard groups. */
    public ShardGroupRpcServer groups() {
        return groups;
    }

    /** The name of this member. */
    public String name() {
        return dependencies.config().node();
    }

    /** The leader changes that this member has seen. */
    public long leaderChanges() {
        return leaderChanges.sum();
    }

    /** Only for a member that has a {@link #status}. */
    MemberDiskLatencies diskLatencies() {
        return Objects.requireNonNull(raftNode).diskLatencies();
    }

    long transfers(Reason reason) {
        return transfer.count(reason);
    }

    long earlyElections() {
        RaftNode open = raftNode;
        return open == null ? 0 : open.earlyElections();
    }

    /** The divergence reports to this leader, counted by member. */
    public Map<String, Long> divergenceReports() {
        return divergenceDetector.reports();
    }

    private ReplicationStorage source() {
        return Objects.requireNonNull(dependencies.stored().source());
    }

    private MemberStatus memberStatus(@Nullable AppliedIndex appliedIndex) {
        return new MemberStatus(
                dependencies.clientPorts().get(),
                leadership.token(),
                dependencies.replication().port(),
                dependencies.replication().requiresToken(),
                node.time().clusterTime(),
                appliedIndex,
                log.sequences(),
                dependencies.capabilities().get(),
                OptionalLong.of(dependencies.connections().getAsLong()),
                !runs.hasDiskSpace() || log.capacity() != LogCapacity.ENOUGH);
    }

    @Override
    public void close() throws IOException {
        try {
            boolean led = node.role() == ReplicationRole.PRIMARY;
            transferAsync(new Request(Reason.SHUTDOWN)).get(STOP_MILLIS_MAX, TimeUnit.MILLISECONDS);
            // Clients that lose this server ask the others for the leader at once, and only a few times.
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SUCCESSOR_MILLIS_MAX);
            while (led && leadership.otherLeader() == null && System.nanoTime() - deadline < 0) {
                var _ = closing.await(LeaderTracker.LOOK_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (ExecutionException | TimeoutException failed) {
            LOG.info("the leadership transfer at shutdown has failed: {}", failed.getMessage());
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        closing.countDown();
        divergenceDetector.close();
        poller.close();
        groups.close();
        RaftNode open = raftNode;
        if (open != null) {
            open.close();
        }
        changes.shutdownNow();
        log.close();
    }

    /** Changes something after the earlier changes, unless the server stops. */
    private void change(Runnable action) {
        if (closing.getCount() > 0) {
            changes.execute(action);
        }
    }

    private CompletableFuture<Void> transferAsync(Request request) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        change(() -> {
            try {
                RaftNode open = raftNode;
                if (open != null && node.role() == ReplicationRole.PRIMARY) {
                    transfer.run(open, request);
                }
                done.complete(null);
            } catch (IOException | RuntimeException failed) {
                done.completeExceptionally(failed);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                done.completeExceptionally(stopping);
            }
        });
        return done;
    }

    private void becomeLeader(long term) throws InterruptedException {
        started.await();
        RaftNode open = Objects.requireNonNull(raftNode);
        // A member that has just stepped down can be elected again before it restarts.
        if (divergenceDetector.hasDiverged()) {
            stepDown(new IllegalStateException("its data differs from that of the former leader"));
        } else if (node.role() == ReplicationRole.REPLICA) {
            if (closing.await(open.formerLeaseNanos(term), TimeUnit.NANOSECONDS)) {
                return;
            }
            LOG.info("this server leads the cluster, in term {}", term);
            log.becomeLeader(term, open);
            leadership.sessionClient().leadsIn(term);
            // Others can only join when something was committed.
            var _ = log.readBarrier();
            node.setPrimaryAddress(null);
            node.budget().suspendEviction(isTooSmall());
            if (node.budget().isEvictionSuspended()) {
                LOG.warn("the data exceeds the memory.max of this server, so it refuses writes that need memory until a"
                        + " larger member takes over; raise memory.max, or delete data");
            }
            try {
                poller.onElected();
                groups.onElected(dependencies.config().keepData());
                int level = poller.levelAtElection();
                node.featureLevel().confirm(level);
                node.become(ReplicationRole.PRIMARY);
                poller.raiseLevel(level);
            } catch (IOException failed) {
                log.stepDown(failed);
            }
        }
    }

    /** Whether this member has more data than its limit allows, and would evict what a larger member can hold. */
    private boolean isTooSmall() {
        return node.budget().freeBytes() < 0
                && capabilitiesCache.isFromLargerMember(node.budget().usedBytes());
    }

    private void stepDown(Throwable reason) {
        LOG.warn("this server steps down as the leader, and loads its data again: {}", reason.getMessage());
        if (node.role() == ReplicationRole.PRIMARY) {
            node.become(ReplicationRole.LOADING);
        }
        leadership.links().reloading();
        // Also if another member has taken over meanwhile: the log has failed, and applies nothing any more.
        dependencies.restart().run();
    }

    /** Tells clients where the leader is. It can take a moment until a new leader answers. */
    private void publishLeader(String name) {
        try {
            for (int attempt = 1; leadership.isLeader(name); attempt++) {
                try {
                    MemberStatus response = poller.syncWithLeader(name);
                    ClientPorts ports = response.clients();
                    String host = dependencies.group().member(name).host();
                    leadership.add(new LeaderTracker.Server(name, host, ports, response.token()));
                    node.setPrimaryAddress(
                            ports.resp() > 0 ? host + ":" + ports.resp() : "http://" + host + ":" + ports.http());
                    return;
                } catch (IOException notYet) {
                    LOG.debug("{} does not say where its clients connect", name, notYet);
                    if (closing.await(RETRY_MILLIS * Math.min(attempt, BACKOFF_FACTOR_MAX), TimeUnit.MILLISECONDS)) {
                        return;
                    }
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Starts again as a replica of another member, see {@link MemberFullSync}.
     *
     * @param diverged whether the present data is wrong
     */
    private void startFullSync(String member, boolean diverged) {
        try {
            int port = dependencies.group().fetchStatus(member).replicationPort();
            if (port == 0) {
                throw new IOException("it accepts no replicas; replication.enabled and replication.port say why");
            }
            String host = dependencies.group().member(member).host();
            ReplicaOfState next = new ReplicaOfState(host + ":" + port, "", true, ShardSequenceVector.ZERO);
            if (diverged) {
                LOG.info("this server puts its data into a folder damaged-…, and copies that of {}", member);
                FullSyncReceiver.quarantine(source().files(), source().directory(), next, node.clock());
            } else {
                LOG.info("this server is too far behind, and starts a full sync from {}", member);
                dependencies.stored().change(next);
            }
            dependencies.restart().run();
        } catch (IOException | RuntimeException failed) {
            LOG.warn("the data of {} cannot be copied: {}", member, failed.getMessage());
        }
    }

    private final class RoleHandler implements RoleListener {
        @Override
        public void onLeaderReady(long term) {
            leaderChanges.increment();
            leadership.leader(leadership.self());
            change(() -> {
                try {
                    becomeLeader(term);
                } catch (InterruptedException stopping) {
                    Thread.currentThread().interrupt();
                }
            });
        }

        @Override
        public void onLeaderChanged(@Nullable String name) {
            LOG.info("the leader of the cluster is {}", name == null ? "not known" : name);
            leadership.leader(name);
            node.setPrimaryAddress(null);
            if (name != null) {
                leaderChanges.increment();
                Thread.ofVirtual().name("synap-leader-address").start(() -> publishLeader(name));
            }
        }

        @Override
        public void onStepDown() {
            log.stepDown(new IllegalStateException("another member may lead"));
        }

        @Override
        public CompletableFuture<Void> transferLeadership(long client, String successor) {
            return transferAsync(new Request(Reason.DRAIN, successor, client));
        }

        @Override
        public void onFollowerUnreachable(String member) {
            if (unreachable.add(member)) {
                LOG.warn("the member {} has not answered for 10 seconds", member);
            }
        }

        @Override
        public void onFullSyncNeeded(String member) {
            change(() -> startFullSync(member, false));
        }

        @Override
        public boolean onDivergence(String member, long term, long number) {
            return divergenceDetector.report(member, term, number);
        }

        @Override
        public CompletableFuture<byte[]> handleRpc(ByteBuffer request) {
            return groups.handle(request);
        }

        @Override
        public void onFailure(Throwable reason) {
            var _ = node.fault(reason);
        }
    }
}
