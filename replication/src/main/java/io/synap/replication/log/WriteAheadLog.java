package io.synap.replication.log;

import io.synap.replication.history.ShardSequenceVector;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log of a node. It stores operations, and reports when they are <em>committed</em>, so that clients may
 * see them: when the fsync policy is satisfied, or when a quorum has stored them. Thread-safe; the operations of a shard are appended under its lock, in the order of
 * their sequences.
 *
 * <p>A <em>log position</em> counts the bytes appended since the process started. It is not stored.
 */
public interface WriteAheadLog {
    /**
     * Whether each thread may append one record of this size. Must be checked before a shard's lock is taken, once for
     * each append. Always false after a failure.
     */
    boolean hasCapacity(long bytes);

    /** Runs the action when there is capacity again, or after a failure; on any thread, possibly at once. */
    void whenCapacity(Runnable callback);

    /** Whether the log has failed, or its leader has stepped down. It then never has capacity again. */
    boolean failed();

    /** The available disk space. Callers must refuse operations that do not fit before {@link #hasCapacity}. */
    LogCapacity capacity();

    /** Whether the disk has space for a record of this size. */
    boolean hasDiskCapacity(long bytes);

    /**
     * Appends an operation that this node has executed. Must be called under the shard's lock, after {@link #hasCapacity}.
     *
     * @return the log position that {@link #committed} must reach before anyone may rely on the operation
     */
    long append(int shard, long sequence, long time, long operation, int length);

    /** Appends several operations as one record, under the locks of all their shards. */
    long append(WalRecordBuilder record);

    /** Appends operations that another node has executed, under the locks of all their shards. */
    long appendReplayed(WalRecordBuilder record);

    /** Ends a batch of appends. */
    void endBatch();

    /**
     * As {@link #endBatch}, but the calling thread may write a small batch itself. Only for threads that nothing
     * interrupts, such as the server's own event loops: an interrupt during the write would close the log's file.
     */
    default void endBatchOrWriteInline() {
        endBatch();
    }

    /** Requests that {@link #synced} soon reaches everything appended so far, whatever the policy. */
    void requestSync();

    /**
     * Returns the log position that {@link #committed} must reach before the results of earlier reads may be sent to
     * clients, or 0 if they may be sent at once. Reaching it proves that no other server has written meanwhile.
     */
    long readBarrier();

    /** As {@link #readBarrier()}, but may return this position of an appended record, if its commit gives the proof. */
    default long readBarrier(long recordPosition) {
        return readBarrier();
    }

    /** The committed sequences; null outside a cluster. */
    @Nullable
    ShardSequenceVector sequences();

    /** The log position before which all operations are durable: synced to disk, or committed in a cluster. */
    long synced();

    /** Adds a listener that is called when {@link #synced} has advanced. */
    void onSynced(LogPositionListener listener);

    /** The log position before which clients may see all operations. */
    default long committed() {
        return synced();
    }

    /** Whether a shard's operations up to this sequence are known to be committed. */
    default boolean isCommitted(int shard, long sequence) {
        ShardSequenceVector committed = sequences();
        return committed != null && sequence <= committed.get(shard);
    }

    /** Adds a listener that is called when {@link #committed} has advanced. */
    default void onCommitted(LogPositionListener listener) {
        onSynced(listener);
    }
}
