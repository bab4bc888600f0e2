package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.server.core.node.DataNode;
import java.util.stream.IntStream;

/** The ownership epochs of shards that get an owner without a migration. Stateless. */
public final class TakeOverEpochs {
    /**
     * The minimum jump of a shard's migration count in a take-over. A normal migration adds only 1, so a jump of this
     * size identifies a take-over.
     */
    private static final long TAKE_OVER_EPOCH_JUMP = 1 << 16;

    private TakeOverEpochs() {}

    /** Returns an epoch with which this node could take over any shard. */
    public static long next(DataNode node) {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToLong(shard -> placement(node, shard).epoch())
                .max()
                .orElseThrow();
    }

    /**
     * Returns the placement of a shard after a take-over. Its migration count must exceed all earlier ones, including
     * those that only a lost group knows, so it is derived from the current time, unless that is behind a known count.
     */
    static ShardPlacement placement(DataNode node, int shard) {
        long aboveKnown = node.groups().latestPlacement(shard).epoch() + TAKE_OVER_EPOCH_JUMP;
        return new ShardPlacement(State.SERVED, 0, Math.max(node.time().now() * TAKE_OVER_EPOCH_JUMP, aboveKnown));
    }

    /**
     * Whether another group's migration count shows a take-over after the local placement. That group may then lack the
     * shard's data.
     */
    public static boolean isAfter(long ownershipEpoch, ShardPlacement localPlacement) {
        return ownershipEpoch - localPlacement.epoch() >= TAKE_OVER_EPOCH_JUMP;
    }
}
