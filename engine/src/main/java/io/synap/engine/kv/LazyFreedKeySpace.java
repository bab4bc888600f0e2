package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SlabAllocator;
import java.util.List;

/**
 * The flushed keys of a database, until their memory is freed, like Redis's lazy free. Confined to its shard's lock.
 *
 * <p>A flush only detaches the keys, in constant time; they are freed incrementally. They stay unchanged while images
 * read them.
 */
public final class LazyFreedKeySpace {
    private static final int VALUES_PER_SLICE = 16;
    private static final int PAGES_PER_SLICE = 16;

    public final KeyHashTable table;
    private final LargeValueAllocator largeValues;
    private final List<SlabAllocator> slabs;
    /** The head of the linked list of the entries' large values. */
    private long largeValueHead;

    private int readers;

    private final BTreePageAllocator treePages;
    /** The number of entries whose trees are not released yet. */
    private long treeCount;

    private long nextSegmentHash;

    LazyFreedKeySpace(
            KeyHashTable table,
            LargeValueAllocator largeValues,
            List<SlabAllocator> slabs,
            BTreePageAllocator treePages,
            long treeCount) {
        this.treePages = treePages;
        this.treeCount = treeCount;
        this.table = table;
        this.largeValues = largeValues;
        this.slabs = slabs;
        this.largeValueHead = largeValues.detachOwnedValues();
    }

    /** Keeps the content unchanged until {@link #release}. */
    public void retain() {
        readers++;
    }

    public void release() {
        readers--;
    }

    /** Returns the blocks and large values to the allocators that they were detached from. None may be freed yet. */
    void reattachTo(List<SlabAllocator> origins) {
        for (int i = 0; i < origins.size(); i++) {
            origins.get(i).reattach(slabs.get(i));
        }
        largeValues.reattachOwnedValues(largeValueHead);
    }

    boolean hasReaders() {
        return readers > 0;
    }

    /** Frees a bounded amount of memory. No image may be reading. Returns false if nothing is left. */
    boolean freeSlice() {
        if (treeCount > 0) {
            releaseTrees(table.segment(nextSegmentHash));
            return true;
        }
        for (int i = 0; i < VALUES_PER_SLICE && largeValueHead != 0; i++) {
            largeValueHead = largeValues.releaseFirst(largeValueHead);
        }
        int pages = PAGES_PER_SLICE;
        for (SlabAllocator slab : slabs) {
            pages -= slab.freePages(pages);
        }
        return largeValueHead != 0 || slabBytes() > 0;
    }

    private void releaseTrees(long segment) {
        for (int index = 0; index < HashTableSegment.SLOTS; index++) {
            long slot = HashTableSegment.slot(segment, index);
            if (slot != 0 && KeyValueEntry.hasAnyFlag(HashTableSegment.entry(slot), KeyValueEntry.TREES)) {
                treePages.releaseTrees(HashTableSegment.entry(slot));
                treeCount--;
            }
        }
        nextSegmentHash = HashTableSegment.end(segment);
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
