package io.synap.replication.history;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Incarnations;
import java.util.function.Supplier;

/**
 * Counts the operations applied since its creation. To avoid an overflow, it must be read at least once per 2^32
 * operations of any shard. Thread-safe.
 */
public final class AppliedOperationCounter {
    private final Supplier<ShardSequenceVector> applied;

    // Guarded by this.
    private ShardSequenceVector lastSequences;
    private long count;

    public AppliedOperationCounter(Supplier<ShardSequenceVector> applied) {
        this.applied = applied;
        this.lastSequences = applied.get();
    }

    public synchronized long count() {
        ShardSequenceVector current = applied.get();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            if (!Incarnations.liesBetween(lastSequences.get(shard), current.get(shard))) {
                count += lastSequences.countUntil(current, shard);
            }
        }
        lastSequences = current;
        return count;
    }
}
