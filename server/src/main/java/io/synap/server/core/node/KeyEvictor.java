package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.EvictionPool;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/**
 * Deletes keys according to the eviction policy; each deletion is logged. Confined to the thread of its accessor. It
 * locks one shard at a time, so it must run outside of transactions.
 *
 * <p>For each eviction it draws shards and databases in proportion to their keys, samples a few keys in each, and adds
 * them to an {@link EvictionPool}. The best candidate is evicted, wherever it lies.
 */
final class KeyEvictor {
    /** The number of keys that are sampled for one eviction. */
    private static final int SAMPLES = 8;

    /** The number of shards that are locked for those samples, at most. */
    private static final int DRAWS_MAX = 8;

    /** The key counts of all shards are contended, so they are read only once for this many evictions or milliseconds. */
    private static final int EVICTIONS_PER_REFRESH = 32;

    private static final int REFRESH_INTERVAL_MILLIS = 10;

    private static final long NOTHING_REMOVED = Long.MIN_VALUE;

    /** The number of consecutive failed attempts after which eviction gives up, even if keys remain. */
    private static final int CONSECUTIVE_FAILURES_MAX = 2 * HashSlots.SHARDS;

    /** The number of expired items that are removed in one step. */
    private static final int EXPIRY_BATCH_SIZE = 16;

    /**
     * Bounds the catch-up after the memory limit was lowered: a write stops after this many evictions once it has freed
     * its own size. {@link ExpirySweeper} continues, in steps of the same size.
     */
    private static final int CATCH_UP_EVICTIONS_MAX = 500;

    /** Other threads catch up at the same time, so the free memory is read again after this many evicted bytes. */
    private static final int CATCH_UP_CHECK_BYTES = 64 << 10;

    private final DataNode node;
    private final DataMemoryBudget budget;
    private final RandomGenerator random;
    private final LongAdder evictedKeyCount;
    private final NativeBuffer scratch = new NativeBuffer(1024);
    private final EvictionPool pool = new EvictionPool();
    private final ShardWeights weights = new ShardWeights(this::evictableKeyCount);

    /** The policy of the pool's candidates and of the weights. */
    private EvictionPolicy sampledPolicy = EvictionPolicy.NOEVICTION;

    private int evictionsSinceRefresh;
    private long refreshedMillis;

    KeyEvictor(DataNode node, RandomGenerator random, LongAdder evictedKeyCount) {
        this.node = node;
        this.budget = node.budget();
        this.random = random;
        this.evictedKeyCount = evictedKeyCount;
    }

    /**
     * Evicts until enough memory is free, and returns whether it succeeded. Nothing is evicted if all keys of the
     * available shards together would not be enough.
     *
     * @param freeBytes the free memory; negative above the maximum
     * @param sparedKey the address of a key that must not be evicted; 0 for none
     */
    boolean freeMemory(long neededBytes, long freeBytes, long sparedKey, int sparedLength, ShardAccessor access) {
        EvictionPolicy policy = budget.effectivePolicy();
        return hasEvictable(neededBytes - freeBytes + sparedBytes(policy, sparedKey, sparedLength, access), policy)
                && evict(neededBytes, freeBytes, policy, sparedKey, sparedLength, access);
    }

    /** @throws ShardBusyException if a script holds shards, and this many bytes can be evicted once it ends */
    void throwIfScriptBlocksEviction(long bytes) {
        if (node.longScriptLocks().isAnyHeld() && bytes <= node.engine().evictableBytes(budget.effectivePolicy())) {
            throw node.longScriptLocks().busy();
        }
    }

    /**
     * Evicts to get back under the limit after transactions have exceeded it. Unlike {@link #freeMemory}, it evicts
     * even if the currently available shards cannot free enough. The transactions were admitted against the evictable
     * keys of all shards, so memory would otherwise keep growing while a script holds some of them.
     */
    void freeOvercommitted(long neededBytes, long freeBytes, ShardAccessor access) {
        EvictionPolicy policy = budget.effectivePolicy();
        if (neededBytes - freeBytes <= node.engine().evictableBytes(policy)) {
            var _ = evict(neededBytes, freeBytes, policy, 0, 0, access);
        }
    }

    /**
     * Evicts until {@code neededBytes} are free or {@link #CATCH_UP_EVICTIONS_MAX} applies. Returns
     * false if it runs out of candidates.
     */
    private boolean evict(
            long neededBytes,
            long freeBytes,
            EvictionPolicy policy,
            long sparedKey,
            int sparedLength,
            ShardAccessor access) {
        long freed = 0;
        long freedAtNextCheck = neededBytes + CATCH_UP_CHECK_BYTES;
        int consecutiveFailures = 0;
        for (int attempts = 0;
                freeBytes + freed < neededBytes && (freed < neededBytes || attempts < CATCH_UP_EVICTIONS_MAX);
                attempts++) {
            if (freed >= freedAtNextCheck) {
                if (Math.min(budget.freeBytes(), budget.freePageBytes(node.engine())) >= neededBytes) {
                    return true;
                }
                freedAtNextCheck = freed + CATCH_UP_CHECK_BYTES;
            }
            access.requireLogSpace();
            prepareSampling(policy, consecutiveFailures > 0, access.now());
            int lastDrawn = sample(sparedKey, sparedLength, access);
            long removed = evictBest(sparedKey, sparedLength, access);
            if (removed == NOTHING_REMOVED && lastDrawn >= 0) {
                // Sampling skips expired keys, which may be all that is left.
                removed = expire(node.shard(lastDrawn), access);
            }
            if (removed != NOTHING_REMOVED) {
                consecutiveFailures = 0;
                freed += removed;
            } else if (++consecutiveFailures == CONSECUTIVE_FAILURES_MAX
                    || (lastDrawn < 0 && consecutiveFailures > 1)) {
                return false;
            }
        }
        return true;
    }

    /** Applies and logs a removal, such as a stream trim, that a memory budget has requested. */
    void apply(int shard, Operation removal, ShardAccessor access) {
        long encoded = scratch.ensureCapacity(OperationCodec.encodedLengthMax(removal), 0);
        var _ = OperationCodec.encode(removal, encoded);
        access.requireLogSpace();
        var _ = access.writeWithoutAdmission(shard, encoded, ShardAccessor.noSink());
    }

    /**
     * Whether the available shards have this many evictable bytes. It stops early, because the locks and counters that
     * it reads are contended.
     */
    private boolean hasEvictable(long bytes, EvictionPolicy policy) {
        long evictableBytes = 0;
        for (int index = 0; index < HashSlots.SHARDS && evictableBytes < bytes; index++) {
            Shard shard = node.shard(index);
            evictableBytes += isAvailable(shard) ? shard.databases().evictableBytes(policy) : 0;
        }
        return evictableBytes >= bytes;
    }

    /** The part of the evictable bytes that belongs to the spared key. */
    private long sparedBytes(EvictionPolicy policy, long sparedKey, int sparedLength, ShardAccessor access) {
        if (sparedKey == 0 || policy == EvictionPolicy.NOEVICTION) {
            return 0;
        }
        Shard shard = node.shard(HashSlots.shardOf(sparedKey, sparedLength));
        if (!isAvailable(shard)) {
            return 0;
        }
        access.lockShard(shard);
        try {
            long entry = shard.peek(sparedKey, sparedLength, access.now());
            boolean isEvictable = entry != 0 && (!policy.isVolatile() || KeyValueEntry.deadline(entry) != 0);
            return isEvictable ? KeyValueEntry.bytes(entry) : 0;
        } finally {
            shard.unlock();
        }
    }

    /** Forgets the candidates of another policy, and reads the shards' key counts again if they may have changed much. */
    private void prepareSampling(EvictionPolicy policy, boolean hasFailed, long now) {
        boolean isOtherPolicy = policy != sampledPolicy;
        if (isOtherPolicy) {
            sampledPolicy = policy;
            pool.clear();
        }
        evictionsSinceRefresh++;
        if (isOtherPolicy
                || hasFailed
                || evictionsSinceRefresh >= EVICTIONS_PER_REFRESH
                || now - refreshedMillis >= REFRESH_INTERVAL_MILLIS) {
            weights.refresh();
            evictionsSinceRefresh = 0;
            refreshedMillis = now;
        }
    }

    private long evictableKeyCount(int index) {
        Shard shard = node.shard(index);
        return isAvailable(shard) ? shard.databases().evictableKeyCount(sampledPolicy) : 0;
    }

    /** Adds random keys of the whole server to the pool. Returns the last shard that it drew; -1 if none has keys. */
    private int sample(long sparedKey, int sparedLength, ShardAccessor access) {
        // An empty pool gets more samples, because no earlier candidate makes up for a draw of hot keys.
        int wanted = sampledPolicy.isRandom() ? 1 : pool.isEmpty() ? 4 * SAMPLES : SAMPLES;
        int index = -1;
        for (int draws = 0, sampled = 0; draws < DRAWS_MAX && sampled < wanted; draws++) {
            index = weights.draw(random.nextLong());
            if (index >= 0 && isAvailable(node.shard(index))) {
                sampled += sampleShard(node.shard(index), sparedKey, sparedLength, access);
            }
        }
        return index;
    }

    private int sampleShard(Shard shard, long sparedKey, int sparedLength, ShardAccessor access) {
        access.lockShard(shard);
        try {
            long sparedEntry = sparedEntry(shard, sparedKey, sparedLength, access);
            shard.selectDatabase(shard.databases().drawDatabase(sampledPolicy, random.nextLong()));
            pool.beginSampling(shard.index(), shard.selectedDatabase());
            return shard.scanner().sampleForEviction(sampledPolicy, random.nextLong(), sparedEntry, access.now(), pool);
        } finally {
            shard.unlock();
        }
    }

    /** The shard must be locked, with the accessor's database selected. */
    private static long sparedEntry(Shard shard, long sparedKey, int sparedLength, ShardAccessor access) {
        return sparedKey == 0 || HashSlots.shardOf(sparedKey, sparedLength) != shard.index()
                ? 0
                : shard.peek(sparedKey, sparedLength, access.now());
    }

    /** Evicts the best candidate that is not outdated. Returns the freed bytes, or {@link #NOTHING_REMOVED}. */
    private long evictBest(long sparedKey, int sparedLength, ShardAccessor access) {
        long freed = NOTHING_REMOVED;
        while (freed == NOTHING_REMOVED && !pool.isEmpty()) {
            EvictionPool.Candidate candidate = pool.takeBest();
            if (isAvailable(node.shard(candidate.shard()))) {
                freed = evictOne(candidate, sparedKey, sparedLength, access);
            }
        }
        return freed;
    }

    private long evictOne(EvictionPool.Candidate candidate, long sparedKey, int sparedLength, ShardAccessor access) {
        Shard shard = node.shard(candidate.shard());
        access.lockShard(shard);
        // The lock is kept until the deletion, because a write in between could make the key one that the policy
        // spares.
        shard.shardLock().hold(ShardLock.BRIEF);
        try {
            long sparedEntry = sparedEntry(shard, sparedKey, sparedLength, access);
            shard.selectDatabase(candidate.database());
            long entry = shard.scanner().entryToEvict(sampledPolicy, candidate, sparedEntry, access.now());
            if (entry == 0) {
                return NOTHING_REMOVED;
            }
            long before = shard.usedBytes();
            long operation = encodeDelete(entry);
            EncodedOperation.setDatabase(operation, candidate.database());
            if (access.writeWithoutAdmission(shard.index(), operation, ShardAccessor.noSink())
                    .applied()) {
                evictedKeyCount.increment();
                return before - shard.usedBytes();
            }
        } catch (ShardNotServedException e) {
            return NOTHING_REMOVED;
        } finally {
            shard.shardLock().release();
        }
        // The candidate has expired, so DELETE does not see it.
        return expire(shard, access);
    }

    /** Runs active expiry on a shard. Returns the freed bytes, or {@link #NOTHING_REMOVED}. */
    private static long expire(Shard shard, ShardAccessor access) {
        long before = shard.usedBytes();
        return isAvailable(shard)
                        && access.expireDueItems(shard.index(), EXPIRY_BATCH_SIZE)
                                .applied()
                ? before - shard.usedBytes()
                : NOTHING_REMOVED;
    }

    /** Whether keys can be evicted from a shard: it is served here, and no script holds it. It takes no lock. */
    private static boolean isAvailable(Shard shard) {
        return shard.isServed() && !shard.shardLock().isHeldLong();
    }

    /**
     * Encodes the DELETE for the entry at a native address, and returns the operation's address in the scratch buffer.
     */
    private long encodeDelete(long entry) {
        int keyLength = KeyValueEntry.keyLength(entry);
        long target = scratch.ensureCapacity(EncodedOperation.PREFIX_BYTES_MAX + (long) keyLength, 0);
        long keyAddress = EncodedOperation.putPrefix(
                target,
                OperationType.DELETE,
                OperationFlags.EVICTED,
                keyLength,
                /* valueLength= */ 0,
                /* deadline= */ 0,
                /* argument= */ 0);
        RawMemory.copy(KeyValueEntry.key(entry), keyAddress, keyLength);
        return target;
    }
}
