package io.synap.engine;

import io.synap.engine.kv.Entry;
import io.synap.engine.kv.Segment;
import io.synap.protocol.Slots;
import io.synap.protocol.memory.Memory;

/**
 * Loads the memory that the next operations will read into the processor's caches. Confined to one thread.
 *
 * <p>A lookup waits for memory two or three times: for the slot, for the entry, for the end of the value. This takes
 * most of an operation's time. The reads of different keys do not depend on each other, so several keys are loaded at
 * the same time. It changes nothing and guarantees nothing: a shard whose lock is taken is skipped, and if a key
 * changes meanwhile, the read was only useless.
 *
 * <p>Source of the idea: Chen, Ailamaki, Gibbons, Mowry, "Improving hash join performance through
 * prefetching", 2004 (group prefetching).
 */
public final class Lookahead {
    /** The maximum number of keys loaded together: slightly more than the reads that a core can have in progress. */
    public static final int KEYS_MAX = 16;

    private static final int LINE_BYTES = 64;

    /** How much of a value is loaded; the processor itself prefetches the rest. */
    private static final int VALUE_BYTES_MAX = 256;

    private final Engine engine;
    private final int[] shards = new int[KEYS_MAX];
    private final long[] hashes = new long[KEYS_MAX];
    private final long[] addresses = new long[KEYS_MAX];
    private int count;
    /** Stores a result of the reads, so that the compiler does not remove them. */
    @SuppressWarnings("unused")
    private long used;

    public Lookahead(Engine engine) {
        this.engine = engine;
    }

    /** Adds a key; at most {@link #KEYS_MAX} before the next {@link #load}. */
    public void add(long key, int keyLength) {
        int index = Slots.shardOf(key, keyLength);
        shards[count] = index;
        hashes[count] = engine.shard(index).hashOf(key, keyLength);
        count++;
    }

    /** Removes the added keys. */
    public void clear() {
        count = 0;
    }

    /** Loads the memory of the added keys, and removes them. */
    public void load(int database) {
        long locked = tryLock();
        try {
            long sum = loadSlots(locked, database);
            sum += loadEntries();
            used = sum + loadValues();
        } finally {
            unlock(locked);
            count = 0;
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

    private long loadSlots(long locked, int database) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            addresses[i] = 0;
            Database present = engine.shard(shards[i]).databases().find(database);
            if ((locked & (1L << shards[i])) != 0 && present != null) {
                long segment = present.keys.table.segment(hashes[i]);
                addresses[i] = segment;
                sum += Segment.homeSlot(segment, hashes[i]);
            }
        }
        return sum;
    }

    private long loadEntries() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            long entry = addresses[i] == 0 ? 0 : Segment.findTag(addresses[i], hashes[i]);
            addresses[i] = entry;
            sum += entry == 0 ? 0 : Memory.getLong(entry);
        }
        return sum;
    }

    private long loadValues() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            long entry = addresses[i];
            if (entry != 0 && !Entry.isLarge(entry)) {
                long last = Entry.value(entry) + Math.min(Entry.valueLength(entry), VALUE_BYTES_MAX) - 1;
                for (long at = (entry | (LINE_BYTES - 1)) + 1; at <= last; at += LINE_BYTES) {
                    sum += Memory.getByte(at);
                }
            }
        }
        return sum;
    }
}
