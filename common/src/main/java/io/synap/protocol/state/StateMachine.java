package io.synap.protocol.state;

import io.synap.protocol.tiering.HistoryFileStore;

/**
 * A deterministic state, split into {@link io.synap.protocol.HashSlots#SHARDS} shards. Each shard counts the operations
 * applied to it as its <em>sequence</em>. Thread-safe: it takes each shard's lock itself. While a shard is restored or
 * replayed, no other thread may use it.
 */
public interface StateMachine {
    /** The number of operations applied to the shard since it was created. */
    long sequence(int shard);

    /**
     * Returns the sequence for metrics. Unlike {@link #sequence}, it does not wait for a long script, and includes the
     * script's unlogged operations.
     */
    default long sequenceForMetrics(int shard) {
        return sequence(shard);
    }

    /** The time of the shard's last operation, milliseconds since 1970. */
    long time(int shard);

    /**
     * Applies one logged operation. The operation must have exactly this sequence, and it must change the state;
     * anything else means that the log does not belong to the state.
     *
     * @throws IllegalStateException if the sequence does not follow, or the operation is rejected
     */
    void replay(int shard, long sequence, long time, long operationAddress);

    /** Sets where the fields of sealed events are stored, before anything is restored or replayed. A state without rooms ignores it. */
    default void useHistoryFileStore(HistoryFileStore store) {}

    /** Opens an image of the shard at its current sequence, to be read while the shard serves requests. */
    ShardImage openImage(int shard);

    /**
     * Adds items of an image to an empty shard. The range contains complete items: for each an i64 version, then a SET
     * in its encoded form.
     *
     * @throws IllegalStateException if an item is malformed or does not belong to the shard
     */
    void restoreItems(int shard, long address, long length);

    /** Completes a restore: the shard continues from this sequence and time. */
    void completeRestore(int shard, long sequence, long time);
}
