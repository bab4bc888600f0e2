package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.LruLfuClock;
import io.synap.engine.kv.StagedCollection;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.MixedPageHeap;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Arrays;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a shard, by database. Confined to the shard's lock, except the counts.
 *
 * <p>A database is created lazily. That does not change the state: an empty database equals one that does not exist.
 */
public final class ShardDatabases {
    final LruLfuClock accessClock;
    /** The pages that the databases share. */
    private final MixedPageHeap heap;

    private final long hashSeed;
    private final DataTypeStore.ReadinessListener readiness;
    private final UndoJournal journal;
    private final KeySpace.RestoreListener restoreListener;
    /** The databases by number, up to the highest that was created. The array is copied on write. */
    private volatile @Nullable ShardDatabase[] databases = new ShardDatabase[0];

    ShardDatabases(
            PagePool pool,
            long hashSeed,
            LruLfuClock accessClock,
            DataTypeStore.ReadinessListener readiness,
            UndoJournal journal,
            KeySpace.RestoreListener restoreListener) {
        this.readiness = readiness;
        this.journal = journal;
        this.restoreListener = restoreListener;
        this.heap = new MixedPageHeap(pool);
        this.hashSeed = hashSeed;
        this.accessClock = accessClock;
    }

    /** Returns the database with this number, and creates it on first use. */
    ShardDatabase get(int number) {
        ShardDatabase database = find(number);
        if (database == null) {
            KeySpace keys = new KeySpace(heap, hashSeed, accessClock, journal, restoreListener);
            database = new ShardDatabase(keys, readiness);
            @Nullable ShardDatabase[] next = Arrays.copyOf(databases, Math.max(databases.length, number + 1));
            next[number] = database;
            databases = next;
        }
        return database;
    }

    /** Starts to build a collection that is not yet stored under a key of the database. */
    public StagedCollection stage(int number, ValueType type) {
        return get(number).keys.collectionExecutor().newStagedCollection(type);
    }

    void swap(int one, int other) {
        if (journal.isOpen()) {
            journal.add(() -> {
                swap(one, other);
                readiness.ready(DataTypeStore.Kind.DATABASES, new byte[0]);
            });
        }
        @Nullable ShardDatabase[] next = Arrays.copyOf(databases, Math.max(databases.length, Math.max(one, other) + 1));
        next[one] = find(other);
        next[other] = find(one);
        databases = next;
    }

    /** The number that the database of these keys has at present. */
    int numberOf(KeySpace keys) {
        for (int number = 0; number < databases.length; number++) {
            ShardDatabase database = find(number);
            if (database != null && database.keys == keys) {
                return number;
            }
        }
        throw new IllegalArgumentException("the keys belong to another shard");
    }

    /** Returns a database; null if it was never used. */
    @Nullable
    ShardDatabase find(int number) {
        @Nullable ShardDatabase[] snapshot = databases;
        return number < snapshot.length ? snapshot[number] : null;
    }

    /** The number of keys in a database, including expired ones that are not removed yet. */
    public long keyCount(int number) {
        ShardDatabase database = find(number);
        return database == null ? 0 : database.keys.keyCount.get();
    }

    /** The number of keys in a database whose deadline has passed, but which are not removed yet. Needs the shard's lock. */
    public long expiredKeyCount(int number, long now) {
        ShardDatabase database = find(number);
        return database == null ? 0 : database.keys.deadlines.countBelow(now + 1);
    }

    /** The number of unexpired keys in a database. Needs the shard's lock. */
    public long liveKeyCount(int number, long now) {
        return keyCount(number) - expiredKeyCount(number, now);
    }

    /** The number of keys with a deadline in a database. */
    public long expiringKeyCount(int number) {
        ShardDatabase database = find(number);
        return database == null ? 0 : database.keys.expiringKeyCount.get();
    }

    /** The number of keys with a deadline. From any thread. */
    public long expiringKeyCount() {
        return sum(keySpace -> keySpace.expiringKeyCount.get());
    }

    /** The logical bytes of the keys that the policy may evict. From any thread. */
    public long evictableBytes(EvictionPolicy policy) {
        if (policy == EvictionPolicy.NOEVICTION) {
            return 0;
        }
        return policy.isVolatile()
                ? sum(keySpace -> keySpace.expiringBytes.get())
                : sum(keySpace -> keySpace.usedBytes.get());
    }

    long sum(ToLongFunction<KeySpace> metric) {
        long sum = 0;
        for (ShardDatabase database : databases) {
            sum += database == null ? 0 : metric.applyAsLong(database.keys);
        }
        return sum;
    }

    /** The number of the database with the earliest deadline; the lowest number wins a tie. */
    public int earliestDueDatabase() {
        int earliest = 0;
        for (int number = 1; number < databases.length; number++) {
            earliest = nextDeadline(number) < nextDeadline(earliest) ? number : earliest;
        }
        return earliest;
    }

    long nextDeadline(int number) {
        ShardDatabase database = find(number);
        return database == null ? Long.MAX_VALUE : database.keys.nextDeadline();
    }

    /** The number of keys that the policy may evict. From any thread. */
    public long evictableKeyCount(EvictionPolicy policy) {
        return policy.isVolatile() ? expiringKeyCount() : sum(keySpace -> keySpace.keyCount.get());
    }

    /** Draws a database in proportion to its keys that the policy may evict; 0 if there are none. */
    public int drawDatabase(EvictionPolicy policy, long randomBits) {
        long rank = Math.unsignedMultiplyHigh(randomBits, evictableKeyCount(policy));
        for (int number = 0; number < databases.length; number++) {
            rank -= policy.isVolatile() ? expiringKeyCount(number) : keyCount(number);
            if (rank < 0) {
                return number;
            }
        }
        return 0;
    }

    long digest(ShardDigestRange range) {
        long digest = get(0).keys.digest(range);
        for (int number = 1; number < databases.length; number++) {
            if (keyCount(number) > 0) {
                digest = KeyHash.mix(
                        KeyHash.mix(digest, number), get(number).keys.digest(range));
            }
        }
        return digest;
    }

    boolean reclaimMemory() {
        boolean more = sum(keys -> keys.reclaimMemory() ? 1 : 0) > 0;
        return heap.defragment() || more;
    }

    void clear() {
        for (ShardDatabase database : databases) {
            if (database != null) {
                database.keys.clear();
            }
        }
    }

    /** The off-heap memory that the slab allocators of all databases hold, in bytes. */
    long slabBytes() {
        return sum(KeySpace::slabBytes) + heap.unusedBytes();
    }
}
