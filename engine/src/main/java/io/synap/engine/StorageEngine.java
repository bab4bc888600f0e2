package io.synap.engine;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.memory.PagePool;
import io.synap.engine.queue.QueueListener;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.StateMachine;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The in-memory state of a node: 64 {@link Shard}s, and the pool of native memory that they share.
 *
 * <p>The engine is a deterministic state machine. It has no thread, clock or source of randomness; callers pass times
 * and random numbers. It has two kinds of users:
 *
 * <ul>
 *   <li>The server hashes a request's key to a {@link #shard}, locks it, applies an operation, and logs the operation
 *       before it unlocks.
 *   <li>Persistence and replication use the {@link StateMachine} interface to replay logged operations, to read a
 *       shard's image for a snapshot, and to restore it.
 * </ul>
 *
 * <p>Thread-safe: the methods of this class take the shard's lock where they need it. Code that uses a shard directly
 * must take the lock itself. Totals such as {@link #usedBytes} are summed without locks, so they are not an atomic
 * snapshot.
 *
 * <p>Logical bytes are the same on every replica; physical bytes depend on fragmentation. The owner must call
 * {@link #reclaimMemory} regularly. If a native allocation fails during an operation, the state is undefined and the
 * node must stop.
 */
public final class StorageEngine implements StateMachine, AutoCloseable {
    final PagePool pool = new PagePool();
    private final Shard[] shards = new Shard[HashSlots.SHARDS];

    /** The base limit for the bytes that an open snapshot may copy because they change before it reads them. */
    private final long imageSavedBytesMax;

    private final Shard placeholderShard;
    private final int valueBytesMax;

    /** The hash seed of all shards and databases. */
    final long hashSeed;

    public StorageEngine(EngineOptions options) {
        this(options, CopyOnWriteShardImage.SAVED_BYTES_MAX);
    }

    StorageEngine(EngineOptions options, long imageSavedBytesMax) {
        this.hashSeed = options.hashSeed();
        this.valueBytesMax = options.valueBytesMax();
        this.imageSavedBytesMax = imageSavedBytesMax;
        for (int i = 0; i < shards.length; i++) {
            shards[i] = new Shard(i, options, pool);
        }
        placeholderShard = new Shard(0, options, pool);
    }

    /**
     * Returns an empty, read-only stand-in for a shard that is not served here, because the real shard's lock may be
     * held for a long time.
     */
    public Shard placeholderShard() {
        return placeholderShard;
    }

    /** A shard by its index, 0 to 63. */
    public Shard shard(int index) {
        return shards[index];
    }

    /** Whether an operation, whose shard is locked, would be rejected for the size of a value that it contains. */
    public boolean exceedsValueLimit(long operation) {
        if (EncodedOperation.valueLength(operation) <= valueBytesMax) {
            return false;
        }
        int index = HashSlots.shardOf(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        return shards[index].keyExecutor.exceedsValueLimit(operation, valueBytesMax);
    }

    /** The maximum size of a value that a client can write. */
    public int valueBytesMax() {
        return valueBytesMax;
    }

    /**
     * Fences or unfences a shard, under its lock. A fenced shard is not served on this node, even if this node's shard
     * group owns it.
     */
    public void setFenced(int index, boolean isFenced) {
        shard(index).migration.setFenced(isFenced);
    }

    /**
     * Whether a shard is fenced on this node, or on all members of the group because its ownership record (placement)
     * is superseded.
     */
    public boolean isFenced(int index) {
        return shard(index).migration.isFenced || shard(index).placement().isSuperseded();
    }

    /**
     * Sets the listener that is notified when data becomes available to blocked readers and consumers. It is called
     * under the shard's lock, so it must be fast.
     */
    public void setReadinessListener(Shard.ReadinessListener listener) {
        for (Shard shard : shards) {
            shard.lock();
            try {
                shard.setReadinessListener(listener);
            } finally {
                shard.unlock();
            }
        }
    }

    /** Sets the only listener for the ends of keyed queue messages. */
    public void setQueueListener(QueueListener listener) {
        for (Shard shard : shards) {
            shard.lock();
            try {
                shard.queues().setListener(shard.index(), listener);
            } finally {
                shard.unlock();
            }
        }
    }

    /** The logical bytes of all shards. The memory budget counts them; they are the same on every replica. */
    public long usedBytes() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.usedBytes();
        }
        return sum;
    }

    /** The part of {@link #usedBytes} used by everything except keys. */
    public long nonKeyBytes() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.nonKeyBytes();
        }
        return sum;
    }

    /** The part of {@link #usedBytes} used by keys that the policy may evict. */
    public long evictableBytes(EvictionPolicy policy) {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.databases().evictableBytes(policy);
        }
        return sum;
    }

    /** Changes which access statistics are kept. */
    public void setAccessTracking(LruLfuMode mode) {
        for (Shard shard : shards) {
            shard.lockForInspection();
            try {
                shard.setAccessTracking(mode);
            } finally {
                shard.unlock();
            }
        }
    }

    /** The native memory that the shards share. */
    public PagePool pagePool() {
        return pool;
    }

    /** Physical bytes mapped from the operating system. */
    public long reservedBytes() {
        return pool.reservedBytes();
    }

    /** The size of the large values that were removed, and that readers still use. From any thread. */
    public long retainedBytes() {
        return pool.retainedBytes();
    }

    /** The number of keys in all shards. */
    public long keyCount() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.keyCount();
        }
        return sum;
    }

    /** The number of keys in one database. */
    public long keyCount(int database) {
        return Arrays.stream(shards)
                .mapToLong(shard -> shard.databases().keyCount(database))
                .sum();
    }

    /** The number of streams (rooms) with a TTL in one database. */
    public long expiringRoomCount(int database) {
        return Arrays.stream(shards)
                .mapToLong(shard -> shard.streams().roomIndex().of(database).expiringCount())
                .sum();
    }

    /** The number of queues in all shards. */
    public int queueCount() {
        int sum = 0;
        for (Shard shard : shards) {
            sum += shard.queues().count();
        }
        return sum;
    }

    /** The number of shared consumer groups in all shards. */
    public int sharedGroupCount() {
        int sum = 0;
        for (Shard shard : shards) {
            sum += shard.streams().groupCount();
        }
        return sum;
    }

    /** The number of keys with a deadline in all shards. */
    public long expiringKeyCount() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.databases().expiringKeyCount();
        }
        return sum;
    }

    /**
     * Does a small part of the housekeeping, which takes well under a millisecond: frees memory that readers held,
     * empties sparse pages, and returns free memory to the operating system. One thread calls it regularly, and a
     * write that lacks pages does too. Returns true if there is more to do.
     */
    public boolean reclaimMemory() {
        boolean more = false;
        for (Shard shard : shards) {
            if (shard.shardLock().tryLock()) {
                try {
                    more |= shard.reclaimMemory();
                } finally {
                    shard.unlock();
                }
            }
        }
        boolean trimmed = pool.trim();
        return more || trimmed;
    }

    @Override
    public long sequence(int shard) {
        Shard target = shards[shard];
        target.lock();
        try {
            return target.sequence();
        } finally {
            target.unlock();
        }
    }

    /**
     * Like {@link #sequence}, but does not wait for a paused transaction, so it may count operations that are not
     * logged yet. It counts none that can still be rolled back.
     */
    @Override
    public long sequenceForMetrics(int shard) {
        Shard target = shards[shard];
        target.lockForInspection();
        try {
            return target.irreversibleSequence();
        } finally {
            target.unlock();
        }
    }

    @Override
    public long time(int shard) {
        Shard target = shards[shard];
        target.lock();
        try {
            return target.time();
        } finally {
            target.unlock();
        }
    }

    /** The time of the last operation, in epoch milliseconds. Shards that are placed in another group are ignored. */
    public long time() {
        return Arrays.stream(shards)
                .filter(shard -> shard.placement().state() != ShardPlacement.State.AWAY)
                .mapToLong(shard -> time(shard.index()))
                .max()
                .orElse(0);
    }

    @Override
    public void replay(int shard, long sequence, long time, long operation) {
        Shard target = shards[shard];
        target.lock();
        try {
            target.replay(sequence, time, operation, target.replayOutcome, OperationResultSink.NONE);
        } finally {
            target.unlock();
        }
    }

    @Override
    public void useHistoryFileStore(HistoryFileStore store) {
        for (Shard shard : shards) {
            shard.lock();
            try {
                shard.streams().history().useStore(store);
            } finally {
                shard.unlock();
            }
        }
    }

    /**
     * The history files that the state refers to, with their content sizes. The shards are read one by one, not
     * atomically.
     */
    public Map<HistoryFileId, Integer> historyFiles() {
        Map<HistoryFileId, Integer> historyFiles = new HashMap<>();
        for (Shard shard : shards) {
            shard.lockForInspection();
            try {
                historyFiles.putAll(shard.streams().history().files());
            } finally {
                shard.unlock();
            }
        }
        return historyFiles;
    }

    @Override
    public ShardImage openImage(int shard) {
        Shard target = shards[shard];
        target.lock();
        try {
            return target.openImage(imageSavedBytesMax);
        } finally {
            target.unlock();
        }
    }

    @Override
    public void restoreItems(int shard, long address, long length) {
        Shard target = shards[shard];
        target.lock();
        try {
            target.restoreItems(address, length, /* isMigration= */ false);
        } finally {
            target.unlock();
        }
    }

    @Override
    public void completeRestore(int shard, long sequence, long time) {
        Shard target = shards[shard];
        target.lock();
        try {
            target.restoreEnd(sequence, time);
        } finally {
            target.unlock();
        }
    }

    /** Unmaps all memory. The engine, its shards and its images must not be used any more. */
    @Override
    public void close() {
        pool.close();
    }
}
