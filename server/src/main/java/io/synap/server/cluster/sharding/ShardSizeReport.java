package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * The shard sizes and capacity of a shard group, for planning a rebalance. Immutable.
 *
 * @param bytes the size of each of the 64 shards, without the system records, which do not migrate
 * @param pinned the shards that cannot migrate; bit i is shard i
 * @param maxBytes the group's {@code memory.max}; 0 if there is none
 * @param isUnused whether no shard has ever migrated to or from the group
 * @param diskBytes the size of each shard's history files
 * @param spareDiskBytes the space on the leader's disk that is still available for history files
 */
public record ShardSizeReport(
        List<Long> bytes, long pinned, long maxBytes, boolean isUnused, List<Long> diskBytes, long spareDiskBytes) {

    /** The request is retried for this long, because a pooled connection may point to a former leader. */
    private static final long RETRY_MILLIS_MAX = 1_000;

    /** Fetches a group's report from its leader. */
    public static ShardSizeReport fetch(ShardGroupRpcClient rpc, int group) throws IOException, InterruptedException {
        try {
            return rpc.callWithRetry(() -> group, RETRY_MILLIS_MAX, TopologyRpcs.SHARD_SIZES, () -> NoBody.INSTANCE);
        } catch (SynapException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    static ShardSizeReport measure(DataNode node, ShardMigrationCommitter committer)
            throws IOException, InterruptedException {
        List<Long> bytes = new ArrayList<>();
        long[] pinned = new long[1];
        committer.commit(-1L, _ -> {
            for (int index = 0; index < HashSlots.SHARDS; index++) {
                Shard shard = node.engine().shard(index);
                bytes.add(shard.usedBytes() - shard.records().usedBytes());
            }
            pinned[0] = ColocationRules.pinnedShards(node);
        });
        boolean isUnused = IntStream.range(0, HashSlots.SHARDS)
                .allMatch(index -> node.engine().shard(index).placement().epoch() == 0);
        DiskHistoryFileStore store = Objects.requireNonNull(node.history().store(), "a member has persistence");
        List<Long> diskBytes = IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(index -> MigrationFileSender.historyFilesOf(
                                node.engine().shard(index))
                        .stream()
                        .mapToLong(store::fileBytes)
                        .sum())
                .toList();
        return new ShardSizeReport(
                bytes, pinned[0], node.budget().maxBytes(), isUnused, diskBytes, store.spareDiskBytes());
    }
}
