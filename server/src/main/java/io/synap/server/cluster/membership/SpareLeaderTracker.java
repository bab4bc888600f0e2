package io.synap.server.cluster.membership;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.replication.raft.SpareToLeaderConnection;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leader for a spare, which receives no entries, so that it can forward requests. It also sends the spare's
 * heartbeats. Confined to one thread.
 */
final class SpareLeaderTracker implements Closeable {
    /**
     * The leader's response.
     *
     * @param index the entry up to which it had applied everything
     * @param nanos when it was asked
     */
    record LeaderView(ClusterStatus status, MemberStatus memberStatus, long index, long nanos) {
        /** Whether the leader cannot reach a member. */
        boolean isUnreachable(String member) {
            return status.member(member)
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .isEmpty();
        }
    }

    /** Data that contains this view was up to date at that time. */
    private record CatchUpTarget(LeaderView view, long nanos) {}

    private static final Logger LOG = LoggerFactory.getLogger(SpareLeaderTracker.class);
    private static final long AGE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.AGE_MILLIS_MAX);
    /** Longer than the leader remembers that a spare runs, so that one can start again at another address. */
    private static final long NAME_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final RaftGroupClient group;
    private final ClusterMember self;
    private final Supplier<MemberCapabilities> capabilities;
    private final LeaderTracker leadership;
    private final MemberStatusPoller poller;
    private @Nullable SpareToLeaderConnection connection;
    private @Nullable LeaderView last;
    private @Nullable CatchUpTarget catchUpTarget;
    /** The last entry that the data of this server is known to contain; -1 for none. */
    private long reached = -1;
    /** When no other server had the name of this one. */
    private long namedNanos = System.nanoTime();
    /** When the data of this server was up to date. Read by any thread. */
    private volatile long freshNanos = System.nanoTime() - AGE_NANOS_MAX;

    /** @param group as the configuration names it */
    SpareLeaderTracker(
            RaftGroupClient group, DataNode node, Supplier<MemberCapabilities> capabilities, ClientPorts ports) {
        this.group = group;
        this.capabilities = capabilities;
        this.leadership = Objects.requireNonNull(node.leadership());
        this.self = group.member(leadership.self());
        this.poller = new MemberStatusPoller(
                group, node, new MemberCapabilitiesCache(group, leadership.self(), capabilities));
        leadership.add(new LeaderTracker.Server(self.name(), self.host(), ports, leadership.token()));
    }

    void start() {
        leadership.setStalenessSource(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - freshNanos));
        poller.start();
    }

    /**
     * Asks the leader; returns null if there is none.
     *
     * @param own what this server has
     * @param isAccepted whether a member has accepted that data; the sequences of another cluster's data prove nothing
     * @throws IOException if another spare has the name of this one
     */
    @Nullable
    LeaderView poll(ShardSequenceVector own, boolean isAccepted) throws IOException {
        CatchUpTarget next = catchUpTarget;
        if (isAccepted && next != null && next.view.memberStatus.sequences().isWithin(own)) {
            reached = next.view.index;
            freshNanos = next.nanos;
            catchUpTarget = null;
        }
        LeaderView view;
        List<SpareNodeStatus> spares;
        try {
            SpareToLeaderConnection open = connection == null ? connect() : connection;
            view = fetchView(open);
            long behind = reached < 0 ? -1 : Math.max(0, view.index - reached);
            spares = open.heartbeat(new SpareNodeStatus(self, true, behind, capabilities.get()));
        } catch (IOException | IllegalArgumentException notNow) {
            LOG.debug("no leader answers", notNow);
            disconnect();
            return null;
        }
        ensureUniqueName(spares);
        return view;
    }

    private SpareToLeaderConnection connect() throws IOException {
        for (ClusterMember other : group.others(self.name())) {
            try {
                if (last != null || group.discover(other) == RaftGroupClient.BootstrapStage.EXISTS) {
                    break;
                }
            } catch (IOException unreachable) {
                LOG.debug("{} does not answer", other.name(), unreachable);
            }
        }
        ClusterStatus status = group.status();
        if (status.leader().isEmpty() || status.leader().equals(self.name())) {
            throw new IOException("the cluster has no leader");
        }
        group.setMembers(status);
        SpareToLeaderConnection open = new SpareToLeaderConnection(group, status.leader());
        connection = open;
        return open;
    }

    private LeaderView fetchView(SpareToLeaderConnection open) throws IOException {
        ClusterMember leader = open.leader();
        long begin = System.nanoTime();
        // In this order, so that the members are at least those at the applied index.
        MemberStatus memberStatus = open.memberStatus();
        ClusterStatus status = open.status();
        AppliedIndex appliedIndex = memberStatus.appliedIndex();
        if (appliedIndex == null || !status.leader().equals(leader.name())) {
            throw new IOException(leader.name() + " does not lead");
        }
        group.setMembers(status);
        LeaderView view = new LeaderView(status, memberStatus, appliedIndex.index(), begin);
        boolean known = leadership.isLeader(leader.name());
        if (!known) {
            leadership.leader(leader.name());
        }
        leadership.add(
                new LeaderTracker.Server(leader.name(), leader.host(), memberStatus.clients(), memberStatus.token()));
        if (!known) {
            var _ = poller.syncWithLeader(leader.name());
        }
        // A leader that was partitioned still answers. Only a further entry proves that it has led since the last poll.
        LeaderView before = last;
        if (known && catchUpTarget == null && before != null && view.index > before.index) {
            catchUpTarget = new CatchUpTarget(view, before.nanos);
        }
        last = view;
        return view;
    }

    private void ensureUniqueName(List<SpareNodeStatus> spares) throws IOException {
        for (SpareNodeStatus each : spares) {
            if (each.member().name().equals(self.name()) && !each.member().equals(self)) {
                if (System.nanoTime() - namedNanos > NAME_NANOS_MAX) {
                    throw each.member().nameTaken();
                }
                return;
            }
        }
        namedNanos = System.nanoTime();
    }

    private void disconnect() throws IOException {
        leadership.leader(null);
        namedNanos = System.nanoTime();
        SpareToLeaderConnection open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void close() throws IOException {
        poller.close();
        disconnect();
    }
}
