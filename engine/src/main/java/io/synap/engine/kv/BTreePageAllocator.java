package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.MixedPageHeap;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Allocates the B-tree pages of a key space. Confined to its shard's lock, except {@link #releaseLater}.
 *
 * <p>Pages are reference-counted, and shared by entries, readers and images. A page without references goes to a list
 * of unused pages. It keeps its children until it is freed, so removing a tree of any size takes constant time. Each
 * allocation and each {@link #reclaimMemory} frees a few unused pages.
 */
public final class BTreePageAllocator {
    private static final int FREED_PER_NEW_PAGE = 2;
    private static final int FREED_PER_RECLAIM = 32;
    /**
     * Defragmentation starts only if the page count has dropped from its peak by at least this many pages, and by a
     * quarter.
     */
    private static final int COMPACTED_PAGES_MIN = 128;

    /** The allocator for members and values that are too long to be stored inside a page. */
    final LargeValueAllocator largeValues;

    final BTreeSearchHints searchHints = new BTreeSearchHints();

    private final SlabAllocator slab;
    private final CollectionElement scratchElement = new CollectionElement();
    /** The roots that readers have released without the lock. */
    private final Queue<Long> pendingReleases = new ConcurrentLinkedQueue<>();

    /** Set after a root is added to {@link #pendingReleases}, and cleared before that queue is drained. */
    private volatile boolean hasPendingReleases;

    /** The address of the first page in the linked list of unreferenced pages; 0 if the list is empty. */
    private long unusedHead;

    private long allocatedPages;
    /** The most pages that were allocated at once since the last compaction. */
    private long peakPages;

    public BTreePageAllocator(MixedPageHeap heap) {
        this.slab = new SlabAllocator(heap);
        this.largeValues = new LargeValueAllocator(heap);
    }

    /** The slab memory that is held for pages and large values, in bytes. */
    public long slabBytes() {
        return slab.pageBytes() + largeValues.slabBytes();
    }

    /** Releases both tree roots of a large collection's entry. */
    public void releaseTrees(long entry) {
        release(BTreeCollection.membersRoot(KeyValueEntry.value(entry)));
        release(BTreeCollection.orderRoot(KeyValueEntry.value(entry)));
    }

    /** Frees some unused pages; returns true if there are more. */
    public boolean reclaimMemory() {
        boolean more = freeUnused(FREED_PER_RECLAIM);
        return largeValues.freeUnreferenced(FREED_PER_RECLAIM) || more;
    }

    long create(int level, int shape) {
        return BTreePage.initialize(allocate(), level, shape);
    }

    private long allocate() {
        var _ = freeUnused(FREED_PER_NEW_PAGE);
        return allocateFromSlab();
    }

    private long allocateFromSlab() {
        allocatedPages++;
        peakPages = Math.max(peakPages, allocatedPages);
        return slab.allocate(BTreePage.BYTES);
    }

    /**
     * Returns whether defragmentation is worthwhile; if so, the caller must run the {@link BTreeDefragmenter}. Resets
     * the peak page count once it has been undercut far enough.
     */
    boolean beginCompaction() {
        if (unusedHead != 0 || peakPages - allocatedPages < Math.max(COMPACTED_PAGES_MIN, peakPages / 4)) {
            return false;
        }
        peakPages = allocatedPages;
        // Defragment only if the slab holds over 25% more memory than the allocated pages need.
        return slab.pageBytes() > allocatedPages * BTreePage.BYTES * 5 / 4;
    }

    /**
     * Copies a page without adjusting reference counts. The caller must {@link #free} either the copy or the original.
     */
    long plainCopy(long page) {
        long copy = allocateFromSlab();
        RawMemory.copy(page, copy, BTreePage.BYTES);
        return copy;
    }

    /** Frees a page whose records have moved or are removed. */
    void free(long page) {
        allocatedPages--;
        slab.free(page);
    }

    /** Returns the page if it is not shared. Otherwise returns a private copy, and releases the original. */
    long unshare(long page) {
        return BTreePage.referenceCount(page) == 1 ? page : copyAndRelease(page);
    }

    private long copyAndRelease(long page) {
        long copy = allocate();
        RawMemory.copy(page, copy, BTreePage.BYTES);
        BTreePage.setReferenceCount(copy, 1);
        for (int slot = referringSlots(copy) - 1; slot >= 0; slot--) {
            if (BTreePage.level(copy) > 0) {
                retain(BTreePage.child(copy, slot));
            } else {
                var _ = scratchElement.read(BTreePage.record(copy, slot), BTreePage.hasPairs(copy));
                retainLarge(scratchElement.member.largeValueAddress());
                retainLarge(BTreePage.hasPairs(copy) ? scratchElement.value.largeValueAddress() : 0);
            }
        }
        release(page);
        return copy;
    }

    private void retainLarge(long value) {
        if (value != 0) {
            largeValues.retain(value);
        }
    }

    /** Adds a reference, unless the page is 0. */
    static void retain(long page) {
        if (page != 0) {
            BTreePage.setReferenceCount(page, BTreePage.referenceCount(page) + 1);
        }
    }

    /** Drops a reference, unless the page is 0. */
    void release(long page) {
        if (page == 0) {
            return;
        }
        BTreePage.setReferenceCount(page, BTreePage.referenceCount(page) - 1);
        if (BTreePage.referenceCount(page) == 0) {
            BTreePage.setNextUnused(page, unusedHead);
            unusedHead = page;
        }
    }

    /** Schedules a {@link #release}. Thread-safe. */
    void releaseLater(long page) {
        if (page != 0) {
            pendingReleases.add(page);
            hasPendingReleases = true;
        }
    }

    /** Drops the references that readers have released, so that their trees can be modified in place again. */
    void drainPendingReleases() {
        if (!hasPendingReleases) {
            return;
        }
        hasPendingReleases = false;
        for (Long root = pendingReleases.poll(); root != null; root = pendingReleases.poll()) {
            release(root);
        }
    }

    /** Releases the child page or the large values that a slot's record refers to. */
    void releaseRecord(long page, int slot) {
        if (BTreePage.level(page) > 0) {
            release(BTreePage.child(page, slot));
        } else if (BTreePage.mayHaveLargeValues(page)) {
            var _ = scratchElement.read(BTreePage.record(page, slot), BTreePage.hasPairs(page));
            releaseLarge(scratchElement.member.largeValueAddress());
            releaseLarge(BTreePage.hasPairs(page) ? scratchElement.value.largeValueAddress() : 0);
        }
    }

    /**
     * Drops a reference to the large value at this address, unless the address is 0. The last reference is dropped with
     * {@code disown}, so that the value is freed.
     */
    void releaseLarge(long value) {
        if (value != 0 && largeValues.isUnshared(value)) {
            largeValues.disown(value);
        } else if (value != 0) {
            largeValues.release(value);
        }
    }

    private boolean freeUnused(int pagesMax) {
        drainPendingReleases();
        for (int i = 0; i < pagesMax && unusedHead != 0; i++) {
            long page = unusedHead;
            unusedHead = BTreePage.nextUnused(page);
            for (int slot = referringSlots(page) - 1; slot >= 0; slot--) {
                releaseRecord(page, slot);
            }
            free(page);
        }
        return unusedHead != 0;
    }

    /** The number of slots to inspect for references to child pages or large values; 0 if the page cannot have any. */
    private static int referringSlots(long page) {
        return BTreePage.level(page) > 0 || BTreePage.mayHaveLargeValues(page) ? BTreePage.slotCount(page) : 0;
    }
}
