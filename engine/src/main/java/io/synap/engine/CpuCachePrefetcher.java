package io.synap.engine;

import io.synap.engine.kv.BTreePrefetcher;
import io.synap.engine.kv.HashTableSegment;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.CacheLineLoader;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.MappedChunkSet;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.HashSlots;

/**
 * Prefetches the memory that the next operations will read into the CPU caches. Confined to one thread.
 *
 * <p>A lookup waits for memory two or three times: for the slot, for the entry, for the end of the value. This takes
 * most of an operation's time. The reads of different keys do not depend on each other, so several keys are loaded at
 * the same time. It changes nothing and guarantees nothing.
 *
 * <p>Keys are loaded without locks, because a pipeline would hold up to half of the shards at once. So what is read can be outdated, or
 * freed and reused. An address is followed only if {@link MappedChunkSet} contains it, and only within its page. The trees of large
 * collections are searched under their shards' locks; a shard whose lock is taken is skipped.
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
    private final MappedChunkSet mapped;
    private final int stripe;
    private final CacheLineLoader lines = new CacheLineLoader(KEYS_MAX * ENTRY_LINES_MAX);
    private final BTreePrefetcher trees = new BTreePrefetcher(KEYS_MAX, lines);

    private final int[] shards = new int[KEYS_MAX];
    private final long[] hashes = new long[KEYS_MAX];
    /** Mapped addresses that were segments, or 0. */
    private final long[] segments = new long[KEYS_MAX];
    /** Mapped addresses that probably are the entries of the keys, or 0. */
    private final long[] entries = new long[KEYS_MAX];

    private int count;

    // The members, each with the index of its key.
    private final long[] members = new long[KEYS_MAX];
    private final int[] memberLengths = new int[KEYS_MAX];
    private final int[] memberKeys = new int[KEYS_MAX];
    private int memberCount;

    public CpuCachePrefetcher(StorageEngine engine) {
        this.engine = engine;
        this.mapped = engine.pool.mapped();
        this.stripe = mapped.newStripe();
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
        long locked = tryLock(1L << shards[0]);
        try {
            return BTreePrefetcher.accepts(lockedEntry(0, locked, database));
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
        long locked = tryLock(loadKeys(database));
        try {
            for (int i = 0; locked != 0 && i < memberCount; i++) {
                trees.add(lockedEntry(memberKeys[i], locked, database), members[i], memberLengths[i]);
            }
            trees.load();
        } finally {
            unlock(locked);
            clear();
        }
    }

    /** Returns the shards in which a member probably belongs to a tree; bit i is shard i. */
    private long loadKeys(int database) {
        mapped.enter(stripe);
        try {
            loadSlots(database);
            loadEntries();
            loadValues();
            long withTrees = 0;
            for (int i = 0; i < memberCount; i++) {
                long entry = entries[memberKeys[i]];
                if (BTreePrefetcher.hasTrees(entry)) {
                    withTrees |= 1L << shards[memberKeys[i]];
                }
            }
            return withTrees;
        } finally {
            mapped.exit(stripe);
        }
    }

    private long tryLock(long wanted) {
        long locked = 0;
        for (long rest = wanted; rest != 0; rest &= rest - 1) {
            if (engine.shard(Long.numberOfTrailingZeros(rest)).locking().tryLock()) {
                locked |= Long.lowestOneBit(rest);
            }
        }
        return locked;
    }

    private void unlock(long locked) {
        for (long rest = locked; rest != 0; rest &= rest - 1) {
            engine.shard(Long.numberOfTrailingZeros(rest)).unlock();
        }
    }

    /** Probably the entry of a key, else another one of its shard; 0 if there is none or the shard is not locked. */
    private long lockedEntry(int key, long locked, int database) {
        ShardDatabase present = (locked & (1L << shards[key])) == 0
                ? null
                : engine.shard(shards[key]).databases().find(database);
        return present == null ? 0 : HashTableSegment.findTag(present.keys.table.segment(hashes[key]), hashes[key]);
    }

    private long ifMapped(long address) {
        return mapped.contains(address) ? address : 0;
    }

    /** Loads the slots where the searches start. */
    private void loadSlots(int database) {
        for (int i = 0; i < count; i++) {
            ShardDatabase present = engine.shard(shards[i]).databases().find(database);
            segments[i] = present == null ? 0 : ifMapped(present.keys.table.segmentRacy(hashes[i]));
            if (segments[i] != 0) {
                lines.add(HashTableSegment.homeAddress(segments[i], hashes[i]));
            }
        }
        lines.load();
    }

    /** Loads the first two lines of each entry, which are all of a small one. */
    private void loadEntries() {
        for (int i = 0; i < count; i++) {
            long entry = segments[i] == 0 ? 0 : ifMapped(HashTableSegment.findTag(segments[i], hashes[i]));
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
                    Math.min(first + ENTRY_LINES_MAX * LINE_BYTES, entry | (PagePool.PAGE_BYTES - 1)));
            for (long at = first + 2 * LINE_BYTES; at < end; at += LINE_BYTES) {
                lines.add(at);
            }
        }
        lines.load();
    }
}
