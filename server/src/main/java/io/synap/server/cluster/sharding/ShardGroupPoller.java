package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.AdvertisedAddress;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls another shard group for its leader, shards, members and time, until that group is removed. It runs on each
 * member, on its own thread. {@link ShardGroupHints} skips the polls of a group that is known to be unchanged.
 *
 * <p>A group below the lowest supported feature level counts as having no leader.
 *
 * <p>If both groups have a shard, the higher migration count (the ownership epoch) wins, and the leader deletes its
 * stale copy. The exception is a take-over, in which an operator gave the shard to the other group without its data.
 * The local copy is then marked as superseded: kept, but not served.
 */
final class ShardGroupPoller {

    static final Duration INTERVAL = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupPoller.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The most that the clock is advanced per poll to catch up with another group: ten percent of the interval. */
    private static final long SLEW_MILLIS = INTERVAL.toMillis() / 10;

    private final DataNode node;
    private final ShardGroupTopology groupTopology;
    private final ShardLeaderClientFactory clientFactory;
    private final TopologyChangeExecutor topologyChanges;
    private final ShardMigrationCommitter committer;

    /**
     * Keeps a group that was restored from a backup from serving until it has compared shard ownership with every other
     * group.
     */
    private final RestoredGroupFence restoreFence;

    private final IncarnationCoordinator incarnations;
    private final ShardGroupHints hints;
    private final int peerGroup;

    /** The highest incarnation that this member has exchanged with the other group since it became the leader. */
    private long exchangedIncarnation;

    ShardGroupPoller(
            ShardLeaderClientFactory clientFactory,
            TopologyChangeExecutor topologyChanges,
            ShardMigrationCommitter committer,
            RestoredGroupFence restoreFence,
            IncarnationCoordinator incarnations,
            ShardGroupHints hints,
            int peerGroup) {
        this.incarnations = incarnations;
        this.restoreFence = restoreFence;
        this.hints = hints;
        this.committer = committer;
        this.node = clientFactory.node();
        this.groupTopology = node.groups();
        this.clientFactory = clientFactory;
        this.topologyChanges = topologyChanges;
        this.peerGroup = peerGroup;
    }

    /**
     * Polls until the other group is removed. Always returns true; the result only lets it run as a {@code Callable}.
     */
    boolean run() throws IOException, InterruptedException {
        boolean wasReachable = true;
        boolean wasOutdated = false;
        try (ShardLeaderClient client = clientFactory.leaderClient(peerGroup, TIMEOUT)) {
            ShardGroupHints.PollSchedule schedule = hints.schedule(peerGroup);
            // begin() waits until a poll is due. A poll that is not marked complete is repeated.
            for (schedule.begin(); groupTopology.otherGroups().contains(peerGroup); schedule.begin()) {
                try {
                    if (fetchAndApplyStatus(client)) {
                        schedule.complete();
                    }
                    wasReachable = true;
                } catch (GroupCopyGuard.UndecidedException e) {
                    LOG.debug("group {} is polled later", peerGroup, e);
                } catch (IOException | RuntimeException e) {
                    node.scheduler().reportIfUnexpected("synap-shard-group-poll", e);
                    // Forget the group's leader, so that no client is forwarded to it.
                    groupTopology.setLeader(peerGroup, null);
                    hints.onPoll(peerGroup, ShardGroupHints.NO_REVISION);
                    // A group that was down can return with a level that is too low, which needs its own warning.
                    boolean isOutdated = groupTopology.isOutdated(peerGroup);
                    if (isOutdated && !wasOutdated) {
                        LOG.warn("{}", groupTopology.describeOutdated(peerGroup));
                    } else if (wasReachable
                            && !groupTopology.recognition().isCopy()
                            && !node.scheduler().isStopping()) {
                        LOG.warn("the leader of group {} does not answer: {}", peerGroup, e.getMessage());
                    }
                    wasReachable = false;
                    wasOutdated = isOutdated;
                }
                node.scheduler().sleep(INTERVAL);
            }
        }
        return true;
    }

    /** Fetches the other group's status and applies it. Returns false while this group's clock is still catching up. */
    private boolean fetchAndApplyStatus(ShardLeaderClient client) throws IOException, InterruptedException {
        long startNanos = node.scheduler().nanoTime();
        ShardGroupStatus status = ShardGroupStatus.fetch(client);
        long roundTripMillis = node.scheduler().millisSince(startNanos) + 1;
        // Repeat the check that this group is not a restored copy, because the other group may have added it to its
        // topology since the check before the RPC.
        new GroupCopyGuard(clientFactory).check(peerGroup, status.topology());
        status.moves()
                .forEach((shard, migrationCount) -> groupTopology.recordPlacement(peerGroup, shard, migrationCount));
        groupTopology.setFeatureLevel(peerGroup, status.featureLevel());
        if (groupTopology.isOutdated(peerGroup)) {
            throw new RpcRefusedException(groupTopology.describeOutdated(peerGroup));
        }
        // Publish the other group's leader only if that group still lists this one, so that a removed group forwards no
        // clients to the cluster.
        groupTopology.setLeader(
                peerGroup,
                status.topology().others().contains(groupTopology.ownGroup())
                        ? status.leader()
                                .withGroup(peerGroup)
                                .withAdvertised(status.leaderAdvertised().orElse(AdvertisedAddress.UNSET))
                        : null);
        incarnations.onPoll(peerGroup, status.time());
        boolean isTimeSynced = syncTime(status.time(), roundTripMillis);
        long lagMillis = node.time().clusterTime().shownMillis() - status.time().shownMillis();
        groupTopology.clockLags().addSample(peerGroup, lagMillis);
        if (node.role() == ReplicationRole.PRIMARY) {
            for (Map.Entry<Integer, Long> entry : status.moves().entrySet()) {
                removeOrSupersedeStaleCopy(entry.getKey(), entry.getValue());
            }
            var _ = topologyChanges.updateTopology(current -> {
                // Group 1 decides which groups exist, so other groups adopt its list. Group 1 itself adopts only groups
                // that it has forgotten in a restore.
                ClusterTopology next = peerGroup == ShardGroupTopology.FIRST
                        ? current.withGroupsOf(status.topology())
                        : current.self() == ShardGroupTopology.FIRST
                                ? current.withLaterGroupsOf(status.topology())
                                : current;
                return next.members().containsKey(peerGroup) ? next.with(peerGroup, status.members()) : next;
            });
            exchangeIncarnation(client, status);
            restoreFence.markReconciled(List.of(peerGroup));
            if (peerGroup == ShardGroupTopology.FIRST) {
                reportGroupsUnknownToFirstGroup(client, status.topology());
            }
        } else {
            exchangedIncarnation = 0;
        }
        hints.onPoll(peerGroup, status.revision());
        return isTimeSynced;
    }

    private void exchangeIncarnation(ShardLeaderClient client, ShardGroupStatus status)
            throws IOException, InterruptedException {
        long incarnation = incarnations.highestKnown();
        if (incarnation > exchangedIncarnation && status.topology().others().contains(groupTopology.ownGroup())) {
            incarnations.exchange(client, incarnation);
            exchangedIncarnation = incarnation;
        }
    }

    /**
     * Reports groups that group 1 does not know: after a restore, it does not poll the groups that were added after its
     * backup.
     */
    private void reportGroupsUnknownToFirstGroup(ShardLeaderClient firstGroupClient, ClusterTopology firstGroupTopology)
            throws IOException {
        ClusterTopology ownTopology = clientFactory.topology();
        if (!firstGroupTopology.withLaterGroupsOf(ownTopology).equals(firstGroupTopology)) {
            var _ = firstGroupClient.call(TopologyRpcs.STATUS, Optional.of(ownTopology));
        }
    }

    /**
     * Removes or supersedes the local copy of a shard that the other group has acquired since. This group can have such
     * a copy if it was restored from a backup or declared lost.
     */
    private void removeOrSupersedeStaleCopy(int shard, long migrationCount) throws IOException, InterruptedException {
        ShardPlacement placement = node.engine().shard(shard).placement();
        // This includes a leaving shard: its target may be lost too, so the migration may never finish.
        if (placement.isOwned() && TakeOverEpochs.isAfter(migrationCount, placement)) {
            committer.supersede(shard, placement, peerGroup);
            return;
        }
        // After normal migrations, a higher count means that the other group has a later version of this data, so the
        // local copy can be deleted, even a superseded one. A LEAVING placement already includes the pending migration
        // in its count, so it is deleted here only if the shard has migrated once more.
        boolean hasCopy = placement.state() == State.SERVED || placement.state() == State.LEAVING;
        if (!hasCopy || placement.epoch() >= migrationCount || TakeOverEpochs.isAfter(migrationCount, placement)) {
            return;
        }
        committer.setPlacement(shard, placement, new ShardPlacement(State.AWAY, peerGroup, migrationCount));
        LOG.warn("shard {} has moved to group {}; the older copy in this group was removed", shard, peerGroup);
    }

    /**
     * Synchronizes the clocks of the groups, because deadlines migrate with their shards. A group without shards adopts
     * the time of the first group that has some. Otherwise the group that is behind slews its clock forward; this
     * method returns false until it has caught up.
     */
    private boolean syncTime(ClusterTime peerTime, long roundTripMillis) {
        NodeClock clock = node.time();
        boolean isLeader = node.role() == ReplicationRole.PRIMARY;
        if (hasNoShards()) {
            if (groupTopology.otherGroups().stream()
                            .filter(group -> groupTopology.shardsOf(group) != 0)
                            .findFirst()
                            .orElse(0)
                    == peerGroup) {
                clock.followGroup(peerTime, roundTripMillis);
            }
            if (isLeader) {
                // Stay this group's time source, without advancing the clock.
                clock.becomeLeader(0);
            }
        } else if (isLeader && groupTopology.shardsOf(peerGroup) != 0) {
            // lead() advances the clock to at least this time.
            clock.becomeLeader(Math.min(peerTime.stateMillis(), clock.now() + SLEW_MILLIS));
            return clock.now() >= peerTime.stateMillis();
        }
        return true;
    }

    private boolean hasNoShards() {
        return IntStream.range(0, HashSlots.SHARDS)
                .allMatch(shard -> node.engine().shard(shard).placement().state() == State.AWAY);
    }
}
