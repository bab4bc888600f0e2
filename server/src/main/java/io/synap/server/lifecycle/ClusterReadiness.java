package io.synap.server.lifecycle;

import io.synap.replication.log.ReplicatedLog;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes the readiness probe of a cluster node. The node is either a Raft member or a spare, which copies the data
 * but has no Raft log. Thread-safe; it waits for neither a disk nor a quorum.
 */
final class ClusterReadiness {
    /**
     * The interval at which {@link #notReadyReason} must be called, even without readiness probes, to keep the grace
     * periods up to date.
     */
    static final long CHECK_MILLIS = 1_000;

    static final String RUNBOOK =
            "; start a majority of the members, or if it is lost, see docs/operations/lost-majority.md";

    private final DataNode node;
    private final LeaderTracker leadership;
    private final @Nullable ReplicatedLog log;
    private final LongSupplier clock;
    private final ReadinessGracePeriod leaderGrace;
    private final ReadinessGracePeriod shardsGrace;

    /** Whether this node has been up to date since its start. Before that, its subscribers and logins would wait. */
    private volatile boolean hasCaughtUp;

    /**
     * Creates the probe of a node that has just started.
     *
     * @param log null on a spare
     * @param clock on the scale of {@link System#nanoTime}
     */
    ClusterReadiness(DataNode node, @Nullable ReplicatedLog log, LongSupplier clock) {
        this.node = node;
        this.leadership = Objects.requireNonNull(node.leaderTracker());
        this.log = log;
        this.clock = clock;
        this.leaderGrace = new ReadinessGracePeriod(clock);
        this.shardsGrace = new ReadinessGracePeriod(clock);
    }

    /** Returns the reason why this node is not ready, or null if it is ready. */
    @Nullable
    String notReadyReason() {
        ShardGroupTopology groups = node.groups();
        boolean reachesShards =
                groups.servesAny() || groups.otherGroups().stream().anyMatch(group -> groups.leader(group) != null);
        // A spare (no log) always passes this check, because it does not track other shard groups and forwards requests
        // to its leader.
        boolean recentlyReachedShards = shardsGrace.observe(reachesShards || log == null);
        boolean recentlyHadLeader = leaderGrace.observe(!node.isNonLeaderMember() || leadership.otherLeader() != null);
        if (!node.isNonLeaderMember() || leadership.hasLeaderContact()) {
            hasCaughtUp = true;
        }
        if (leadership.links().isReloading()) {
            return "loading";
        }
        if (!recentlyHadLeader) {
            return "the cluster has no leader, or this member does not reach it" + RUNBOOK;
        }
        if (leadership.links().isCutOff()) {
            return "this member has no link to the leader, or its data is not the leader's; check its network, its"
                    + " disk and its log";
        }
        if (log != null && log.commitWaitNanos(clock.getAsLong()) >= ReadinessGracePeriod.NANOS) {
            return "this leader cannot commit; check the disks of the members";
        }
        // The node runs on a copy of another shard group's data, such as a restored backup.
        if (groups.recognition().isCopy() && !groups.servesAny()) {
            return groups.describeRestoredCopy();
        }
        int unlisted = groups.unlistedGroup();
        if (!reachesShards && unlisted != 0) {
            return "group " + unlisted + " does not belong to the cluster; if it was removed, stop this node";
        }
        if (!recentlyReachedShards) {
            return "group " + groups.ownGroup() + " serves no shard, and no other group answers it";
        }
        return hasCaughtUp ? null : "this member is catching up with the leader";
    }
}
