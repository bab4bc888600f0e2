package io.synap.engine;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.StateMachine;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The state of a node: 64 shards and their shared memory. Thread-safe: its methods take the shard's lock. Code that
 * uses a {@link Shard} directly must take the lock itself.
 */
public final class StorageEngine implements StateMachine, AutoCloseable {
    final PagePool pool = new PagePool();
    private final Shard[] shards = new Shard[HashSlots.SHARDS];
    private final long imageSavedBytesMax;
    private final Shard absent;
    private final int valueBytesMax;

    /** All shards and databases have this seed. */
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
        absent = new Shard(0, options, pool);
    }

    /** Stands for a shard that is not served, whose lock can be held for long. It is only read, and always empty. */
    public Shard absent() {
        return absent;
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
        int index = HashSlots.shardOf(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        return shards[index].writer.exceeds(operation, EngineOptions.valueLimit(operation, valueBytesMax));
    }

    /** The maximum size of a value that a client can write. */
    public int valueBytesMax() {
        return valueBytesMax;
    }

    /** While a shard is fenced, it is not served on this node, whatever its placement is. Takes its lock. */
    public void fence(int index, boolean isFenced) {
        shard(index).moves.fence(isFenced);
    }

    /** A superseded shard is fenced on all members. */
    public boolean isFenced(int index) {
        return shard(index).moves.isFenced || shard(index).placement().isSuperseded();
    }

    /**
     * Sets the listener that is notified when something becomes ready. It is called under the shard's lock, so it must
     * be fast.
     */
    public void onReady(Shard.Readiness listener) {
        for (Shard shard : shards) {
            shard.lock();
            try {
                shard.onReady(listener);
            } finally {
                shard.unlock();
            }
        }
    }

    /** The logical bytes of all shards. The memory budget counts them; they are the same on every copy. */
    public long usedBytes() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.usedBytes();
        }
        return sum;
    }

    /** The part of {@link #usedBytes} used by everything except keys. */
    public long familyBytes() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.familyBytes();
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
    public void trackAccess(LruLfuMode tracking) {
        for (Shard shard : shards) {
            shard.visit();
            try {
                shard.trackAccess(tracking);
            } finally {
                shard.unlock();
            }
        }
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
                .mapToLong(each -> each.databases().keyCount(database))
                .sum();
    }

    /** The number of rooms with a deadline in one database. */
    public long expiringRoomCount(int database) {
        return Arrays.stream(shards)
                .mapToLong(each -> each.streams().tables().of(database).expiringCount())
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

    /** The number of shared groups in all shards. */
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
     * empties sparse pages, and returns free memory to the operating system. Any single thread calls it regularly.
     * Returns true if there is more to do.
     */
    public boolean reclaimMemory() {
        boolean more = false;
        for (Shard shard : shards) {
            if (shard.locking().tryLock()) {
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

    @Override
    public long appliedSequence(int shard) {
        Shard target = shards[shard];
        target.visit();
        try {
            return target.sequence();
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

    /** The time of the last operation, in milliseconds since 1970; shards that are away do not count. */
    public long time() {
        return Arrays.stream(shards)
                .filter(each -> each.placement().state() != ShardPlacement.State.AWAY)
                .mapToLong(each -> time(each.index()))
                .max()
                .orElse(0);
    }

    @Override
    public void replay(int shard, long sequence, long time, long operation) {
        Shard target = shards[shard];
        target.lock();
        try {
            target.replay(sequence, time, operation, target.replayed, OperationResultSink.NONE);
        } finally {
            target.unlock();
        }
    }

    @Override
    public void useRunStore(RunStore store) {
        for (Shard shard : shards) {
            shard.lock();
            try {
                shard.streams().history().useStore(store);
            } finally {
                shard.unlock();
            }
        }
    }

    /** The runs that the state refers to, with the lengths of their content. Each shard is visited at another time. */
    public Map<RunId, Integer> runs() {
        Map<RunId, Integer> runs = new HashMap<>();
        for (Shard shard : shards) {
            shard.visit();
            try {
                runs.putAll(shard.streams().history().runs());
            } finally {
                shard.unlock();
            }
        }
        return runs;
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
            target.restoreItems(address, length, false);
        } finally {
            target.unlock();
        }
    }

    @Override
    public void restoreEnd(int shard, long sequence, long time) {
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
