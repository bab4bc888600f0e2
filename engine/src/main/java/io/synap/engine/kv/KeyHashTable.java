package io.synap.engine.kv;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.SlabAllocator;
import java.util.Arrays;

/**
 * The index from keys to entries, with extendible hashing. Confined to its shard's lock.
 *
 * <p>The highest {@code depth} bits of a key's hash select a {@link HashTableSegment} in the directory. A segment covers all
 * hashes that start with its prefix, which may be shorter than the depth. A full segment is split in two, and a sparse
 * one is merged with its buddy, so growing never stops the shard.
 *
 * <p>Source: Fagin et al., "Extendible hashing", 1979.
 */
public final class KeyHashTable {
    /** The maximum depth of the directory; cursors have capacity for as many bits. */
    static final int DEPTH_MAX = 28;

    private static final int MERGED_PER_SLICE = 4;

    private final SlabAllocator slab;
    private final long seed;
    private long[] directory = new long[1];
    private int depth;
    /** Whether sparse segments may remain that could not be merged, and how far the search for them has come. */
    private boolean mergesLeft;

    private long mergeAt;

    KeyHashTable(SlabAllocator slab, long seed) {
        this.slab = slab;
        this.seed = seed;
        directory[0] = HashTableSegment.create(slab, 0, 0);
    }

    private KeyHashTable(KeyHashTable other) {
        this.slab = other.slab;
        this.seed = other.seed;
        this.directory = other.directory;
        this.depth = other.depth;
    }

    public long seed() {
        return seed;
    }

    public long hashOf(long key, int keyLength) {
        return KeyHash.hash(key, keyLength, seed);
    }

    /** The segment that covers a hash. */
    public long segment(long hash) {
        return directory[(int) (hash >>> 1 >>> (63 - depth))];
    }

    /** As {@link #segment}, without the shard's lock: the result can be 0 or a freed segment. */
    public long segmentRacy(long hash) {
        long[] seen = directory;
        return seen[(int) (hash >>> 1 >>> (63 - Integer.numberOfTrailingZeros(seen.length)))];
    }

    /** The address of the slot for a key, or 0. It is valid until the next change. */
    public long slotOf(long hash, long key, int keyLength) {
        return HashTableSegment.find(segment(hash), hash, key, keyLength);
    }

    /** The address of the slot of the entry with this hash and version, or 0. */
    long slotOfVersion(long hash, long version) {
        return HashTableSegment.findVersion(segment(hash), hash, version);
    }

    /** The address of the slot that refers to this entry, or 0 if there is none. */
    long slotOfEntry(long hash, long entry) {
        return HashTableSegment.findSlot(segment(hash), HashTableSegment.slotValue(hash, entry));
    }

    /** Adds an entry for a key that does not exist. */
    void insert(long hash, long entry) {
        long segment = segment(hash);
        while (HashTableSegment.isFull(segment)) {
            split(segment);
            segment = segment(hash);
        }
        HashTableSegment.insert(segment, HashTableSegment.slotValue(hash, entry));
    }

    /** Removes the entry in a slot. Segments are merged only while no image reads them. */
    void remove(long hash, long slot, boolean mayMerge) {
        long segment = segment(hash);
        HashTableSegment.remove(segment, slot);
        if (HashTableSegment.isSparse(segment)) {
            if (mayMerge) {
                var _ = merge(segment);
            } else {
                mergesLeft = true;
                mergeAt = 0;
            }
        }
    }

    /**
     * Merges sparse segments that could not be merged while images were open. No image may be open now. False if there
     * was nothing to do.
     */
    boolean mergeSparse() {
        if (!mergesLeft) {
            return false;
        }
        for (int i = 0; i < MERGED_PER_SLICE && mergesLeft; i++) {
            long segment = segment(mergeAt);
            if (!HashTableSegment.isSparse(segment) || !merge(segment)) {
                mergeAt = HashTableSegment.end(segment);
                mergesLeft = mergeAt != 0;
            }
        }
        return true;
    }

    /** A read-only view of the current table, which stays valid when this one is {@linkplain #reset reset}. */
    KeyHashTable asItIs() {
        return new KeyHashTable(this);
    }

    /** Starts with an empty table, after the slab's blocks were taken away as a whole. */
    void reset() {
        depth = 0;
        mergesLeft = false;
        mergeAt = 0;
        directory = new long[] {HashTableSegment.create(slab, 0, 0)};
    }

    private void split(long segment) {
        int local = HashTableSegment.depth(segment);
        if (local == DEPTH_MAX) {
            throw new IllegalStateException("the index has reached its maximum size");
        }
        if (local == depth) {
            growDirectory();
        }
        long start = HashTableSegment.start(segment);
        long middle = start | (1L << (63 - local));
        long left = HashTableSegment.create(slab, local + 1, start);
        long right = HashTableSegment.create(slab, local + 1, middle);
        HashTableSegment.copyMarks(segment, left);
        HashTableSegment.copyMarks(segment, right);
        for (int at = 0; at < HashTableSegment.SLOTS; at++) {
            long slot = HashTableSegment.slot(segment, at);
            if (slot != 0) {
                HashTableSegment.insert(prefixBit(slot, local) ? right : left, slot);
            }
        }
        point(left);
        point(right);
        slab.free(segment);
    }

    /** Empties pages that contain few segments; false if there was nothing to do. */
    boolean emptyPages() {
        return slab.empty(this::move);
    }

    private void move(long block) {
        // In a free block only the beginning was overwritten, so its start is still a hash.
        if (segment(HashTableSegment.start(block)) == block) {
            point(HashTableSegment.moved(slab, block));
            slab.free(block);
        }
    }

    /** Sets the segment in the directory for all its hashes. */
    private void point(long segment) {
        int first = (int) (HashTableSegment.start(segment) >>> 1 >>> (63 - depth));
        Arrays.fill(directory, first, first + (1 << (depth - HashTableSegment.depth(segment))), segment);
    }

    /** A bit of an entry's hash, counted from the highest; read from the slot itself if it contains this bit. */
    private boolean prefixBit(long slot, int bit) {
        if (HashTableSegment.knowsPrefixBit(bit)) {
            return HashTableSegment.prefixBit(slot, bit);
        }
        long entry = HashTableSegment.entry(slot);
        return (hashOf(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry)) << bit) < 0;
    }

    private void growDirectory() {
        long[] grown = new long[directory.length * 2];
        for (int i = 0; i < grown.length; i++) {
            grown[i] = directory[i >>> 1];
        }
        directory = grown;
        depth++;
    }

    private boolean merge(long segment) {
        int local = HashTableSegment.depth(segment);
        if (local == 0) {
            return false;
        }
        long buddyStart = HashTableSegment.start(segment) ^ (1L << (64 - local));
        long buddy = segment(buddyStart);
        if (HashTableSegment.depth(buddy) != local || !HashTableSegment.isSparse(buddy)) {
            return false;
        }
        long start = HashTableSegment.start(segment) & buddyStart;
        long merged = HashTableSegment.create(slab, local - 1, start);
        HashTableSegment.insertAll(segment, merged);
        HashTableSegment.insertAll(buddy, merged);
        point(merged);
        slab.free(segment);
        slab.free(buddy);
        shrinkDirectory();
        return true;
    }

    private void shrinkDirectory() {
        while (depth > 0) {
            for (int i = 0; i < directory.length; i += 2) {
                if (directory[i] != directory[i + 1]) {
                    return;
                }
            }
            long[] shrunk = new long[directory.length / 2];
            for (int i = 0; i < shrunk.length; i++) {
                shrunk[i] = directory[2 * i];
            }
            directory = shrunk;
            depth--;
        }
    }
}
