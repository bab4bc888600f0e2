package io.synap.engine.family;

import io.synap.engine.kv.KeyValueEntry;

/**
 * Receives the entries, messages or events that an operation returns, by their address. It runs under the shard's lock.
 */
@FunctionalInterface
public interface OperationResultSink {
    /** Ignores everything, for callers that need no values. */
    OperationResultSink NONE = entry -> {};

    /** Receives the entry, see {@link KeyValueEntry}, or other object that the operation returns; valid during the call. */
    void value(long entry);

    /**
     * ADVANCE is about to remove expired fields of this hash.
     *
     * @param all whether the key goes with them
     */
    default void fieldsExpired(long entry, boolean all) {
        if (all) {
            value(entry);
        }
    }

    /** An event was acknowledged this many milliseconds after its last delivery. */
    default void processed(long millis) {}

    /** Whether it accepts no more values; then ADVANCE stops. */
    default boolean isFull() {
        return false;
    }
}
