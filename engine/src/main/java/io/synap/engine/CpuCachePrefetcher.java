package io.synap.engine;

import io.synap.engine.kv.HashTableSegment;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.MappedChunkSet;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;

/**
 * Prefetches the memory that the next operations will read into the CPU caches. Confined to one thread.
 *
 * <p>A lookup waits for memory two or three times: for the slot, for the entry, for the end of the value. This takes
 * most of an operation's time. The reads of different keys do not depend on each other, so several keys are loaded at
 * the same time. It changes nothing and guarantees nothing.
 *
 * <p>It takes no lock, because it would hold up to half of the shards at once. So all that it reads can be outdated, or freed and reused.
 * It follows an address only if {@link MappedChunkSet} contains it, and stays within the page of that address.
 *
 * <p>Source of the idea: Chen, Ailamaki, Gibbons, Mowry, "Improving hash join performance through
 * prefetching", 2004 (group prefetching).
 */
public final class CpuCachePrefetcher {
    /** The maximum number of keys loaded together: more than the reads that a core can have in progress. */
    public static final int KEYS_MAX = 32;

    private static final int LINE_BYTES = 64;

    /** Cache lines loaded per entry; the processor itself prefetches the rest. */
    private static final int ENTRY_LINES_MAX = 6;

    private final StorageEngine engine;
    private final MappedChunkSet mapped;
    private final int stripe;
    private final int[] shards = new int[KEYS_MAX];
    private final long[] hashes = new long[KEYS_MAX];
    private final long[] segments = new long[KEYS_MAX];
    private final long[] lines = new long[KEYS_MAX * ENTRY_LINES_MAX];
    private int count;
    /** Stores a result of the reads, so that the compiler does not remove them. */
    @SuppressWarnings("unused")
    private long used;

    public CpuCachePrefetcher(StorageEngine engine) {
        this.engine = engine;
        this.mapped = engine.pool.mapped();
        this.stripe = mapped.newStripe();
    }

    /** Adds a key unless it is the same as the last; at most {@link #KEYS_MAX} before the next {@link #load}. */
    public void add(long key, int keyLength) {
        int index = HashSlots.shardOf(key, keyLength);
        shards[count] = index;
        hashes[count] = KeyHash.hash(key, keyLength, engine.hashSeed);
        count += count > 0 && hashes[count] == hashes[count - 1] ? 0 : 1;
    }

    /** The number of added keys. */
    public int size() {
        return count;
    }

    /** Removes the added keys. */
    public void clear() {
        count = 0;
    }

    /** Loads the memory of the added keys, and removes them. */
    public void load(int database) {
        mapped.enter(stripe);
        try {
            findSlots(database);
            read(0, count);
            int entryLines = findEntries();
            read(0, entryLines);
            read(entryLines, findValues(entryLines));
        } finally {
            mapped.exit(stripe);
            count = 0;
        }
    }

    /** Finds the segments of the keys, and the slots where their searches start. Drops the keys that have none. */
    private void findSlots(int database) {
        int kept = 0;
        for (int i = 0; i < count; i++) {
            ShardDatabase present = engine.shard(shards[i]).databases().find(database);
            long segment = present == null ? 0 : present.keys.table.segmentRacy(hashes[i]);
            if (mapped.contains(segment)) {
                hashes[kept] = hashes[i];
                segments[kept] = segment;
                lines[kept] = HashTableSegment.homeAddress(segments[kept], hashes[i]);
                kept++;
            }
        }
        count = kept;
    }

    /** Finds the first two lines of each entry, which are all of a small one. Returns the number of lines. */
    private int findEntries() {
        int found = 0;
        for (int i = 0; i < count; i++) {
            long entry = HashTableSegment.findTag(segments[i], hashes[i]);
            if (mapped.contains(entry)) {
                lines[found++] = entry;
                // The memory after the entry's page may not be mapped.
                lines[found++] = Math.min(entry + LINE_BYTES, entry | (PagePool.PAGE_BYTES - 1));
            }
        }
        return found;
    }

    /** Finds the further lines of these entries' values, and puts them after the others. Returns the end of all. */
    private int findValues(int entryLines) {
        int found = entryLines;
        for (int i = 0; i < entryLines; i += 2) {
            long entry = lines[i];
            long end = KeyValueEntry.isLarge(entry) ? 0 : KeyValueEntry.value(entry) + KeyValueEntry.valueLength(entry);
            long first = entry & -LINE_BYTES;
            end = Math.min(end, Math.min(first + ENTRY_LINES_MAX * LINE_BYTES, entry | (PagePool.PAGE_BYTES - 1)));
            for (long at = first + 2 * LINE_BYTES; at < end; at += LINE_BYTES) {
                lines[found++] = at;
            }
        }
        return found;
    }

    /**
     * Java has no instruction to prefetch, and a plain read stays in the processor's window until its data arrives. The loop does
     * nothing else, so that all its reads fit into that window.
     */
    private void read(int from, int to) {
        long sum = 0;
        for (int i = from; i < to; i++) {
            sum += RawMemory.getByte(lines[i]);
        }
        used += sum;
    }
}
