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
    private final ShardGroupTopology groups;
    private final ShardLeaderClientFactory clients;
    private final TopologyChangeExecutor changes;
    private final ShardMigrationCommitter writer;
    private final RestoredGroupFence fence;
    private final ShardGroupHints hints;
    private final int group;

    ShardGroupPoller(
            ShardLeaderClientFactory clients,
            TopologyChangeExecutor changes,
            ShardMigrationCommitter writer,
            RestoredGroupFence fence,
            ShardGroupHints hints,
            int group) {
        this.fence = fence;
        this.hints = hints;
        this.writer = writer;
        this.node = clients.node();
        this.groups = node.groups();
        this.clients = clients;
        this.changes = changes;
        this.group = group;
    }

    boolean run() throws IOException, InterruptedException {
        boolean answered = true;
        try (ShardLeaderClient client = clients.of(group, TIMEOUT)) {
            ShardGroupHints.PollSchedule schedule = hints.schedule(group);
            for (schedule.begin(); groups.others().contains(group); schedule.begin()) {
                try {
                    if (poll(client)) {
                        schedule.complete();
                    }
                    answered = true;
                } catch (GroupCopyGuard.UndecidedException notYet) {
                    LOG.debug("group {} is polled later", group, notYet);
                } catch (IOException | RuntimeException unreachable) {
                    groups.leader(group, null);
                    hints.polled(group, ShardGroupHints.NO_REVISION);
                    if (answered
                            && !groups.recognition().isCopy()
                            && !Thread.currentThread().isInterrupted()) {
                        LOG.warn("the leader of group {} does not answer: {}", group, unreachable.getMessage());
                    }
                    answered = false;
                }
                Thread.sleep(INTERVAL_MILLIS);
            }
        }
        return true;
    }

    /** Returns false while the clock is catching up. */
    private boolean poll(ShardLeaderClient client) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        ShardGroupStatus state = ShardGroupStatus.fetch(client);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin) + 1;
        // The other group can have listed this one since the guard has admitted the poll.
        new GroupCopyGuard(clients).check(group, state.topology());
        state.moves().forEach((shard, moves) -> groups.serves(group, shard, moves));
        groups.featureLevel(group, state.featureLevel());
        // Clients of a group that was removed must not reach the cluster.
        groups.leader(
                group,
                state.topology().others().contains(groups.self())
                        ? state.leader().in(group)
                        : null);
        boolean isTimeSynced = syncTime(state.time(), millis);
        if (node.role() == ReplicationRole.PRIMARY) {
            for (Map.Entry<Integer, Long> each : state.moves().entrySet()) {
                dropIfStale(each.getKey(), each.getValue());
            }
            var _ = changes.change(current -> {
                ClusterTopology next = group == ShardGroupTopology.FIRST
                        ? current.withGroupsOf(state.topology())
                        : current.self() == ShardGroupTopology.FIRST
                                ? current.withLaterGroupsOf(state.topology())
                                : current;
                return next.members().containsKey(group) ? next.with(group, state.members()) : next;
            });
            fence.settle(List.of(group));
            if (group == ShardGroupTopology.FIRST) {
                reportLaterGroups(client, state.topology());
            }
        }
        hints.polled(group, state.revision());
        return isTimeSynced;
    }

    /** A restored first group does not poll the groups that were added after its backup. Earlier versions ignore the body. */
    private void reportLaterGroups(ShardLeaderClient first, ClusterTopology its) throws IOException {
        ClusterTopology own = clients.topology();
        if (!its.withLaterGroupsOf(own).equals(its)) {
            var _ = first.call(ShardGroupStatus.REQUEST, out -> out.writeUTF(own.print()));
        }
    }

    /** This group can serve a shard that the other one has got since, if it was restored from a backup or was given up. */
    private void dropIfStale(int shard, long moves) throws IOException, InterruptedException {
        ShardPlacement own = node.engine().shard(shard).placement();
        // Also a shard that is leaving: its target can be lost too, so the migration may never end.
        if (own.isOwned() && MigrationTarget.isAfterTakeOver(moves, own)) {
            writer.supersede(shard, own, group);
            return;
        }
        // Without a take-over in between, the other group has a later state of this copy, even of a superseded one.
        // A leaving copy counts its own move, so only a further move removes it here.
        boolean hasCopy = own.state() == State.SERVED || own.state() == State.LEAVING;
        if (!hasCopy || own.moves() >= moves || MigrationTarget.isAfterTakeOver(moves, own)) {
            return;
        }
        writer.setPlacement(shard, own, new ShardPlacement(State.AWAY, group, moves));
        LOG.warn("shard {} has moved to group {}; the older copy in this group was removed", shard, group);
    }

    /**
     * Deadlines move with their shards, so the groups need one time. A group without data takes over that of the first one with data. Otherwise the
     * one that is behind catches up slowly, and returns false until it has.
     */
    private boolean syncTime(ClusterTime other, long agoMillisMax) {
        NodeClock time = node.time();
        boolean leads = node.role() == ReplicationRole.PRIMARY;
        if (isEmpty()) {
            if (groups.others().stream()
                            .filter(each -> groups.shardsOf(each) != 0)
                            .findFirst()
                            .orElse(0)
                    == group) {
                time.follow(other, agoMillisMax);
            }
            if (leads) {
                time.lead(0);
            }
        } else if (leads && groups.shardsOf(group) != 0) {
            time.lead(Math.min(other.stateMillis(), time.now() + SLEW_MILLIS));
            return time.now() >= other.stateMillis();
        }
        return true;
    }

    private boolean isEmpty() {
        return IntStream.range(0, HashSlots.SHARDS)
                .allMatch(shard -> node.engine().shard(shard).placement().state() == State.AWAY);
    }
}
