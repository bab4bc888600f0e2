package io.synap.server.core.node;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WriteAheadLog;
import org.jspecify.annotations.Nullable;

/**
 * Tracks two log positions for an accessor: that of its last write, and the one that must be synced before its results
 * are sent. Confined to the thread of that accessor.
 */
final class WalPositionTracker {
    private final DataNode node;
    private final @Nullable WriteAheadLog log;

    /**
     * Whether replies wait for an fsync or a Raft commit. If so, a read must also wait for the writes that it has seen.
     */
    private final boolean repliesAwaitSync;

    private long awaitedPosition;
    private long lastWritePosition;

    WalPositionTracker(DataNode node) {
        this.node = node;
        this.log = node.log();
        this.repliesAwaitSync = node.repliesAwaitSync();
    }

    /** Sets the log position of an appended operation. */
    void recordWrite(int shard, long position) {
        lastWritePosition = position;
        node.setAppendedPosition(shard, position);
    }

    /** Like {@link #recordWrite}, for a set of shards. */
    void recordWrites(long shards, long position) {
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            recordWrite(Long.numberOfTrailingZeros(remaining), position);
        }
    }

    /** Like {@link #observe(int)}, for a set of shards. Returns their highest {@link #requiredPosition}. */
    long observeAll(long shards) {
        long highest = 0;
        for (long remaining = repliesAwaitSync ? shards : 0; remaining != 0; remaining &= remaining - 1) {
            highest = Math.max(highest, requiredPosition(Long.numberOfTrailingZeros(remaining)));
        }
        awaitedPosition = Math.max(awaitedPosition, highest);
        return highest;
    }

    /**
     * Treats the shard's last log position as this accessor's own write, so that a deduplicated retry waits for the
     * same durability as its original.
     */
    void adoptShardPosition(int shard) {
        lastWritePosition = Math.max(lastWritePosition, node.appendedPosition(shard));
    }

    /** Treats the last write of a system record as this accessor's own write. */
    void adoptSystemRecordPosition() {
        lastWritePosition = Math.max(lastWritePosition, node.records().lastWritePosition());
    }

    /** Records that the results of this batch depend on the state of a shard. */
    void observe(int shard) {
        if (repliesAwaitSync) {
            awaitedPosition = Math.max(awaitedPosition, node.appendedPosition(shard));
        }
    }

    /**
     * Records that the results depend on one key of a shard. If the key's last write is already committed, the reply
     * need not wait for other writes to the shard. That also holds during a shard migration, because the source group
     * never changes the key again.
     *
     * @param entry the native address of the key's entry; 0 if the key is absent
     */
    void observe(int shard, long entry) {
        if (repliesAwaitSync && (entry == 0 || !isCommitted(shard, KeyValueEntry.version(entry)))) {
            observe(shard);
        }
    }

    private boolean isCommitted(int shard, long sequence) {
        ShardSequenceVector committed = log == null ? null : log.sequences();
        return committed != null && sequence <= committed.get(shard);
    }

    /** The log position that notifications of a shard must wait for; 0 for none. */
    long requiredPosition(int shard) {
        return repliesAwaitSync ? node.appendedPosition(shard) : 0;
    }

    long lastWrite() {
        return lastWritePosition;
    }

    /**
     * Returns and resets the position that results must wait for, including the log's read barrier; 0 if it is already
     * synced.
     */
    long takeAwaitedPosition() {
        if (log == null) {
            return 0;
        }
        long position = Math.max(awaitedPosition, log.readBarrier());
        awaitedPosition = 0;
        return position > log.synced() ? position : 0;
    }

    /** Requests a sync of the last write under every fsync policy; returns false if it is synced already. */
    boolean sync() {
        boolean unsynced = log != null && lastWritePosition > log.synced();
        if (log != null && unsynced) {
            log.requestSync();
        }
        return unsynced;
    }

    void awaitLast() {
        if (sync()) {
            awaitedPosition = Math.max(awaitedPosition, lastWritePosition);
        }
    }
}
