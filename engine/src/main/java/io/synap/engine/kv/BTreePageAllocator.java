package io.synap.engine.kv;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The memory of the trees of a key space. Confined to its shard's lock, except {@link #releaseLater}.
 *
 * <p>Pages are shared by entries, readers and images, and count their references. A page without references goes to a list of unused
 * pages. It keeps its children until it is freed, so removing a tree of any size takes constant time. Each new page and each
 * {@link #reclaimMemory} free some.
 */
public final class BTreePageAllocator {
    private static final int FREED_PER_NEW_PAGE = 2;
    private static final int FREED_PER_TIDY = 32;
    /** A compaction needs this many pages less than at the peak, and a quarter less. */
    private static final int COMPACTED_PAGES_MIN = 128;

    final LargeValueAllocator larges;

    private final SlabAllocator slab;
    private final CollectionElement item = new CollectionElement();
    /** Roots that readers have closed. */
    private final Queue<Long> closed = new ConcurrentLinkedQueue<>();

    /** Set after a root is added to {@link #closed}, and cleared before that is drained. */
    private volatile boolean hasClosed;

    private long unused;
    private long allocated;
    /** The most pages that were allocated at once since the last compaction. */
    private long peak;

    public BTreePageAllocator(PagePool pool) {
        this.slab = new SlabAllocator(pool);
        this.larges = new LargeValueAllocator(pool);
    }

    /** The physical bytes of blocks. */
    public long slabBytes() {
        return slab.pageBytes() + larges.slabBytes();
    }

    /** Drops the references of an entry with trees. */
    public void releaseTrees(long entry) {
        release(BTreeCollection.membersRoot(KeyValueEntry.value(entry)));
        release(BTreeCollection.orderRoot(KeyValueEntry.value(entry)));
    }

    /** Frees some unused pages; returns true if there are more. */
    public boolean reclaimMemory() {
        boolean more = freeUnused(FREED_PER_TIDY);
        return larges.freeUnused(FREED_PER_TIDY) || more;
    }

    long create(int level, int shape) {
        return BTreePage.format(allocate(), level, shape);
    }

    private long allocate() {
        var _ = freeUnused(FREED_PER_NEW_PAGE);
        return take();
    }

    private long take() {
        allocated++;
        peak = Math.max(peak, allocated);
        return slab.allocate(BTreePage.BYTES);
    }

    /** Whether a {@link BTreeDefragmenter} pays; then it must follow. */
    boolean beginCompaction() {
        if (unused != 0 || peak - allocated < Math.max(COMPACTED_PAGES_MIN, peak / 4)) {
            return false;
        }
        peak = allocated;
        return slab.pageBytes() > allocated * BTreePage.BYTES * 5 / 4;
    }

    /** A copy that holds no references; {@link #free} must follow. */
    long plainCopy(long page) {
        long copy = take();
        RawMemory.copy(page, copy, BTreePage.BYTES);
        return copy;
    }

    /** Frees a page whose records have moved or are removed. */
    void free(long page) {
        allocated--;
        slab.free(page);
    }

    /** Exchanges a reference to a page for the only one to a page with the same content. */
    long own(long page) {
        return BTreePage.references(page) == 1 ? page : copy(page);
    }

    private long copy(long page) {
        long copy = allocate();
        RawMemory.copy(page, copy, BTreePage.BYTES);
        BTreePage.setReferences(copy, 1);
        for (int at = referringSlots(copy) - 1; at >= 0; at--) {
            if (BTreePage.level(copy) > 0) {
                retain(BTreePage.child(copy, at));
            } else {
                var _ = item.read(BTreePage.record(copy, at), BTreePage.hasPairs(copy));
                retainLarge(item.member.large());
                retainLarge(BTreePage.hasPairs(copy) ? item.value.large() : 0);
            }
        }
        release(page);
        return copy;
    }

    private void retainLarge(long value) {
        if (value != 0) {
            larges.retain(value);
        }
    }

    /** Adds a reference, unless the page is 0. */
    static void retain(long page) {
        if (page != 0) {
            BTreePage.setReferences(page, BTreePage.references(page) + 1);
        }
    }

    /** Drops a reference, unless the page is 0. */
    void release(long page) {
        if (page == 0) {
            return;
        }
        BTreePage.setReferences(page, BTreePage.references(page) - 1);
        if (BTreePage.references(page) == 0) {
            BTreePage.setNextUnused(page, unused);
            unused = page;
        }
    }

    /** As {@link #release}, from any thread. */
    void releaseLater(long page) {
        if (page != 0) {
            closed.add(page);
            hasClosed = true;
        }
    }

    /** Drops the references that readers have released; so a tree that was read is changed in place again. */
    void releaseClosed() {
        if (!hasClosed) {
            return;
        }
        hasClosed = false;
        for (Long root = closed.poll(); root != null; root = closed.poll()) {
            release(root);
        }
    }

    /** Drops what the record in a slot refers to. */
    void releaseRecord(long page, int at) {
        if (BTreePage.level(page) > 0) {
            release(BTreePage.child(page, at));
        } else if (BTreePage.hasLarge(page)) {
            var _ = item.read(BTreePage.record(page, at), BTreePage.hasPairs(page));
            releaseLarge(item.member.large());
            releaseLarge(BTreePage.hasPairs(page) ? item.value.large() : 0);
        }
    }

    private void releaseLarge(long value) {
        if (value != 0 && larges.isUnshared(value)) {
            larges.disown(value);
        } else if (value != 0) {
            larges.release(value);
        }
    }

    private boolean freeUnused(int most) {
        releaseClosed();
        for (int i = 0; i < most && unused != 0; i++) {
            long page = unused;
            unused = BTreePage.nextUnused(page);
            for (int at = referringSlots(page) - 1; at >= 0; at--) {
                releaseRecord(page, at);
            }
            free(page);
        }
        return unused != 0;
    }

    private static int referringSlots(long page) {
        return BTreePage.level(page) > 0 || BTreePage.hasLarge(page) ? BTreePage.slots(page) : 0;
    }
}
