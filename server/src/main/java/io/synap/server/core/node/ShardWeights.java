package io.synap.server.core.node;

import io.synap.protocol.HashSlots;
import java.util.function.IntToLongFunction;

/**
 * Draws shards in proportion to their keys, so that a key is as likely to be sampled in a large shard as in a small
 * one. Confined to one thread.
 */
final class ShardWeights {
    private final IntToLongFunction weightOfShard;
    /** For each shard, the sum of its weight and those of the shards before it. */
    private final long[] sums = new long[HashSlots.SHARDS];

    ShardWeights(IntToLongFunction weightOfShard) {
        this.weightOfShard = weightOfShard;
    }

    /** Reads the weights again. */
    void refresh() {
        long sum = 0;
        for (int index = 0; index < sums.length; index++) {
            sum += weightOfShard.applyAsLong(index);
            sums[index] = sum;
        }
    }

    /** Returns the index of a shard, or -1 if all weights are 0. */
    int draw(long randomBits) {
        long rank = Math.unsignedMultiplyHigh(randomBits, sums[sums.length - 1]);
        for (int index = 0; index < sums.length; index++) {
            if (rank < sums[index]) {
                return index;
            }
        }
        return -1;
    }
}
