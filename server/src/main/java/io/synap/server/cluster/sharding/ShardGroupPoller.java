package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.clock.ClusterTime;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls another shard group for its leader and its shards, until that group is removed. It runs on each member, on its
 * own thread. With a grid, {@link ShardGroupHints} skips the polls of a group that has not changed.
 */
final class ShardGroupPoller {

    static final long INTERVAL_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupPoller.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The clock slew per round: ten percent. */
    private static final long SLEW_MILLIS = INTERVAL_MILLIS / 10;

    private final DataNode node;
    private final ShardGroupTopology groupTopology;
    private final ShardLeaderClientFactory clientFactory;
    private final TopologyChangeExecutor topologyChanges;
    private final ShardMigrationCommitter committer;
    private final RestoredGroupFence fence;
    private final ShardGroupHints hints;
    private final int group;

    ShardGroupPoller(
            ShardLeaderClientFactory clientFactory,
            TopologyChangeExecutor topologyChanges,
            ShardMigrationCommitter committer,
            RestoredGroupFence fence,
            ShardGroupHints hints,
            int group) {
        this.fence = fence;
        this.hints = hints;
        this.committer = committer;
        this.node = clientFactory.node();
        this.groupTopology = node.groups();
        this.clientFactory = clientFactory;
        this.topologyChanges = topologyChanges;
        this.group = group;
    }

    boolean run() throws IOException, InterruptedException {
        boolean wasReachable = true;
        try (ShardLeaderClient client = clientFactory.leaderClient(group, TIMEOUT)) {
            ShardGroupHints.PollSchedule schedule = hints.schedule(group);
            for (schedule.begin(); groupTopology.others().contains(group); schedule.begin()) {
                try {
                    if (poll(client)) {
                        schedule.complete();
                    }
                    wasReachable = true;
                } catch (GroupCopyGuard.UndecidedException e) {
                    LOG.debug("group {} is polled later", group, e);
                } catch (IOException | RuntimeException e) {
                    groupTopology.leader(group, null);
                    hints.onPoll(group, ShardGroupHints.NO_REVISION);
                    if (wasReachable
                            && !groupTopology.recognition().isCopy()
                            && !Thread.currentThread().isInterrupted()) {
                        LOG.warn("the leader of group {} does not answer: {}", group, e.getMessage());
                    }
                    wasReachable = false;
                }
                Thread.sleep(INTERVAL_MILLIS);
            }
        }
        return true;
    }

    /** Fetches the other group's status and applies it. Returns false while this group's clock is still catching up. */
    private boolean poll(ShardLeaderClient client) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        ShardGroupStatus status = ShardGroupStatus.fetch(client);
        long roundTripMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) + 1;
        // Check again: the other group may have added this group to its topology since the guard admitted the poll.
        new GroupCopyGuard(clientFactory).check(group, status.topology());
        status.moves().forEach((shard, migrationCount) -> groupTopology.recordPlacement(group, shard, migrationCount));
        groupTopology.setFeatureLevel(group, status.featureLevel());
        // Clients of a group that was removed must not reach the cluster.
        groupTopology.leader(
                group,
                status.topology().others().contains(groupTopology.ownGroup())
                        ? status.leader().withGroup(group)
                        : null);
        boolean isTimeSynced = syncTime(status.time(), roundTripMillis);
        if (node.role() == ReplicationRole.PRIMARY) {
            for (Map.Entry<Integer, Long> entry : status.moves().entrySet()) {
                dropIfStale(entry.getKey(), entry.getValue());
            }
            var _ = topologyChanges.change(current -> {
                ClusterTopology next = group == ShardGroupTopology.FIRST
                        ? current.withGroupsOf(status.topology())
                        : current.self() == ShardGroupTopology.FIRST
                                ? current.withLaterGroupsOf(status.topology())
                                : current;
                return next.members().containsKey(group) ? next.with(group, status.members()) : next;
            });
            fence.markReconciled(List.of(group));
            if (group == ShardGroupTopology.FIRST) {
                reportLaterGroups(client, status.topology());
            }
        }
        hints.onPoll(group, status.revision());
        return isTimeSynced;
    }

    /**
     * Reports groups that group 1 does not know: after a restore, it does not poll the groups that were added after its
     * backup. Earlier versions ignore the request body.
     */
    private void reportLaterGroups(ShardLeaderClient firstGroupClient, ClusterTopology firstGroupTopology)
            throws IOException {
        ClusterTopology ownTopology = clientFactory.topology();
        if (!firstGroupTopology.withLaterGroupsOf(ownTopology).equals(firstGroupTopology)) {
            var _ = firstGroupClient.call(ShardGroupStatus.REQUEST, out -> out.writeUTF(ownTopology.encode()));
        }
    }

    /**
     * Removes or supersedes the local copy of a shard that the other group has acquired since. This group can have such
     * a copy if it was restored from a backup or declared lost.
     */
    private void dropIfStale(int shard, long migrationCount) throws IOException, InterruptedException {
        ShardPlacement placement = node.engine().shard(shard).placement();
        // This includes a leaving shard: its target may be lost too, so the migration may never finish.
        if (placement.isOwned() && MigrationTarget.isAfterTakeOver(migrationCount, placement)) {
            committer.supersede(shard, placement, group);
            return;
        }
        // Without a take-over in between, a higher migration count means that the other group has a later state of this
        // copy, even of a superseded one. A leaving copy already counts its own migration, so only a further migration
        // removes it here.
        boolean hasCopy = placement.state() == State.SERVED || placement.state() == State.LEAVING;
        if (!hasCopy
                || placement.moves() >= migrationCount
                || MigrationTarget.isAfterTakeOver(migrationCount, placement)) {
            return;
        }
        committer.setPlacement(shard, placement, new ShardPlacement(State.AWAY, group, migrationCount));
        LOG.warn("shard {} has moved to group {}; the older copy in this group was removed", shard, group);
    }

    /**
     * Synchronizes the clocks of the groups, because deadlines migrate with their shards. A group without shards adopts
     * the time of the first group that has some. Otherwise the group that is behind slews its clock forward; this
     * method returns false until it has caught up.
     */
    private boolean syncTime(ClusterTime peerTime, long ageMillisMax) {
        NodeClock clock = node.time();
        boolean isLeader = node.role() == ReplicationRole.PRIMARY;
        if (hasNoShards()) {
            if (groupTopology.others().stream()
                            .filter(entry -> groupTopology.shardsOf(entry) != 0)
                            .findFirst()
                            .orElse(0)
                    == group) {
                clock.follow(peerTime, ageMillisMax);
            }
            if (isLeader) {
                clock.lead(0);
            }
        } else if (isLeader && groupTopology.shardsOf(group) != 0) {
            clock.lead(Math.min(peerTime.stateMillis(), clock.now() + SLEW_MILLIS));
            return clock.now() >= peerTime.stateMillis();
        }
        return true;
    }

    private boolean hasNoShards() {
        return IntStream.range(0, HashSlots.SHARDS)
                .allMatch(shard -> node.engine().shard(shard).placement().state() == State.AWAY);
    }
}
