package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.replication.log.WriteAheadLog;
import org.jspecify.annotations.Nullable;

/**
 * Tracks two log positions for an accessor: that of its last write, and the one that must be committed before its
 * results are sent. A read also waits for the writes that it has seen. Confined to the thread of that accessor.
 */
final class WalPositionTracker {
    private final DataNode node;
    private final @Nullable WriteAheadLog log;

    private long awaitedPosition;
    private long lastWritePosition;

    WalPositionTracker(DataNode node) {
        this.node = node;
        this.log = node.log();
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

    /** Returns the highest {@link #requiredPosition} of a set of shards. */
    long requiredPositionOfAll(long shards) {
        long highest = 0;
        for (long remaining = log == null ? 0 : shards; remaining != 0; remaining &= remaining - 1) {
            highest = Math.max(highest, requiredPosition(Long.numberOfTrailingZeros(remaining)));
        }
        return highest;
    }

    /** Records that the results of this batch depend on the log up to this position. */
    void observePosition(long position) {
        awaitedPosition = Math.max(awaitedPosition, position);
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
        observePosition(requiredPosition(shard));
    }

    /**
     * Records that the results depend on one key of a shard. If the key's last write is already committed, the reply
     * need not wait for other writes to the shard. That also holds during a shard migration, because the source group
     * never changes the key again.
     *
     * @param entry the native address of the key's entry; 0 if the key is absent
     */
    void observe(Shard shard, long entry) {
        if (log != null && (entry == 0 || !log.isCommitted(shard.index(), lastChangeOf(shard, entry)))) {
            observe(shard.index());
        }
    }

    /** SWAPDB moves keys to another database without changing their versions. */
    private static long lastChangeOf(Shard shard, long entry) {
        return Math.max(KeyValueEntry.version(entry), shard.lastSwapSequence());
    }

    /** The log position that notifications of a shard must wait for; 0 for none. */
    long requiredPosition(int shard) {
        return log == null ? 0 : node.appendedPosition(shard);
    }

    long lastWrite() {
        return lastWritePosition;
    }

    /**
     * Returns and resets the position that results must wait for, including the log's read barrier; 0 if it is already
     * committed.
     */
    long takeAwaitedPosition() {
        if (log == null) {
            return 0;
        }
        long position = Math.max(awaitedPosition, log.readBarrier(Math.max(awaitedPosition, lastWritePosition)));
        awaitedPosition = 0;
        return position > log.committed() ? position : 0;
    }

    void discardAwaitedPosition() {
        awaitedPosition = 0;
    }
}
