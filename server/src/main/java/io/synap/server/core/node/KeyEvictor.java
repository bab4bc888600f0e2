package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.Operation;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/**
 * Deletes keys according to the eviction policy; each deletion is logged. Confined to the thread of its accessor. It
 * locks one shard at a time, so it must run outside of transactions.
 */
final class KeyEvictor {
    /** The number of consecutive misses after which eviction stops, although there are keys. */
    private static final int MISSES_MAX = 2 * HashSlots.SHARDS;

    /** The number of expired items that are removed in one step. */
    private static final int DUE_AT_ONCE = 16;

    /**
     * If the maximum was lowered, an operation evicts at least its own size and at most this number of further keys;
     * later operations continue.
     */
    private static final int BEYOND_NEED_MAX = 500;

    private final DataNode node;
    private final DataMemoryBudget budget;
    private final RandomGenerator random;
    private final LongAdder evicted;
    private final NativeBuffer scratch = new NativeBuffer(1024);

    KeyEvictor(DataNode node, RandomGenerator random, LongAdder evicted) {
        this.node = node;
        this.budget = node.budget();
        this.random = random;
        this.evicted = evicted;
    }

    /**
     * Evicts until enough memory is free, and returns whether it is. Nothing is evicted if even the eviction of all
     * keys of the available shards would not be enough.
     *
     * @param free the free memory; negative above the maximum
     * @param spared a key that is not evicted; 0 for none
     */
    boolean freeMemory(long need, long free, long spared, int sparedLength, ShardAccessor access) {
        EvictionPolicy policy = budget.effectivePolicy();
        return hasEvictable(need - free + sparedBytes(policy, spared, sparedLength, access), policy)
                && evict(need, free, policy, spared, sparedLength, access);
    }

    /** @throws ShardBusyException if a script holds shards, and these bytes can be evicted after it */
    void ensureNotHeld(long bytes) {
        if (node.longScriptLocks().isAnyHeld() && bytes <= node.engine().evictableBytes(budget.effectivePolicy())) {
            throw node.longScriptLocks().busy();
        }
    }

    /**
     * Evicts for what transactions have already stored. They were admitted against the keys of all shards, so it evicts
     * even if the available shards cannot free enough; otherwise memory would grow while a script runs.
     */
    void freeOvercommitted(long need, long free, ShardAccessor access) {
        EvictionPolicy policy = budget.effectivePolicy();
        if (need - free <= node.engine().evictableBytes(policy)) {
            var _ = evict(need, free, policy, 0, 0, access);
        }
    }

    private boolean evict(
            long need, long free, EvictionPolicy policy, long spared, int sparedLength, ShardAccessor access) {
        long freed = 0;
        int misses = 0;
        for (int done = 0; free + freed < need && (freed < need || done < BEYOND_NEED_MAX); done++) {
            access.ensureLogSpace();
            long bits = random.nextLong();
            int index = withKeys((int) (bits >>> 58), policy);
            if (index < 0 || misses == MISSES_MAX) {
                return false;
            }
            long before = node.shard(index).usedBytes();
            misses = evictOne(index, bits, policy, spared, sparedLength, access) ? 0 : misses + 1;
            freed += before - node.shard(index).usedBytes();
        }
        return true;
    }

    /** Executes a removal that a budget has chosen. */
    void apply(int shard, Operation removal, ShardAccessor access) {
        long encoded = scratch.ensure(OperationCodec.encodedLengthMax(removal), 0);
        var _ = OperationCodec.encode(removal, encoded);
        access.ensureLogSpace();
        var _ = access.writeTo(shard, encoded, ShardAccessor.noSink());
    }

    /** It stops as soon as it has found enough, because other threads write to the locks and counters that it reads. */
    private boolean hasEvictable(long bytes, EvictionPolicy policy) {
        long found = 0;
        for (int index = 0; index < HashSlots.SHARDS && found < bytes; index++) {
            Shard shard = node.shard(index);
            found += isAvailable(shard) ? shard.databases().evictableBytes(policy) : 0;
        }
        return found >= bytes;
    }

    /** The part of the evictable bytes that belongs to the spared key. */
    private long sparedBytes(EvictionPolicy policy, long spared, int sparedLength, ShardAccessor access) {
        if (spared == 0 || policy == EvictionPolicy.NOEVICTION) {
            return 0;
        }
        Shard shard = node.shard(HashSlots.shardOf(spared, sparedLength));
        if (!isAvailable(shard)) {
            return 0;
        }
        access.acquire(shard);
        try {
            long entry = shard.peek(spared, sparedLength, access.now());
            boolean counts = entry != 0 && (!policy.isVolatile() || KeyValueEntry.deadline(entry) != 0);
            return counts ? KeyValueEntry.bytes(entry) : 0;
        } finally {
            shard.unlock();
        }
    }

    private boolean evictOne(
            int index, long bits, EvictionPolicy policy, long spared, int sparedLength, ShardAccessor access) {
        Shard shard = node.shard(index);
        access.acquire(shard);
        // The lock is kept until the deletion, because a write in between could make the key one that the policy
        // spares.
        shard.locking().hold(ShardLock.BRIEF);
        try {
            long kept = spared == 0 ? 0 : shard.peek(spared, sparedLength, access.now());
            long entry = shard.evictionCandidate(policy, bits, kept, access.now());
            if (entry != 0) {
                long operation = encodeDelete(entry);
                EncodedOperation.setDatabase(operation, shard.selectedDatabase());
                if (access.writeTo(index, operation, ShardAccessor.noSink()).applied()) {
                    evicted.increment();
                    return true;
                }
            }
        } catch (ShardNotServedException justLeft) {
            return false;
        } finally {
            shard.locking().release();
        }
        // A delete does not find expired keys; they are removed by an advance.
        return access.advance(index, DUE_AT_ONCE).applied();
    }

    /** The next shard with keys that the policy can evict; -1 if there is none. It takes no lock. */
    private int withKeys(int from, EvictionPolicy policy) {
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            int index = (from + i) % HashSlots.SHARDS;
            Shard shard = node.shard(index);
            if (isAvailable(shard)
                    && (policy.isVolatile() ? shard.databases().expiringKeyCount() : shard.keyCount()) > 0) {
                return index;
            }
        }
        return -1;
    }

    /** Whether keys can be evicted from a shard: it is served here, and no script holds it. It takes no lock. */
    private static boolean isAvailable(Shard shard) {
        return shard.isServed() && !shard.locking().isHeldLong();
    }

    private long encodeDelete(long entry) {
        int keyLength = KeyValueEntry.keyLength(entry);
        long target = scratch.ensure(EncodedOperation.PREFIX_BYTES_MAX + (long) keyLength, 0);
        long at = EncodedOperation.putPrefix(target, OperationType.DELETE, OperationFlags.EVICTED, keyLength, 0, 0, 0);
        RawMemory.copy(KeyValueEntry.key(entry), at, keyLength);
        return target;
    }
}
