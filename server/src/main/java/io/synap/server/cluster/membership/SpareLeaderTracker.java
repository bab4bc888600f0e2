package io.synap.server.cluster.membership;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.FullSyncProgress;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.replication.raft.SpareToLeaderConnection;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leader on behalf of a spare, a non-voting standby replica that receives no Raft entries but must forward
 * requests. It also sends the spare's heartbeats, and measures its staleness: it remembers the leader's position at one
 * poll, and checks at later polls whether the local data has reached it. Confined to one thread.
 */
final class SpareLeaderTracker implements Closeable {
    /**
     * The leader's state at one poll.
     *
     * @param index the leader's applied index
     * @param nanos when the request was sent
     */
    record LeaderView(ClusterStatus status, MemberStatus memberStatus, long index, long nanos) {
        /** Whether the leader cannot reach a member. */
        boolean isUnreachable(String member) {
            return status.member(member)
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .isEmpty();
        }
    }

    /** Once the local data has caught up with {@code view}, it is known to have been up to date at {@code nanos}. */
    private record CatchUpTarget(LeaderView view, long nanos) {}

    private static final Logger LOG = LoggerFactory.getLogger(SpareLeaderTracker.class);
    private static final long STALENESS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.STALENESS_MILLIS_MAX);
    /**
     * The timeout of a name conflict with another spare. The leader lists a stopped spare for a few seconds, so a spare
     * that restarts at another address briefly conflicts with its own former entry.
     */
    private static final Duration NAME_CONFLICT_TIMEOUT = Duration.ofSeconds(5);

    private final RaftGroupClient raftClient;
    private final ClusterScheduler scheduler;
    private final ClusterMember self;
    private final Supplier<MemberCapabilities> capabilities;
    private final LeaderTracker leaderTracker;
    private final MemberStatusPoller poller;
    private @Nullable SpareToLeaderConnection connection;
    private @Nullable LeaderView lastView;
    private @Nullable CatchUpTarget catchUpTarget;
    /** The last entry that the data of this server is known to contain; -1 for none. */
    private long reachedIndex = -1;
    /** Renewed whenever no name conflict is seen. */
    private Deadline nameConflictDeadline;
    /** The last time at which the local data was up to date. Read by any thread. */
    private volatile long freshNanos;

    /**
     * Creates the tracker, without starting it.
     *
     * @param raftClient a client for the members that the configuration lists
     */
    SpareLeaderTracker(
            RaftGroupClient raftClient,
            DataNode node,
            Supplier<MemberCapabilities> capabilities,
            ClientPorts ports,
            AdvertisedAddress advertised) {
        this.raftClient = raftClient;
        this.scheduler = node.scheduler();
        this.nameConflictDeadline = scheduler.deadline(NAME_CONFLICT_TIMEOUT);
        this.freshNanos = scheduler.nanoTime() - STALENESS_NANOS_MAX;
        this.capabilities = capabilities;
        this.leaderTracker = Objects.requireNonNull(node.leaderTracker());
        this.self = raftClient.member(leaderTracker.self());
        this.poller = new MemberStatusPoller(
                raftClient, node, new MemberCapabilitiesCache(raftClient, leaderTracker.self(), capabilities));
        leaderTracker.add(new LeaderTracker.Server(self.name(), self.host(), ports, leaderTracker.token())
                .withAdvertised(advertised));
    }

    void start() {
        leaderTracker.setStalenessSource(() -> scheduler.millisSince(freshNanos));
        poller.start();
    }

    /**
     * Polls the leader and sends a heartbeat. Returns null if no leader responds.
     *
     * @param ownSequences the shard sequences of the local data
     * @param isAccepted whether a member has accepted the local data; the sequences of another cluster's data prove
     *     nothing
     * @param fullSync empty if this server stands by
     * @throws IOException if another spare has the same name
     */
    @Nullable
    LeaderView poll(ShardSequenceVector ownSequences, boolean isAccepted, Optional<FullSyncProgress> fullSync)
            throws IOException {
        CatchUpTarget target = catchUpTarget;
        if (isAccepted && target != null && target.view.memberStatus.sequences().isWithin(ownSequences)) {
            reachedIndex = target.view.index;
            freshNanos = target.nanos;
            catchUpTarget = null;
        }
        LeaderView view;
        List<SpareNodeStatus> spares;
        try {
            SpareToLeaderConnection leaderConnection = connection == null ? connect() : connection;
            view = fetchView(leaderConnection);
            long lag = reachedIndex < 0 ? -1 : Math.max(0, view.index - reachedIndex);
            spares = leaderConnection.heartbeat(
                    new SpareNodeStatus(self, /* reachable= */ true, lag, capabilities.get(), fullSync));
        } catch (IOException | IllegalArgumentException e) {
            LOG.debug("no leader answers", e);
            disconnect();
            return null;
        }
        ensureUniqueName(spares);
        return view;
    }

    private SpareToLeaderConnection connect() throws IOException {
        SpareToLeaderConnection leaderConnection =
                SpareToLeaderConnection.open(raftClient, self.name(), /* knowsCluster= */ lastView != null);
        connection = leaderConnection;
        return leaderConnection;
    }

    /**
     * Fetches the leader's state, publishes its address for forwarding, and sets the next catch-up target if none is
     * pending.
     */
    private LeaderView fetchView(SpareToLeaderConnection leaderConnection) throws IOException {
        ClusterMember leader = leaderConnection.leader();
        long startNanos = scheduler.nanoTime();
        // Fetch in this order, so that the member list is at least as recent as the applied index.
        MemberStatus memberStatus = leaderConnection.memberStatus();
        ClusterStatus status = leaderConnection.status();
        AppliedIndex appliedIndex = memberStatus.appliedIndex();
        if (appliedIndex == null || !status.leader().equals(leader.name())) {
            throw new IOException(leader.name() + " does not lead");
        }
        poller.requireLeaderLevel(leader.name(), memberStatus.capabilities());
        raftClient.setMembers(status);
        LeaderView view = new LeaderView(status, memberStatus, appliedIndex.index(), startNanos);
        boolean isSameLeader = leaderTracker.isLeader(leader.name());
        if (!isSameLeader) {
            leaderTracker.setLeader(leader.name());
        }
        leaderTracker.add(LeaderTracker.Server.of(leader, memberStatus));
        if (!isSameLeader) {
            var _ = poller.fetchLeaderStatusAndSyncClock(leader.name());
        }
        // A partitioned leader still responds. Only a higher applied index proves that it still led after the previous
        // poll.
        LeaderView previousView = lastView;
        if (isSameLeader && catchUpTarget == null && previousView != null && view.index > previousView.index) {
            catchUpTarget = new CatchUpTarget(view, previousView.nanos);
        }
        lastView = view;
        return view;
    }

    private void ensureUniqueName(List<SpareNodeStatus> spares) throws IOException {
        for (SpareNodeStatus spare : spares) {
            if (spare.member().name().equals(self.name()) && !spare.member().equals(self)) {
                if (nameConflictDeadline.isExpired()) {
                    throw spare.member().nameConflictException();
                }
                return;
            }
        }
        nameConflictDeadline = scheduler.deadline(NAME_CONFLICT_TIMEOUT);
    }

    private void disconnect() throws IOException {
        leaderTracker.setLeader(null);
        nameConflictDeadline = scheduler.deadline(NAME_CONFLICT_TIMEOUT);
        SpareToLeaderConnection leaderConnection = connection;
        connection = null;
        if (leaderConnection != null) {
            leaderConnection.close();
        }
    }

    @Override
    public void close() throws IOException {
        poller.close();
        disconnect();
    }
}
