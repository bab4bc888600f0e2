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
    /** The maximum depth of the directory, which is the number of hash bits that fit into a scan cursor. */
    static final int DEPTH_MAX = 28;

    private static final int MERGE_ATTEMPTS_PER_CALL = 4;

    private final SlabAllocator slab;
    private final long seed;

    /** The native addresses of the segments, indexed by hash prefix. */
    private long[] directory = new long[1];

    private int depth;
    /** Whether sparse segments may remain whose merge was postponed. */
    private boolean hasPendingMerges;

    /** The hash at which {@link #mergeSparse} continues; it wraps around to 0 after the last segment. */
    private long nextMergeHash;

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
        this.hasPendingMerges = other.hasPendingMerges;
    }

    public long seed() {
        return seed;
    }

    public long hashOf(long key, int keyLength) {
        return KeyHash.hash(key, keyLength, seed);
    }

    /** The segment that covers a hash. */
    public long segment(long hash) {
        // Take the highest depth bits. This needs two shifts, because Java treats a shift by 64 (at depth 0) as a shift
        // by 0.
        return directory[(int) (hash >>> 1 >>> (63 - depth))];
    }

    /** Like {@link #segment}, but without the shard's lock, so the result can be 0 or a freed segment. */
    public long segmentRacy(long hash) {
        long[] currentDirectory = directory;
        return currentDirectory[(int) (hash >>> 1 >>> (63 - Integer.numberOfTrailingZeros(currentDirectory.length)))];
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

    /**
     * Removes the entry in a slot. {@code mayMerge} must be false while an image (a shard snapshot) reads the segments;
     * a merge is then postponed.
     */
    void remove(long hash, long slot, boolean mayMerge) {
        long segment = segment(hash);
        HashTableSegment.remove(segment, slot);
        if (HashTableSegment.isSparse(segment)) {
            if (mayMerge) {
                var _ = mergeWithBuddy(segment);
            } else {
                hasPendingMerges = true;
                nextMergeHash = 0;
            }
        }
    }

    /**
     * Merges sparse segments that could not be merged while images were open. No image may be open now. False if there
     * was nothing to do.
     */
    boolean mergeSparse() {
        if (!hasPendingMerges) {
            return false;
        }
        for (int i = 0; i < MERGE_ATTEMPTS_PER_CALL && hasPendingMerges; i++) {
            long segment = segment(nextMergeHash);
            if (!HashTableSegment.isSparse(segment) || !mergeWithBuddy(segment)) {
                nextMergeHash = HashTableSegment.end(segment);
                hasPendingMerges = nextMergeHash != 0;
            }
        }
        return true;
    }

    /** A read-only view of the current table, which stays valid when this one is {@linkplain #reset reset}. */
    KeyHashTable frozenView() {
        return new KeyHashTable(this);
    }

    /** Starts with an empty table. Called after all blocks of the slab were detached. */
    void reset() {
        depth = 0;
        hasPendingMerges = false;
        nextMergeHash = 0;
        directory = new long[] {HashTableSegment.create(slab, 0, 0)};
    }

    /** Continues with the segments of a {@link #frozenView}. Called after the slab has reattached their blocks. */
    void reattach(KeyHashTable view) {
        directory = view.directory;
        depth = view.depth;
        hasPendingMerges = view.hasPendingMerges;
        nextMergeHash = 0;
    }

    private void split(long segment) {
        int localDepth = HashTableSegment.depth(segment);
        if (localDepth == DEPTH_MAX) {
            throw new IllegalStateException("the index has reached its maximum size");
        }
        if (localDepth == depth) {
            growDirectory();
        }
        long start = HashTableSegment.start(segment);
        long middle = start | (1L << (63 - localDepth));
        long left = HashTableSegment.create(slab, localDepth + 1, start);
        long right = HashTableSegment.create(slab, localDepth + 1, middle);
        // The marks record which open snapshots have already saved this segment. Both halves inherit them.
        HashTableSegment.copyMarks(segment, left);
        HashTableSegment.copyMarks(segment, right);
        for (int index = 0; index < HashTableSegment.SLOTS; index++) {
            long slot = HashTableSegment.slot(segment, index);
            if (slot != 0) {
                HashTableSegment.insert(prefixBit(slot, localDepth) ? right : left, slot);
            }
        }
        updateDirectory(left);
        updateDirectory(right);
        slab.free(segment);
    }

    /** Moves segments out of sparse slab pages. Returns false if there was nothing to do. */
    boolean defragment() {
        return slab.defragment(this::relocate);
    }

    private void relocate(long block) {
        // The block may be free. Freeing overwrites only its first bytes, so its start field is still a valid hash.
        if (segment(HashTableSegment.start(block)) == block) {
            updateDirectory(HashTableSegment.copy(slab, block));
            slab.free(block);
        }
    }

    /** Sets the segment in the directory for all its hashes. */
    private void updateDirectory(long segment) {
        int first = (int) (HashTableSegment.start(segment) >>> 1 >>> (63 - depth));
        Arrays.fill(directory, first, first + (1 << (depth - HashTableSegment.depth(segment))), segment);
    }

    /** A bit of an entry's hash, counted from the highest; read from the slot itself if it contains this bit. */
    private boolean prefixBit(long slot, int bit) {
        if (HashTableSegment.storesPrefixBit(bit)) {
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

    /**
     * Merges a segment with its buddy, whose prefix differs only in the last bit. Returns false unless the buddy is
     * sparse and has the same depth.
     */
    private boolean mergeWithBuddy(long segment) {
        int localDepth = HashTableSegment.depth(segment);
        if (localDepth == 0) {
            return false;
        }
        long buddyStart = HashTableSegment.start(segment) ^ (1L << (64 - localDepth));
        long buddy = segment(buddyStart);
        if (HashTableSegment.depth(buddy) != localDepth || !HashTableSegment.isSparse(buddy)) {
            return false;
        }
        long start = HashTableSegment.start(segment) & buddyStart;
        long merged = HashTableSegment.create(slab, localDepth - 1, start);
        HashTableSegment.insertAll(segment, merged);
        HashTableSegment.insertAll(buddy, merged);
        updateDirectory(merged);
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
