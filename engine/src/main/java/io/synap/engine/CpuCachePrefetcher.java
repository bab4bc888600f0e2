package io.synap.engine;

import io.synap.engine.kv.BTreePrefetcher;
import io.synap.engine.kv.HashTableSegment;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.CacheLineLoader;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.HashSlots;

/**
 * Prefetches the memory that the next operations will read into the CPU caches. Confined to one thread.
 *
 * <p>A lookup waits for memory two or three times: for the slot, for the entry, for the end of the value. This takes
 * most of an operation's time. The reads of different keys do not depend on each other, so several keys are loaded at
 * the same time. It changes nothing and guarantees nothing: a shard whose lock is taken is skipped, and if a key
 * changes meanwhile, the read was only useless.
 *
 * <p>Source of the idea: Chen, Ailamaki, Gibbons, Mowry, "Improving hash join performance through
 * prefetching", 2004 (group prefetching).
 */
public final class CpuCachePrefetcher {
    /** The maximum number of keys loaded together: more than the reads that a core can have in progress. */
    public static final int KEYS_MAX = 32;

    /** Cache lines loaded per entry; the processor itself prefetches the rest. */
    private static final int ENTRY_LINES_MAX = 6;

    private static final int LINE_BYTES = CacheLineLoader.LINE_BYTES;

    private final StorageEngine engine;
    private final CacheLineLoader lines = new CacheLineLoader(KEYS_MAX * ENTRY_LINES_MAX);
    private final BTreePrefetcher trees = new BTreePrefetcher(KEYS_MAX, lines);

    private final int[] shards = new int[KEYS_MAX];
    private final long[] hashes = new long[KEYS_MAX];
    /** 0 for a key whose shard is not locked. */
    private final long[] segments = new long[KEYS_MAX];
    /** Probably the entry of the key, else another one of its shard, or 0. */
    private final long[] entries = new long[KEYS_MAX];

    private int count;

    // The members, each with the index of its key.
    private final long[] members = new long[KEYS_MAX];
    private final int[] memberLengths = new int[KEYS_MAX];
    private final int[] memberKeys = new int[KEYS_MAX];
    private int memberCount;

    public CpuCachePrefetcher(StorageEngine engine) {
        this.engine = engine;
    }

    /** Adds a key unless it is the same as the last; at most {@link #KEYS_MAX} before the next {@link #load}. */
    public void add(long key, int keyLength) {
        long hash = KeyHash.hash(key, keyLength, engine.hashSeed);
        if (count == 0 || hash != hashes[count - 1]) {
            shards[count] = HashSlots.shardOf(key, keyLength);
            hashes[count++] = hash;
        }
    }

    /** Adds a field or member of the last key; at most one for each {@link #add}. Its memory must stay until {@link #load}. */
    public void addMember(long member, int length) {
        members[memberCount] = member;
        memberLengths[memberCount] = length;
        memberKeys[memberCount++] = count - 1;
    }

    /** Whether {@link #load} can save time: there are several keys, or several members of one large collection. */
    public boolean isUseful(int database) {
        if (count != 1 || memberCount < 2) {
            return count > 1;
        }
        long locked = tryLock();
        try {
            long segment = segment(0, locked, database);
            return segment != 0 && BTreePrefetcher.accepts(HashTableSegment.findTag(segment, hashes[0]));
        } finally {
            unlock(locked);
        }
    }

    /** Removes the added keys and members. */
    public void clear() {
        count = 0;
        memberCount = 0;
    }

    /** Loads the memory of the added keys and members, and removes them. */
    public void load(int database) {
        long locked = tryLock();
        try {
            loadSlots(locked, database);
            loadEntries();
            loadValues();
            for (int i = 0; i < memberCount; i++) {
                trees.add(entries[memberKeys[i]], members[i], memberLengths[i]);
            }
            trees.load();
        } finally {
            unlock(locked);
            clear();
        }
    }

    private long tryLock() {
        long locked = 0;
        for (int i = 0; i < count; i++) {
            long bit = 1L << shards[i];
            if ((locked & bit) == 0 && engine.shard(shards[i]).locking().tryLock()) {
                locked |= bit;
            }
        }
        return locked;
    }

    private void unlock(long locked) {
        for (long rest = locked; rest != 0; rest &= rest - 1) {
            engine.shard(Long.numberOfTrailingZeros(rest)).unlock();
        }
    }

    private long segment(int key, long locked, int database) {
        ShardDatabase present = (locked & (1L << shards[key])) == 0
                ? null
                : engine.shard(shards[key]).databases().find(database);
        return present == null ? 0 : present.keys.table.segment(hashes[key]);
    }

    /** Loads the slots where the searches start. */
    private void loadSlots(long locked, int database) {
        for (int i = 0; i < count; i++) {
            segments[i] = segment(i, locked, database);
            if (segments[i] != 0) {
                lines.add(HashTableSegment.homeAddress(segments[i], hashes[i]));
            }
        }
        lines.load();
    }

    /** Loads the first two lines of each entry, which are all of a small one. */
    private void loadEntries() {
        for (int i = 0; i < count; i++) {
            long entry = segments[i] == 0 ? 0 : HashTableSegment.findTag(segments[i], hashes[i]);
            entries[i] = entry;
            if (entry != 0) {
                lines.add(entry);
                // The memory after the entry's page may not be mapped.
                lines.add(Math.min(entry + LINE_BYTES, entry | (PagePool.PAGE_BYTES - 1)));
            }
        }
        lines.load();
    }

    /** Loads the further lines of the entries' values. */
    private void loadValues() {
        for (int i = 0; i < count; i++) {
            long entry = entries[i];
            if (entry == 0 || KeyValueEntry.isLarge(entry)) {
                continue;
            }
            long first = entry & -LINE_BYTES;
            long end = Math.min(
                    KeyValueEntry.value(entry) + KeyValueEntry.valueLength(entry),
                    first + ENTRY_LINES_MAX * LINE_BYTES);
            for (long at = first + 2 * LINE_BYTES; at < end; at += LINE_BYTES) {
                lines.add(at);
            }
        }
        lines.load();
    }
}
