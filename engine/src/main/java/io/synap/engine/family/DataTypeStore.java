package io.synap.engine.family;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.state.ShardDigestRange;

/**
 * One kind of data that a shard stores in addition to keys: queues, rooms, topics, sessions, records. Confined to its shard's lock, except
 * {@link #usedBytes}.
 *
 * <p>All decisions of a family depend only on its state, the operation and the operation's time. Its state consists of
 * units that images save, see {@link CopyOnWriteUnitRegistry}.
 */
public interface DataTypeStore {
    /**
     * A family's shard resources.
     *
     * @param hashSeed only for hash tables; the state does not depend on it
     */
    record Parts(PagePool pool, long hashSeed, CopyOnWriteUnitRegistry units, Readiness readiness) {}

    /** Is notified when something can be read or received that could not be before. */
    interface Readiness {
        void ready(Kind kind, byte[] name);
    }

    /** The approximate size of a named object in addition to the data in its operation. */
    int OVERHEAD_BYTES = 512;

    /** The readiness source. */
    enum Kind {
        QUEUE,
        ROOM,
        /** A key has become a list or a sorted set. Further items are not reported while it exists. The name is reused after the call. */
        KEY,
        /** A record was changed or removed. */
        RECORD,
        /** Two databases were exchanged; there is no name. */
        DATABASES,
        /** The shard has another placement; there is no name. */
        SHARD
    }

    /**
     * Executes an operation of this family. If it changes the state, it reports that to the outcome and uses the
     * sequence. Otherwise the state must stay exactly the same.
     *
     * @param now never earlier than the shard's time
     * @param sink receives the results, see each operation
     */
    void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink);

    /**
     * The maximum number of logical bytes that an operation would add, minus what it removes; 0 if it would be refused
     * or changes nothing. It is called only when memory is low.
     */
    default long growth(long operation, long now) {
        return EncodedOperation.length(operation) + (long) OVERHEAD_BYTES;
    }

    /** Skips numbers in all counters that users see, see {@link io.synap.protocol.operation.EpochSequenceNumbers}. */
    default void skip() {}

    /** When something is due next, in milliseconds since 1970; Long.MAX_VALUE if nothing is. */
    long nextDeadline();

    /** Processes at most this many due timers, earliest first; returns how many. */
    long advance(long most, long sequence, long now);

    /**
     * Adds an item of an image to an empty state. Items may arrive in any order.
     *
     * @throws IllegalStateException if the item is malformed or contradicts other items
     */
    void restore(long item, int length);

    /** Called after the last item of an image. */
    void restoreEnd();

    /** The logical bytes, which are the same on every copy. From any thread. */
    long usedBytes();

    /** Does a small part of the housekeeping, which does not change the state; returns true if there is more to do. */
    boolean reclaimMemory();

    /**
     * A 64-bit digest of the state, which is the same on every copy. Of messages, events and other data without limit, it visits only
     * the sample.
     */
    long digest(ShardDigestRange sample);

    /** Removes everything. */
    void reset();
}
