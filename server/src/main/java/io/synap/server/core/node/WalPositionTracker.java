package io.synap.server.core.node;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WriteAheadLog;
import org.jspecify.annotations.Nullable;

/**
 * The log positions that an accessor has written, and the one that its results must wait for. Confined to the thread of
 * that accessor.
 */
final class WalPositionTracker {
    private final DataNode node;
    private final @Nullable WriteAheadLog log;
    private final boolean gated;
    private long awaited;
    private long written;

    WalPositionTracker(DataNode node) {
        this.node = node;
        this.log = node.log();
        this.gated = node.repliesAwaitSync();
    }

    /** Sets the log position of an appended operation. */
    void wrote(int shard, long position) {
        written = position;
        node.appended(shard, position);
    }

    /** As {@link #wrote}, for a set of shards. */
    void wroteAll(long shards, long position) {
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            wrote(Long.numberOfTrailingZeros(rest), position);
        }
    }

    /** As {@link #observe(int)}, for a set of shards. Returns the highest of {@link #seen}. */
    long observeAll(long shards) {
        long seen = 0;
        for (long rest = gated ? shards : 0; rest != 0; rest &= rest - 1) {
            seen = Math.max(seen, seen(Long.numberOfTrailingZeros(rest)));
        }
        awaited = Math.max(awaited, seen);
        return seen;
    }

    /** A repeated request is as durable as the first one, so its position is at least that of the shard. */
    void wroteBefore(int shard) {
        written = Math.max(written, node.appendedPosition(shard));
    }

    /** The results of this batch depend on the state of a shard. */
    void observe(int shard) {
        if (gated) {
            awaited = Math.max(awaited, node.appendedPosition(shard));
        }
    }

    /**
     * The results depend on one entry of a shard, or on its absence (0). A committed entry needs no wait. That is also
     * true while the shard's migration is not committed yet, because the source group never changes it again.
     */
    void observe(int shard, long entry) {
        if (gated && (entry == 0 || !isCommitted(shard, KeyValueEntry.version(entry)))) {
            observe(shard);
        }
    }

    private boolean isCommitted(int shard, long sequence) {
        ShardSequenceVector agreed = log == null ? null : log.sequences();
        return agreed != null && sequence <= agreed.get(shard);
    }

    /** The log position that notifications of a shard must wait for; 0 for none. */
    long seen(int shard) {
        return gated ? node.appendedPosition(shard) : 0;
    }

    long last() {
        return written;
    }

    long takeAwaited() {
        if (log == null) {
            return 0;
        }
        long position = Math.max(awaited, log.readBarrier());
        awaited = 0;
        return position > log.synced() ? position : 0;
    }

    /** Requests a sync of the last write under every fsync policy; returns false if it is synced already. */
    boolean sync() {
        boolean unsynced = log != null && written > log.synced();
        if (log != null && unsynced) {
            log.requestSync();
        }
        return unsynced;
    }

    void awaitLast() {
        if (sync()) {
            awaited = Math.max(awaited, written);
        }
    }
}
