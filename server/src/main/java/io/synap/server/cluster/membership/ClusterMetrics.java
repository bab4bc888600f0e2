package io.synap.server.cluster.membership;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.raft.ClusterStatus;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Cluster metrics from this member's local view, without any RPC. Stateless. */
public record ClusterMetrics(ClusterMemberRuntime membership, DataNode node) implements MetricSource {
    /** Adds the leader gauge, which every member reports, even before it has joined. */
    public static void collectLeaderKnown(MetricFamilies families, boolean isKnown) {
        families.gauge(
                "cluster_leader_known",
                "Whether this member knows the leader of its cluster.",
                points -> points.add(isKnown ? 1 : 0));
    }

    private void collectGroups(MetricFamilies families) {
        families.gauge("cluster_shards", "Shards by their state on this member.", points -> {
            List<ShardPlacement> placements = IntStream.range(0, HashSlots.SHARDS)
                    .mapToObj(shard -> node.engine().shard(shard).placement())
                    .toList();
            for (ShardPlacement.State state : ShardPlacement.State.values()) {
                long count = placements.stream()
                        .filter(placement -> placement.state() == state && !placement.isSuperseded())
                        .count();
                points.add(count, "state", state.name().toLowerCase(Locale.ROOT));
            }
            points.add(placements.stream().filter(ShardPlacement::isSuperseded).count(), "state", "superseded");
        });
        families.gauge(
                "cluster_group_answers", "Whether this member can reach the leader of another shard group.", points -> {
                    for (int group : node.groups().otherGroups()) {
                        points.add(node.groups().leader(group) == null ? 0 : 1, "group", Integer.toString(group));
                    }
                });
        families.gauge("cluster_group_feature_level", "Feature level that another group has reported.", points -> {
            for (int group : node.groups().otherGroups()) {
                points.add(node.groups().featureLevel(group), "group", Integer.toString(group));
            }
        });
    }

    private void collectHandovers(MetricFamilies families) {
        families.gauge(
                "cluster_flush_latency_seconds",
                "How long a Raft entry waits for the disk of this member, in steps of 0.1 seconds.",
                points -> points.add(membership.diskLatencies().ownMillis() / 1000.0));
        families.counter(
                "cluster_leadership_transfers_total",
                "How often this member has transferred its leadership.",
                points -> {
                    for (LeadershipTransfer.Reason reason : LeadershipTransfer.Reason.values()) {
                        points.add(
                                membership.transferCount(reason),
                                "reason",
                                reason.name().toLowerCase(Locale.ROOT));
                    }
                });
    }

    @Override
    public void collect(MetricFamilies families) {
        ClusterStatus status = membership.status();
        collectLeaderKnown(families, status != null && !status.leader().isEmpty());
        collectGroups(families);
        membership.shardGroupRpcServer().metrics().collect(families);
        families.counter(
                "cluster_task_failures_total",
                "Runs of background cluster tasks that have failed with an unexpected exception.",
                points -> points.add(node.scheduler().failedTasks()));
        if (status == null) {
            return;
        }
        collectHandovers(families);
        families.gauge("cluster_term", "Current Raft term of this member.", points -> points.add(status.term()));
        families.counter(
                "cluster_leader_changes_total",
                "Leader changes that this member has observed.",
                points -> points.add(membership.leaderChanges()));
        families.counter(
                "cluster_early_elections_total",
                "Elections that this member has started because a majority suspected the leader.",
                points -> points.add(membership.earlyElections()));
        families.gauge(
                "cluster_clock_ahead_seconds",
                "How far the clock of this member is ahead of that of the cluster.",
                points -> points.add(node.time().aheadOfClusterMillis() / 1000.0));
        if (!status.leader().equals(membership.name())) {
            return;
        }
        families.gauge(
                "cluster_member_answers", "Whether the leader can reach a member. Reported by the leader.", points -> {
                    for (ClusterStatus.MemberProgress progress : status.members()) {
                        points.add(
                                progress.reachable() ? 1 : 0,
                                "member",
                                progress.member().name());
                    }
                });
        families.counter(
                "cluster_differences_total",
                "Divergence reports from a member whose data differs. Reported by the leader.",
                points -> {
                    for (ClusterStatus.MemberProgress progress : status.members()) {
                        String name = progress.member().name();
                        points.add(membership.divergenceReports().getOrDefault(name, 0L), "member", name);
                    }
                });
        families.gauge(
                "cluster_entries_behind",
                "Committed Raft entries that a member has not acknowledged. Reported by the leader.",
                points -> {
                    for (ClusterStatus.MemberProgress progress : status.members()) {
                        if (progress.lag() >= 0) {
                            points.add(
                                    progress.lag(), "member", progress.member().name());
                        }
                    }
                });
    }
}
