package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.sharding.TopologyRpcs.JoinGroupRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds and removes shard groups. The leader of group 1 coordinates each change; the leader of a joining group handles
 * {@link TopologyRpcs#JOIN}. Sets of shards are bit masks, in which -1L means all 64 shards. Thread-safe; changes are serialized.
 */
final class TopologyChangeExecutor {

    private static final Logger LOG = LoggerFactory.getLogger(TopologyChangeExecutor.class);
    private static final int PROPAGATION_POLLS_MAX = 10;

    private final DataNode node;
    private final ShardLeaderClientFactory clientFactory;
    private final ShardMigrationCommitter committer;
    private final ReentrantLock nameLock;
    private final ReentrantLock topologyLock = new ReentrantLock();

    /**
     * Checks further requirements of a join: {@code offer} supplies group 1's data for the request, and {@code accept}
     * checks it on the joining group.
     */
    private volatile @Nullable ShardGroupJoinCheck joinCheck;

    /**
     * Creates the executor.
     *
     * @param nameLock held during a removal, so that the group's name is not reassigned while the removal can still
     *     be rolled back
     */
    TopologyChangeExecutor(
            ShardLeaderClientFactory clientFactory, ShardMigrationCommitter committer, ReentrantLock nameLock) {
        this.nameLock = nameLock;
        this.node = clientFactory.node();
        this.clientFactory = clientFactory;
        this.committer = committer;
    }

    void setJoinCheck(ShardGroupJoinCheck check) {
        joinCheck = check;
    }

    private JoinGroupRequest joinRequest(ClusterTopology topology) {
        return new JoinGroupRequest(topology, Objects.requireNonNull(joinCheck).offer());
    }

    /** Adds an empty cluster as a shard group, and responds with its group number. Idempotent. */
    int handleAddGroup(String memberList) throws IOException, InterruptedException {
        List<ClusterMember> members = ClusterTopology.parseMembers(memberList);
        // Generate the cluster ID if there is none yet, and record the current members of group 1.
        ClusterTopology topology = updateTopology(current -> new ClusterTopology(
                        current.clusterId().isEmpty() ? UUID.randomUUID().toString() : current.clusterId(),
                        current.self(),
                        current.lastGroupNumber(),
                        current.members())
                .with(ShardGroupTopology.FIRST, clientFactory.members(ShardGroupTopology.FIRST)));
        // The target group is 0, because the joining group has no number yet.
        try (ShardLeaderClient client = new ShardLeaderClient(
                clientFactory.raftClient(), 0, () -> members, () -> topology, ShardLeaderClientFactory.TIMEOUT)) {
            // The first request is a dry run, so that a failed check does not consume a group number. It returns 0, or
            // the number of a group that has already joined.
            int existingNumber = client.call(TopologyRpcs.JOIN, joinRequest(topology));
            int number = existingNumber != 0 ? existingNumber : assignNumberAndJoin(client);
            var _ = updateTopology(current -> current.with(number, members));
            LOG.info("the cluster has a group {}: {}", number, ClusterTopology.encode(members));
            return number;
        }
    }

    private int assignNumberAndJoin(ShardLeaderClient client) throws IOException, InterruptedException {
        ClusterTopology topology = updateTopology(current -> new ClusterTopology(
                current.clusterId(), current.self(), current.lastGroupNumber() + 1, current.members()));
        ClusterTopology joinerTopology = new ClusterTopology(
                topology.clusterId(), topology.lastGroupNumber(), topology.lastGroupNumber(), topology.members());
        return client.call(TopologyRpcs.JOIN, joinRequest(joinerTopology));
    }

    /**
     * Handles {@link TopologyRpcs#JOIN}: releases all shards, adopts the offered topology, and responds with this group's number.
     * If the offered topology is group 1's own, the request is a dry run, and the response is 0.
     */
    int handleJoin(JoinGroupRequest request) throws IOException, InterruptedException {
        ClusterTopology offered = request.topology();
        topologyLock.lockInterruptibly();
        try {
            ClusterTopology current = clientFactory.topology();
            boolean isSameCluster = current.clusterId().equals(offered.clusterId());
            if (isSameCluster && current.self() != ShardGroupTopology.FIRST) {
                return current.self();
            }
            if (isSameCluster || !current.others().isEmpty()) {
                throw new RpcRefusedException("these servers belong to "
                        + (isSameCluster ? "the first group" : "another cluster with groups"));
            }
            boolean isDryRun = offered.self() == ShardGroupTopology.FIRST;
            committer.commit(-1L, operations -> {
                requireNoUserData();
                for (int shard = 0; shard < HashSlots.SHARDS && !isDryRun; shard++) {
                    operations.execute(
                            shard,
                            new ShardControlOperation.SetPlacement(
                                    new ShardPlacement(State.AWAY, ShardGroupTopology.FIRST, 0)));
                }
            });
            Objects.requireNonNull(joinCheck).accept(request.requirements(), !isDryRun);
            if (!isDryRun) {
                committer.storeTopology(offered);
                LOG.info("this cluster has become group {} of another one", offered.self());
            }
            return isDryRun ? 0 : offered.self();
        } finally {
            topologyLock.unlock();
        }
    }

    /** Refuses to join if any shard has data. All shards must be locked. */
    private void requireNoUserData() throws RpcRefusedException {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            if (hasUserData(node, node.engine().shard(index))) {
                throw new RpcRefusedException(
                        "these servers have data, which would be lost; start them with empty folders");
            }
        }
    }

    /**
     * Whether a shard, which must be locked, has user data. The audit log does not count, because every server with
     * accounts has one.
     */
    static boolean hasUserData(DataNode node, Shard shard) {
        long count = shard.keyCount() + shard.queues().count() + shard.topics().topicCount();
        for (StreamRoom room : shard.streams().roomIndex().all()) {
            count += node.isReservedRoom(Bytes.of(room.name())) ? 0 : 1;
        }
        return count > 0;
    }

    /** Removes a group from the topology if the other groups own all shards. The removed group need not be running. */
    NoBody handleRemoveGroup(int group) throws IOException, InterruptedException {
        nameLock.lockInterruptibly();
        try {
            removeFromTopology(group);
            return NoBody.INSTANCE;
        } finally {
            nameLock.unlock();
        }
    }

    private void removeFromTopology(int removedGroup) throws IOException, InterruptedException {
        ClusterTopology topology = clientFactory.topology();
        if (!topology.others().contains(removedGroup)) {
            throw new RpcRefusedException(
                    removedGroup == ShardGroupTopology.FIRST
                            ? "the first group cannot be removed"
                            : "there is no group " + removedGroup);
        }
        checkOthersOwnAllShards(removedGroup, /* awaitPropagation= */ false);
        var _ = updateTopology(current -> current.without(removedGroup));
        try {
            // Check again: a migration to the group may have started before all other groups learned of its removal.
            checkOthersOwnAllShards(removedGroup, /* awaitPropagation= */ true);
        } catch (IOException e) {
            var _ = updateTopology(current -> current.with(
                    removedGroup, Objects.requireNonNull(topology.members().get(removedGroup))));
            throw e;
        }
        LOG.info("group {} does not belong to the cluster any more", removedGroup);
    }

    /**
     * Checks that the remaining groups own all shards, and that none is migrating.
     *
     * @param awaitPropagation whether to wait first until each remaining group has removed the group from its topology
     */
    private void checkOthersOwnAllShards(int removedGroup, boolean awaitPropagation)
            throws IOException, InterruptedException {
        long ownedShards = 0;
        for (int group :
                clientFactory.topology().without(removedGroup).members().keySet()) {
            try (ShardLeaderClient client = clientFactory.leaderClient(group)) {
                ShardGroupStatus status = ShardGroupStatus.fetch(client);
                for (int round = 0;
                        awaitPropagation && status.topology().others().contains(removedGroup);
                        round++) {
                    if (round == PROPAGATION_POLLS_MAX) {
                        throw new IOException("group " + group + " does not reach the first group");
                    }
                    node.scheduler().sleep(ShardGroupPoller.INTERVAL);
                    status = ShardGroupStatus.fetch(client);
                }
                // The keys are the shards that the group owns. Shards that are migrating away do not count.
                for (int shard : status.moves().keySet()) {
                    ownedShards |= 1L << shard & ~status.leaving();
                }
            }
        }
        if (ownedShards != -1L) {
            throw new RpcRefusedException(Long.bitCount(~ownedShards) + " shards are in group " + removedGroup
                    + ", or are moving; './synap cluster rebalance --without " + removedGroup + "' moves them away");
        }
    }

    /** Changes the topology, and returns it. */
    ClusterTopology updateTopology(UnaryOperator<ClusterTopology> change) throws IOException, InterruptedException {
        topologyLock.lockInterruptibly();
        try {
            ClusterTopology current = clientFactory.topology();
            ClusterTopology next = change.apply(current);
            if (!next.equals(current)) {
                committer.storeTopology(next);
            }
            return next;
        } finally {
            topologyLock.unlock();
        }
    }
}
