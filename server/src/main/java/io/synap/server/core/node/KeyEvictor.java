package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.kv.EvictionPolicy;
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
 */
final class KeyEvictor {
    /** Selects the top 6 bits of a random number as a shard index. */
    private static final int RANDOM_SHARD_SHIFT = 58;

    /** The number of consecutive failed attempts after which eviction gives up, even if keys remain. */
    private static final int CONSECUTIVE_FAILURES_MAX = 2 * HashSlots.SHARDS;

    /** The number of expired items that are removed in one step. */
    private static final int EXPIRY_BATCH_SIZE = 16;

    /**
     * Bounds the catch-up after the memory limit was lowered: a write stops after this many evictions once it has freed
     * its own size. Later writes continue.
     */
    private static final int CATCH_UP_EVICTIONS_MAX = 500;

    private final DataNode node;
    private final DataMemoryBudget budget;
    private final RandomGenerator random;
    private final LongAdder evictedKeyCount;
    private final NativeBuffer scratch = new NativeBuffer(1024);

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
     * Evicts from random shards until {@code neededBytes} are free or {@link #CATCH_UP_EVICTIONS_MAX} applies. Returns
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
        int consecutiveFailures = 0;
        for (int attempts = 0;
                freeBytes + freed < neededBytes && (freed < neededBytes || attempts < CATCH_UP_EVICTIONS_MAX);
                attempts++) {
            access.requireLogSpace();
            long randomBits = random.nextLong();
            int index = nextShardWithKeys((int) (randomBits >>> RANDOM_SHARD_SHIFT), policy);
            if (index < 0 || consecutiveFailures == CONSECUTIVE_FAILURES_MAX) {
                return false;
            }
            long before = node.shard(index).usedBytes();
            consecutiveFailures =
                    evictOne(index, randomBits, policy, sparedKey, sparedLength, access) ? 0 : consecutiveFailures + 1;
            freed += before - node.shard(index).usedBytes();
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

    private boolean evictOne(
            int index, long randomBits, EvictionPolicy policy, long sparedKey, int sparedLength, ShardAccessor access) {
        Shard shard = node.shard(index);
        access.lockShard(shard);
        // The lock is kept until the deletion, because a write in between could make the key one that the policy
        // spares.
        shard.shardLock().hold(ShardLock.BRIEF);
        try {
            long sparedEntry = sparedKey == 0 ? 0 : shard.peek(sparedKey, sparedLength, access.now());
            long entry = shard.selectEvictionCandidate(policy, randomBits, sparedEntry, access.now());
            if (entry != 0) {
                long operation = encodeDelete(entry);
                EncodedOperation.setDatabase(operation, shard.selectedDatabase());
                if (access.writeWithoutAdmission(index, operation, ShardAccessor.noSink())
                        .applied()) {
                    evictedKeyCount.increment();
                    return true;
                }
            }
        } catch (ShardNotServedException e) {
            return false;
        } finally {
            shard.shardLock().release();
        }
        // Nothing was deleted, possibly because the candidate has expired and DELETE does not see it. Run active expiry
        // on the shard instead.
        return access.expireDueItems(index, EXPIRY_BATCH_SIZE).applied();
    }

    /** The next shard with keys that the policy can evict; -1 if there is none. It takes no lock. */
    private int nextShardWithKeys(int from, EvictionPolicy policy) {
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
