package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SlabAllocator;
import java.util.List;

/**
 * The flushed content of a shard, until its memory is freed. Confined to its shard's lock.
 *
 * <p>Removing everything only detaches it, whatever its size; it is freed in small steps. While images read it, it
 * stays unchanged.
 */
public final class LazyFreedKeySpace {
    private static final int VALUES_PER_SLICE = 16;
    private static final int PAGES_PER_SLICE = 16;

    public final KeyHashTable table;
    private final LargeValueAllocator largeValues;
    private final List<SlabAllocator> slabs;
    /** The chain of large values that belong to its entries. */
    private long values;

    private int readers;

    private final BTreePageAllocator trees;
    /** The number of entries whose trees are not released yet, and the start of the segment where the search for them continues. */
    private long treeCount;

    private long position;

    LazyFreedKeySpace(
            KeyHashTable table,
            LargeValueAllocator largeValues,
            List<SlabAllocator> slabs,
            BTreePageAllocator trees,
            long treeCount) {
        this.trees = trees;
        this.treeCount = treeCount;
        this.table = table;
        this.largeValues = largeValues;
        this.slabs = slabs;
        this.values = largeValues.takeOwned();
    }

    /** Keeps it unchanged until {@link #release}. */
    public void retain() {
        readers++;
    }

    public void release() {
        readers--;
    }

    boolean isRead() {
        return readers > 0;
    }

    /** Frees a part unless an image reads it; false if nothing is left. */
    boolean freeSlice() {
        if (treeCount > 0) {
            releaseTrees(table.segment(position));
            return true;
        }
        for (int i = 0; i < VALUES_PER_SLICE && values != 0; i++) {
            values = largeValues.releaseFirst(values);
        }
        int pages = PAGES_PER_SLICE;
        for (SlabAllocator slab : slabs) {
            pages -= slab.freePages(pages);
        }
        return values != 0 || slabBytes() > 0;
    }

    private void releaseTrees(long segment) {
        for (int at = 0; at < HashTableSegment.SLOTS; at++) {
            long slot = HashTableSegment.slot(segment, at);
            if (slot != 0 && KeyValueEntry.has(HashTableSegment.entry(slot), KeyValueEntry.TREES)) {
                trees.releaseTrees(HashTableSegment.entry(slot));
                treeCount--;
            }
        }
        position = HashTableSegment.end(segment);
    }

    /** The physical bytes of blocks that are not freed yet. */
    long slabBytes() {
        long bytes = 0;
        for (SlabAllocator slab : slabs) {
            bytes += slab.pageBytes();
        }
        return bytes;
    }
}
