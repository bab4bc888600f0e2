package io.synap.replication.history;

import java.util.function.Supplier;

/** Counts the operations since its creation. It must be read once in 2^32 operations of a shard. Thread-safe. */
public final class AppliedOperationCounter {
    private final Supplier<ShardSequenceVector> applied;

    // Guarded by this.
    private ShardSequenceVector counted;
    private long count;

    public AppliedOperationCounter(Supplier<ShardSequenceVector> applied) {
        this.applied = applied;
        this.counted = applied.get();
    }

    public synchronized long count() {
        ShardSequenceVector present = applied.get();
        count += counted.countUntil(present);
        counted = present;
        return count;
    }
}
