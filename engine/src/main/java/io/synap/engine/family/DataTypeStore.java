package io.synap.engine.family;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.state.ShardDigestRange;

/**
 * The store for one data type that a shard holds in addition to keys: queues, rooms (streams), topics, idempotency
 * sessions or system records. Confined to its shard's lock, except {@link #usedBytes}.
 *
 * <p>A store is deterministic: its decisions depend only on its state, the operation and the operation's time. Its
 * state consists of copy-on-write units, which are written as items to the shard's images (snapshots); see
 * {@link CopyOnWriteUnitRegistry}. Operations and items are passed as native addresses.
 */
public interface DataTypeStore {
    /**
     * The resources that a shard provides to its stores.
     *
     * @param hashSeed the seed for hash tables; the state does not depend on it
     */
    record ShardResources(
            PagePool pool,
            long hashSeed,
            CopyOnWriteUnitRegistry units,
            ReadinessListener readiness,
            ShardIncarnation incarnation,
            UndoJournal journal) {}

    /** A listener that is called when new data can be read or received. */
    interface ReadinessListener {
        void ready(Kind kind, byte[] name);
    }

    /** The approximate size of a named object in addition to the data in its operation. */
    int OVERHEAD_BYTES = 512;

    /** The kind of object that a readiness notification is about. */
    enum Kind {
        QUEUE,
        ROOM,
        /**
         * A key has become a list or a sorted set. Later additions to it are not reported. The name array is reused
         * after the call.
         */
        KEY,
        /** A system record was changed or removed. */
        RECORD,
        /** Two databases were swapped. The name is empty. */
        DATABASES,
        /** The shard's placement or fence has changed. The name is empty. */
        SHARD
    }

    /**
     * Executes an operation of this data type. If it changes the state, it marks the outcome as applied and consumes
     * the sequence. Otherwise the state must stay exactly the same.
     *
     * @param now the operation's time, which is never earlier than the shard's time
     * @param sink receives the results, as documented for each operation
     */
    void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink);

    /**
     * The maximum number of logical bytes that an operation would add, minus what it removes; 0 if it would be refused
     * or changes nothing. It is called only when memory is low.
     */
    default long growth(long operation, long now) {
        return EncodedOperation.length(operation) + (long) OVERHEAD_BYTES;
    }

    /**
     * Advances all user-visible counters after a crash or a recovery; see {@link ShardIncarnation#skipLost}.
     */
    default void skipPossiblyLostIds() {}

    /** The earliest timer deadline, in epoch milliseconds; Long.MAX_VALUE if there is none. */
    long nextDeadline();

    /** Processes at most this many due timers, earliest first; returns how many. */
    long fireDueTimers(long countMax, long sequence, long now);

    /**
     * Adds an item of an image to an empty state. Items may arrive in any order.
     *
     * @throws IllegalStateException if the item is malformed or contradicts other items
     */
    void restore(long item, int length);

    /** Called after the last item of an image. */
    void restoreEnd();

    /** The logical bytes, which are the same on every replica. Thread-safe. */
    long usedBytes();

    /** Does a small part of the housekeeping, which does not change the state; returns true if there is more to do. */
    boolean reclaimMemory();

    /**
     * A 64-bit digest of the state, which is the same on every replica. For unbounded data, such as messages and
     * events, it covers only the given range.
     */
    long digest(ShardDigestRange range);

    /** Removes everything. */
    void reset();
}
