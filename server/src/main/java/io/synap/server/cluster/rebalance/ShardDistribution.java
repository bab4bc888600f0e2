package io.synap.server.cluster.rebalance;

import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.ShardGroupAdmin.GroupOverview;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupStatus;
import io.synap.server.cluster.sharding.ShardSizeReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The placement and sizes of the shards: the input of {@link RebalancePlanner}. Immutable.
 *
 * @param isMigrating whether a shard is migrating, so that its placement may be outdated
 */
record ShardDistribution(List<Group> groups, List<Shard> shards, boolean isMigrating) {

    /**
     * A shard group's capacity.
     *
     * @param maxBytes the memory limit; 0 for none
     */
    record Group(int number, int featureLevel, long usedBytes, long maxBytes, long spareDiskBytes) {}

    /**
     * A shard's group and size.
     *
     * @param diskBytes the size of the shard's history files
     */
    record Shard(int index, int group, long bytes, boolean isPinned, long diskBytes) {
        /**
         * This many bytes on disk weigh as much as one byte in memory, because a server has much more disk than memory.
         */
        private static final int DISK_BYTES_PER_MEMORY_BYTE = 16;

        /** The weight that the planner balances. */
        long weight() {
            return bytes + diskBytes / DISK_BYTES_PER_MEMORY_BYTE;
        }
    }

    /**
     * Asks the leaders of these groups for the sizes of their shards. It blocks.
     *
     * @param failed the shards that count as pinned, because their migration has failed
     */
    static ShardDistribution fetch(ShardGroupRpcClient rpc, List<GroupOverview> overviews, Set<Integer> failed)
            throws IOException, InterruptedException {
        List<Group> groups = new ArrayList<>();
        List<Shard> shards = new ArrayList<>();
        boolean isMigrating = false;
        for (GroupOverview group : overviews) {
            ShardGroupStatus status = group.state();
            if (status == null) {
                throw new RpcRefusedException("group " + group.number() + " has no leader");
            }
            ShardSizeReport sizes = ShardSizeReport.fetch(rpc, group.number());
            groups.add(new Group(
                    group.number(),
                    status.featureLevel(),
                    status.usedBytes(),
                    sizes.maxBytes(),
                    sizes.spareDiskBytes()));
            isMigrating |= status.leaving() != 0;
            for (int index : status.moves().keySet()) {
                // During a migration's cutover both groups report the shard, so count it only for the group whose
                // ownership bitmask has it.
                if ((group.shards() & 1L << index) != 0) {
                    boolean isPinned = (sizes.pinned() & 1L << index) != 0 || failed.contains(index);
                    shards.add(new Shard(
                            index,
                            group.number(),
                            sizes.bytes().get(index),
                            isPinned,
                            sizes.diskBytes().get(index)));
                }
            }
        }
        return new ShardDistribution(groups, shards, isMigrating);
    }
}
