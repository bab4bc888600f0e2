package io.synap.engine.kv;

import io.synap.engine.memory.LargeValues;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.Slab;
import io.synap.protocol.memory.Memory;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The memory of the trees of a key space. Confined to its shard's lock, except {@link #releaseLater}.
 *
 * <p>Pages are shared by entries, readers and images, and count their references. A page without references goes to a list of unused
 * pages. It keeps its children until it is freed, so removing a tree of any size takes constant time. Each new page and each
 * {@link #tidy} free some.
 */
public final class Pages {
    private static final int FREED_PER_NEW_PAGE = 2;
    private static final int FREED_PER_TIDY = 32;
    /** A compaction needs this many pages less than at the peak, and a quarter less. */
    private static final int COMPACTED_PAGES_MIN = 128;

    final LargeValues larges;

    private final Slab slab;
    private final Item item = new Item();
    /** Roots that readers have closed. */
    private final Queue<Long> closed = new ConcurrentLinkedQueue<>();

    private long unused;
    private long allocated;
    /** The most pages that were allocated at once since the last compaction. */
    private long peak;

    public Pages(PagePool pool) {
        this.slab = new Slab(pool);
        this.larges = new LargeValues(pool);
    }

    /** The physical bytes of blocks. */
    public long slabBytes() {
        return slab.pageBytes() + larges.slabBytes();
    }

    /** Drops the references of an entry with trees. */
    public void releaseTrees(long entry) {
        release(Trees.membersRoot(Entry.value(entry)));
        release(Trees.orderRoot(Entry.value(entry)));
    }

    /** Frees some unused pages; returns true if there are more. */
    public boolean tidy() {
        boolean more = freeUnused(FREED_PER_TIDY);
        return larges.bury(FREED_PER_TIDY) || more;
    }

    long create(int level, int shape) {
        return Page.format(allocate(), level, shape);
    }

    private long allocate() {
        var _ = freeUnused(FREED_PER_NEW_PAGE);
        return take();
    }

    private long take() {
        allocated++;
        peak = Math.max(peak, allocated);
        return slab.allocate(Page.BYTES);
    }

    /** Whether a {@link Compaction} pays; then it must follow. */
    boolean beginCompaction() {
        if (unused != 0 || peak - allocated < Math.max(COMPACTED_PAGES_MIN, peak / 4)) {
            return false;
        }
        peak = allocated;
        return slab.pageBytes() > allocated * Page.BYTES * 5 / 4;
    }

    /** A copy that holds no references; {@link #free} must follow. */
    long plainCopy(long page) {
        long copy = take();
        Memory.copy(page, copy, Page.BYTES);
        return copy;
    }

    /** Frees a page whose records have moved or are removed. */
    void free(long page) {
        allocated--;
        slab.free(page);
    }

    /** Exchanges a reference to a page for the only one to a page with the same content. */
    long own(long page) {
        return Page.references(page) == 1 ? page : copy(page);
    }

    private long copy(long page) {
        long copy = allocate();
        Memory.copy(page, copy, Page.BYTES);
        Page.setReferences(copy, 1);
        for (int at = referringSlots(copy) - 1; at >= 0; at--) {
            if (Page.level(copy) > 0) {
                retain(Page.child(copy, at));
            } else {
                var _ = item.read(Page.record(copy, at), Page.hasPairs(copy));
                retainLarge(item.member.large());
                retainLarge(Page.hasPairs(copy) ? item.value.large() : 0);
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
            Page.setReferences(page, Page.references(page) + 1);
        }
    }

    /** Drops a reference, unless the page is 0. */
    void release(long page) {
        if (page == 0) {
            return;
        }
        Page.setReferences(page, Page.references(page) - 1);
        if (Page.references(page) == 0) {
            Page.setNextUnused(page, unused);
            unused = page;
        }
    }

    /** As {@link #release}, from any thread. */
    void releaseLater(long page) {
        if (page != 0) {
            closed.add(page);
        }
    }

    /** Drops the references that readers have released; so a tree that was read is changed in place again. */
    void releaseClosed() {
        for (Long root = closed.poll(); root != null; root = closed.poll()) {
            release(root);
        }
    }

    /** Drops what the record in a slot refers to. */
    void releaseRecord(long page, int at) {
        if (Page.level(page) > 0) {
            release(Page.child(page, at));
        } else if (Page.hasLarge(page)) {
            var _ = item.read(Page.record(page, at), Page.hasPairs(page));
            releaseLarge(item.member.large());
            releaseLarge(Page.hasPairs(page) ? item.value.large() : 0);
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
            unused = Page.nextUnused(page);
            for (int at = referringSlots(page) - 1; at >= 0; at--) {
                releaseRecord(page, at);
            }
            free(page);
        }
        return unused != 0;
    }

    private static int referringSlots(long page) {
        return Page.level(page) > 0 || Page.hasLarge(page) ? Page.slots(page) : 0;
    }
}
