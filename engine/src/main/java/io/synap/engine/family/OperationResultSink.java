package io.synap.engine.family;

import io.synap.engine.kv.KeyValueEntry;

/**
 * Receives the key entries, messages or events that an operation returns, as native addresses. It runs under the
 * shard's lock. ADVANCE is the operation that removes expired data.
 */
@FunctionalInterface
public interface OperationResultSink {
    /** Ignores everything, for callers that need no values. */
    OperationResultSink NONE = entry -> {};

    /** Receives the entry, see {@link KeyValueEntry}, or other object that the operation returns; valid during the call. */
    void value(long entry);

    /**
     * Called before ADVANCE removes expired fields of this hash.
     *
     * @param removesKey whether all fields have expired, so that the key is removed too
     */
    default void fieldsExpired(long entry, boolean removesKey) {
        if (removesKey) {
            value(entry);
        }
    }

    /** Reports that an event was acknowledged this many milliseconds after its last delivery. */
    default void processed(long millis) {}

    /** Whether the sink accepts no more values, which stops an ADVANCE. */
    default boolean isFull() {
        return false;
    }
}
