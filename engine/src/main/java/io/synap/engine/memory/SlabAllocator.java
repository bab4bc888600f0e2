package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Allocates blocks of fixed size classes in pages of the pool. Confined to its shard's lock.
 *
 * <p>A size class starts in the pages of a {@link MixedPageHeap}. It gets pages of its own once its blocks would fill
 * {@value #OWN_PAGES_MIN} of them, so that its partly used page is a small share of its memory.
 *
 * <p>Such a page contains blocks of one size class after a 64-byte header, which is found by masking a block's address. A
 * page without used blocks is returned to the pool at once. The sizes and addresses of blocks are multiples of 16
 * bytes.
 *
 * <p>A page that is less than half full is sparse. It serves allocations only if no other page has space. If many pages
 * are sparse, {@link #defragment} evacuates them one at a time. The page header is:
 *
 * <pre>
 *  0  i32  size class
 *  4  i32  number of used blocks
 *  8  i64  the first free block, 0 for none; each free block starts with the address of the next one
 * 16  i32  offset of the first block that was never used
 * 20  i32  the list that contains the page
 * 24  i64  next page in the list
 * 32  i64  previous page
 * </pre>
 */
public final class SlabAllocator {
    /** Relocates blocks during defragmentation. Implemented by the code that knows their content. */
    @FunctionalInterface
    public interface BlockOwner {
        /**
         * Moves the content of a block to a new one and frees the old one; does nothing if the block is free. The first
         * eight bytes of a free block are an address or 0.
         */
        void move(long block);
    }

    private static final int USED_COUNT_OFFSET = 4;
    private static final int FREE_LIST_OFFSET = 8;
    private static final int NEVER_USED_OFFSET = 16;
    private static final int LIST_OFFSET = 20;
    private static final int NEXT_OFFSET = 24;
    private static final int PREVIOUS_OFFSET = 32;

    /**
     * The kinds of page lists. A kind plus a size class is an index into {@link #listHeads}. OPEN pages serve
     * allocations.
     */
    private static final int OPEN = 0;

    private static final int FULL = SizeClasses.COUNT;
    private static final int SPARSE = 2 * SizeClasses.COUNT;
    private static final int EVACUATING = 3 * SizeClasses.COUNT;

    /** Defragmentation starts when at least one page in this many is sparse. */
    private static final int SPARSE_ONE_IN = 8;

    /** The number of sparse pages compared to find the emptiest one. */
    private static final int SPARSE_COMPARED_MAX = 8;

    private static final int OWN_PAGES_MIN = 8;

    /** Sweeping a mixed page visits its blocks, so it counts as freeing this many pages. */
    private static final int PAGES_PER_SWEEP = 8;

    static final int SLICE_BLOCKS_MAX = 16;
    static final int SLICE_BYTES_MAX = 1 << 14;

    /** Most slabs of a shard never get a page. They share these arrays, which are only read. */
    private static final long[] NO_LISTS = new long[4 * SizeClasses.COUNT];

    private static final int[] NO_PAGES = new int[SizeClasses.COUNT];

    private final PagePool pool;
    private final boolean sharesHeap;
    /** A heap that is not shared is created with the first block. */
    private @Nullable MixedPageHeap heap;

    private MixedPageHeap.@Nullable Tenant tenant;

    /** The first page of each list. */
    private long[] listHeads = NO_LISTS;

    private int[] pageCountByClass = NO_PAGES;
    private int[] sparsePageCountByClass = NO_PAGES;
    private long pageCount;
    /** The page that is being evacuated, and the offset of its next block to check. */
    private long evacuatingPage;

    private int evacuationOffset;

    /** Creates a slab that has its mixed pages for itself. */
    public SlabAllocator(PagePool pool) {
        this.pool = pool;
        this.sharesHeap = false;
    }

    /** Creates a slab that shares mixed pages. The heap's creator defragments it, and counts its unused bytes. */
    public SlabAllocator(MixedPageHeap heap) {
        this.pool = heap.pool;
        this.sharesHeap = true;
        this.heap = heap;
    }

    /** The physical bytes of this slab's pages, and of its blocks in shared pages. */
    public long pageBytes() {
        return pageCount * PagePool.PAGE_BYTES
                + (tenant == null ? 0 : tenant.bytes())
                + (sharesHeap || heap == null ? 0 : heap.unusedBytes());
    }

    /** Allocates a block of {@link SizeClasses#blockBytes} for this size, at most {@link SizeClasses#BLOCK_BYTES_MAX}. */
    public long allocate(int bytes) {
        return allocateExact(SizeClasses.blockBytes(bytes));
    }

    /** Like {@link #allocate}, but the block may have no space beyond these bytes; see {@link #fits}. */
    public long allocateExact(int bytes) {
        int sizeClass = SizeClasses.classOf(bytes);
        long page = listHeads[OPEN + sizeClass];
        if (page == 0) {
            if (listHeads[SPARSE + sizeClass] == 0 && belongsInMixedPages(sizeClass)) {
                return allocateMixed(bytes, sizeClass);
            }
            page = reuseOrAddPage(sizeClass);
        }
        long block = RawMemory.getLong(page + FREE_LIST_OFFSET);
        if (block != 0) {
            RawMemory.putLong(page + FREE_LIST_OFFSET, RawMemory.getLong(block));
        } else {
            int unusedOffset = RawMemory.getInt(page + NEVER_USED_OFFSET);
            RawMemory.putInt(page + NEVER_USED_OFFSET, unusedOffset + SizeClasses.bytesOf(sizeClass));
            block = page + unusedOffset;
        }
        int used = RawMemory.getInt(page + USED_COUNT_OFFSET) + 1;
        RawMemory.putInt(page + USED_COUNT_OFFSET, used);
        if (used == SizeClasses.blocksOf(sizeClass)) {
            moveToList(page, FULL + sizeClass);
        }
        return block;
    }

    public void free(long block) {
        if (MixedPageHeap.contains(block)) {
            Objects.requireNonNull(heap).free(Objects.requireNonNull(tenant), block);
            return;
        }
        long page = block & -PagePool.PAGE_BYTES;
        int sizeClass = RawMemory.getInt(page);
        int blocks = SizeClasses.blocksOf(sizeClass);
        int used = RawMemory.getInt(page + USED_COUNT_OFFSET) - 1;
        RawMemory.putLong(block, RawMemory.getLong(page + FREE_LIST_OFFSET));
        RawMemory.putLong(page + FREE_LIST_OFFSET, block);
        RawMemory.putInt(page + USED_COUNT_OFFSET, used);
        if (used == 0) {
            unlink(page);
            dropPage(page, sizeClass);
        } else if (used + 1 == blocks) {
            // The page was full until this block was freed.
            moveToList(page, OPEN + sizeClass);
        } else if (2 * used < blocks && 2 * (used + 1) >= blocks && page != evacuatingPage) {
            // The page has just dropped below half full.
            moveToList(page, SPARSE + sizeClass);
        }
    }

    /** Whether a used block has the size class of this many bytes, and space for them. */
    public static boolean fits(long block, int bytes) {
        return hasSameSizeClass(block, bytes)
                && (!MixedPageHeap.contains(block) || bytes <= MixedPageHeap.capacityOf(block));
    }

    /** Whether a block for this many bytes would have the same size class as this used block. */
    public static boolean hasSameSizeClass(long block, int bytes) {
        int sizeClass = MixedPageHeap.contains(block)
                ? MixedPageHeap.sizeClassOf(block)
                : RawMemory.getInt(block & -PagePool.PAGE_BYTES);
        return SizeClasses.classOf(bytes) == sizeClass;
    }

    /**
     * Whether a used block lies in a sparse page of its size class. Lets an owner that cannot implement {@link BlockOwner} defragment its
     * own blocks.
     */
    public static boolean isInSparsePage(long block) {
        return !MixedPageHeap.contains(block)
                && isSparse(RawMemory.getInt((block & -PagePool.PAGE_BYTES) + LIST_OFFSET));
    }

    /**
     * Moves a few blocks out of sparse pages if there are many. Every used block must belong to the owner. False if
     * there was nothing to do. From this call on, the defragmentation of a shared heap uses the owner too.
     */
    public boolean defragment(BlockOwner blockOwner) {
        if (tenant != null) {
            tenant.blockOwner = blockOwner;
        }
        if (evacuatingPage == 0) {
            beginEvacuation();
        }
        if (evacuatingPage == 0) {
            return !sharesHeap && heap != null && heap.defragment();
        }
        int blockBytes = SizeClasses.bytesOf(RawMemory.getInt(evacuatingPage));
        int limit = Math.max(1, Math.min(SLICE_BLOCKS_MAX, SLICE_BYTES_MAX / blockBytes));
        for (int i = 0; i < limit && evacuatingPage != 0; i++) {
            if (evacuationOffset == RawMemory.getInt(evacuatingPage + NEVER_USED_OFFSET)) {
                throw new IllegalStateException("a page has used blocks without an owner");
            }
            long block = evacuatingPage + evacuationOffset;
            evacuationOffset += blockBytes;
            // Moving the last used block frees the page, which resets evacuatingPage and ends the loop.
            blockOwner.move(block);
        }
        return true;
    }

    /** Moves all blocks to a separate slab, where they are freed later; this slab is empty then. */
    public SlabAllocator detachAll() {
        SlabAllocator taken = sharesHeap ? new SlabAllocator(Objects.requireNonNull(heap)) : new SlabAllocator(pool);
        if (tenant != null) {
            // Snapshots read the detached blocks, and the owner does not find them.
            tenant.blockOwner = null;
        }
        moveBlocksTo(taken);
        return taken;
    }

    /** Undoes {@link #detachAll}. All blocks that were allocated since then are freed. */
    public void reattach(SlabAllocator detached) {
        var _ = freePages(Integer.MAX_VALUE);
        detached.moveBlocksTo(this);
    }

    private void moveBlocksTo(SlabAllocator empty) {
        empty.heap = heap;
        empty.tenant = tenant;
        empty.listHeads = listHeads;
        empty.pageCountByClass = pageCountByClass;
        empty.sparsePageCountByClass = sparsePageCountByClass;
        empty.pageCount = pageCount;
        empty.evacuatingPage = evacuatingPage;
        empty.evacuationOffset = evacuationOffset;
        heap = sharesHeap ? heap : null;
        tenant = null;
        listHeads = NO_LISTS;
        pageCountByClass = NO_PAGES;
        sparsePageCountByClass = NO_PAGES;
        pageCount = 0;
        evacuatingPage = 0;
    }

    /** Frees the blocks of at most this many pages, and returns how much of the limit it used; 0 if the slab is empty. */
    public int freePages(int limit) {
        int freed = 0;
        for (int list = 0; list < listHeads.length; list++) {
            while (listHeads[list] != 0 && freed < limit) {
                long page = listHeads[list];
                unlink(page);
                dropPage(page, RawMemory.getInt(page));
                freed++;
            }
        }
        if (heap != null && tenant != null) {
            while (tenant.bytes() > 0 && freed < limit) {
                heap.sweepPage(tenant);
                freed += Math.min(PAGES_PER_SWEEP, limit - freed);
            }
            if (tenant.bytes() == 0) {
                heap.removeTenant(tenant);
                tenant = null;
            }
        }
        return freed;
    }

    /** A block that would be alone in a page of its class leaves the rest of a mixed page to other blocks. */
    private boolean belongsInMixedPages(int sizeClass) {
        return SizeClasses.blocksOf(sizeClass) == 1
                ? SizeClasses.pagesOf(sizeClass) == 1
                : isSmallerThan(sizeClass, OWN_PAGES_MIN);
    }

    /** Whether the pages of a size class and its blocks in mixed pages add up to less than this many pages. */
    private boolean isSmallerThan(int sizeClass, int pages) {
        long mixedBlocks = tenant == null ? 0 : tenant.blockCount(sizeClass);
        return mixedBlocks < (long) (pages - pageCountByClass[sizeClass]) * SizeClasses.blocksOf(sizeClass);
    }

    private long allocateMixed(int bytes, int sizeClass) {
        if (heap == null) {
            heap = new MixedPageHeap(pool);
        }
        if (tenant == null) {
            tenant = heap.addTenant();
        }
        return heap.allocate(tenant, bytes, sizeClass);
    }

    private void beginEvacuation() {
        for (int sizeClass = 0; sizeClass < SizeClasses.COUNT && pageCount > 0; sizeClass++) {
            int sparse = sparsePageCountByClass[sizeClass];
            long first = listHeads[(sparse > 0 ? SPARSE : OPEN) + sizeClass];
            boolean hasManySparse = sparse > 1 && sparse * SPARSE_ONE_IN >= pageCountByClass[sizeClass];
            // A class that has shrunk gives up its partly used pages; their blocks move to mixed pages.
            if (hasManySparse || (first != 0 && isSmallerThan(sizeClass, OWN_PAGES_MIN / 2))) {
                evacuatingPage = sampleEmptiestPage(first);
                evacuationOffset = SizeClasses.HEADER_BYTES;
                moveToList(evacuatingPage, EVACUATING + sizeClass);
                return;
            }
        }
    }

    private static long sampleEmptiestPage(long first) {
        long emptiest = first;
        long page = first;
        for (int i = 0; i < SPARSE_COMPARED_MAX && page != 0; i++) {
            if (RawMemory.getInt(page + USED_COUNT_OFFSET) < RawMemory.getInt(emptiest + USED_COUNT_OFFSET)) {
                emptiest = page;
            }
            page = RawMemory.getLong(page + NEXT_OFFSET);
        }
        return emptiest;
    }

    /** Returns a sparse page, or else a new one. */
    private long reuseOrAddPage(int sizeClass) {
        long page = listHeads[SPARSE + sizeClass];
        if (page == 0) {
            return addPage(sizeClass);
        }
        moveToList(page, OPEN + sizeClass);
        return page;
    }

    @SuppressWarnings("ReferenceEquality") // Identity tells the shared read-only array from a slab's own copy.
    private long addPage(int sizeClass) {
        if (listHeads == NO_LISTS) {
            listHeads = NO_LISTS.clone();
            pageCountByClass = NO_PAGES.clone();
            sparsePageCountByClass = NO_PAGES.clone();
        }
        int count = SizeClasses.pagesOf(sizeClass);
        long page = pool.allocate(count);
        pageCount += count;
        pageCountByClass[sizeClass]++;
        RawMemory.putInt(page, sizeClass);
        RawMemory.putInt(page + USED_COUNT_OFFSET, 0);
        RawMemory.putLong(page + FREE_LIST_OFFSET, 0);
        RawMemory.putInt(page + NEVER_USED_OFFSET, SizeClasses.HEADER_BYTES);
        link(page, OPEN + sizeClass);
        return page;
    }

    private void dropPage(long page, int sizeClass) {
        if (page == evacuatingPage) {
            evacuatingPage = 0;
        }
        int count = SizeClasses.pagesOf(sizeClass);
        pageCount -= count;
        pageCountByClass[sizeClass]--;
        pool.free(page, count);
    }

    private void moveToList(long page, int list) {
        unlink(page);
        link(page, list);
    }

    private void link(long page, int list) {
        if (isSparse(list)) {
            sparsePageCountByClass[list - SPARSE]++;
        }
        long next = listHeads[list];
        RawMemory.putInt(page + LIST_OFFSET, list);
        RawMemory.putLong(page + NEXT_OFFSET, next);
        RawMemory.putLong(page + PREVIOUS_OFFSET, 0);
        if (next != 0) {
            RawMemory.putLong(next + PREVIOUS_OFFSET, page);
        }
        listHeads[list] = page;
    }

    private void unlink(long page) {
        int list = RawMemory.getInt(page + LIST_OFFSET);
        if (isSparse(list)) {
            sparsePageCountByClass[list - SPARSE]--;
        }
        long next = RawMemory.getLong(page + NEXT_OFFSET);
        long previous = RawMemory.getLong(page + PREVIOUS_OFFSET);
        if (next != 0) {
            RawMemory.putLong(next + PREVIOUS_OFFSET, previous);
        }
        if (previous == 0) {
            listHeads[list] = next;
        } else {
            RawMemory.putLong(previous + NEXT_OFFSET, next);
        }
    }

    private static boolean isSparse(int list) {
        return list >= SPARSE && list < EVACUATING;
    }
}
