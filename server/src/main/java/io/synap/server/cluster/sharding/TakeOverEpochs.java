package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.core.node.DataNode;
import java.util.stream.IntStream;

/** The ownership epochs of shards that get an owner without a migration, see {@link MigrationTarget}. Stateless. */
public final class TakeOverEpochs {
    private TakeOverEpochs() {}

    /** Returns an epoch with which this node could take over any shard. */
    public static long next(DataNode node) {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToLong(
                        shard -> MigrationTarget.takeOverPlacement(node, shard).epoch())
                .max()
                .orElseThrow();
    }

    /** Whether a take-over lies between a placement and an epoch, whose owner may then lack the placement's data. */
    public static boolean isAfter(long epoch, ShardPlacement placement) {
        return MigrationTarget.isAfterTakeOver(epoch, placement);
    }
}
