package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.kv.AccessTracking;
import io.synap.engine.kv.BTreePageAllocator;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.EntryVisitor;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.KeyHashTable;
import io.synap.engine.kv.KeyOperationExecutor;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuClock;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValue;
import io.synap.engine.memory.PagePool;
import io.synap.engine.stream.ShardStreamStore;

/**
 * Reads a {@link Shard}'s keys in its selected database. Confined to the shard's lock, except the counts.
 *
 * <p>Entries are identified by their address; see {@link KeyValueEntry} for how long it is valid.
 */
public abstract sealed class ShardKeys implements CollectionCursor.Owner permits Shard {
    final ShardDatabases databases;
    private final long hashSeed;
    long time;

    // The database that is shown.
    int shown;
    KeySpace keys;
    KeyOperationExecutor writer;

    private boolean tracksAccess;

    ShardKeys(int index, EngineOptions options, PagePool pool) {
        this.hashSeed = options.hashSeed();
        this.tracksAccess = options.accessTracking() != AccessTracking.NONE;
        LruLfuClock accessClock = new LruLfuClock(options.accessTracking(), index * 2L + 1);
        this.databases = new ShardDatabases(pool, options.hashSeed(), accessClock, this::ready);
        this.keys = databases.get(0).keys;
        this.writer = databases.get(0).writer;
    }

    abstract void ready(DataTypeStore.Kind kind, byte[] name);

    abstract ShardStreamStore streams();

    /** Selects the database for the holder of the lock. */
    public void selectDatabase(int database) {
        if (database != shown) {
            use(database);
        }
    }

    void use(int database) {
        shown = database;
        keys = databases.get(database).keys;
        writer = databases.get(database).writer;
        streams().selectDatabase(database);
    }

    public int selectedDatabase() {
        return shown;
    }

    public ShardDatabases databases() {
        return databases;
    }

    void trackAccess(AccessTracking tracking) {
        tracksAccess = tracking != AccessTracking.NONE;
        keys.accessClock.track(tracking);
    }

    /** The time of the last applied operation, milliseconds since 1970. */
    @Override
    public long time() {
        return time;
    }

    /** The number of keys in all databases, including expired ones that are not removed yet. From any thread. */
    public long keyCount() {
        return databases.sum(each -> each.keyCount.get());
    }

    /** The number of keys with a deadline. From any thread. */
    public long expiringKeyCount() {
        return databases.sum(each -> each.expiringKeyCount.get());
    }

    /** The logical bytes of the keys that the policy may evict. From any thread. */
    public long evictableBytes(EvictionPolicy policy) {
        return switch (policy) {
            case NOEVICTION -> 0;
            case ALLKEYS_LRU, ALLKEYS_LFU -> databases.sum(each -> each.usedBytes.get());
            case VOLATILE_TTL -> databases.sum(each -> each.expiringBytes.get());
        };
    }

    /** The entry of a key, or 0 if it is absent or expired. Counts as an access. */
    public long find(long key, int keyLength, long atTime) {
        long entry = peek(key, keyLength, atTime);
        if (tracksAccess && entry != 0) {
            int before = KeyValueEntry.access(entry);
            int access = keys.accessClock.used(before, atTime);
            if (access != before) {
                KeyValueEntry.setAccess(entry, access);
            }
        }
        return entry;
    }

    /** The entry of a key, or 0 if it is absent or expired. Does not count as an access. */
    public long peek(long key, int keyLength, long atTime) {
        KeyHashTable table = keys.table;
        long slot = table.slotOf(table.hashOf(key, keyLength), key, keyLength);
        if (slot == 0) {
            return 0;
        }
        long entry = KeySpace.entryAt(slot);
        return KeyValueEntry.isExpired(entry, Math.max(atTime, time)) ? 0 : entry;
    }

    /** Whether the key exists but is expired and not removed yet. */
    public boolean isDue(long key, int keyLength, long atTime) {
        KeyHashTable table = keys.table;
        long slot = table.slotOf(table.hashOf(key, keyLength), key, keyLength);
        return slot != 0 && KeyValueEntry.isExpired(KeySpace.entryAt(slot), Math.max(atTime, time));
    }

    /** From any thread: all databases have the same seed. */
    long hashOf(long key, int keyLength) {
        return KeyHash.hash(key, keyLength, hashSeed);
    }

    /** A random entry that is not expired; 0 if none is found. */
    public long randomEntry(long random, long atTime) {
        return databases.get(shown).walk.random(random, atTime);
    }

    /**
     * The entry that the policy would evict: the best of about eight random ones; 0 if there is none. For VOLATILE_TTL
     * it is exactly the one with the earliest deadline, which may be expired. Afterwards the shard shows its database.
     *
     * @param spared an entry that must not be evicted; 0 for none
     */
    public long evictionCandidate(EvictionPolicy policy, long random, long spared, long atTime) {
        selectDatabase(databases.toEvictFrom(policy, random, spared, atTime));
        return databases.get(shown).walk.evictionCandidate(policy, random, spared, atTime);
    }

    /**
     * Visits about as many entries as hinted and returns the next cursor. A scan starts with cursor 0 and is complete
     * when 0 is returned; cursors have at most 43 bits. Every key that exists from the first call to the last is
     * visited at least once, whatever else happens in the shard.
     */
    public long scan(long cursor, int countHint, long atTime, EntryVisitor visitor) {
        return databases.get(shown).walk.scan(cursor, countHint, atTime, visitor);
    }

    /** The memory of the large collections. */
    @Override
    public BTreePageAllocator pages() {
        return keys.pages;
    }

    /** Keeps the value of a large entry readable after the lock is released. */
    public LargeValue retainLarge(long entry) {
        if (!KeyValueEntry.isLarge(entry)) {
            throw new IllegalArgumentException("the entry's value is not large");
        }
        return new LargeValue(keys.largeValues, KeyValueEntry.pieces(entry));
    }
}
