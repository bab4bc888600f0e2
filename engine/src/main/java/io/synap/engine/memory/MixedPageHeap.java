package io.synap.engine.memory;

import io.synap.engine.memory.SlabAllocator.BlockOwner;
import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Allocates blocks of any size in <em>mixed pages</em>, which several {@link SlabAllocator}s of a shard can share.
 * Confined to the shard's lock.
 *
 * <p>A page is a sequence of extents, each a header and a block. A free extent is merged with its free neighbours, and
 * is linked into a bin by its size, so allocating and freeing take constant time. A page without used blocks is
 * returned to the pool at once. Source: Masmano et al., "TLSF: a new dynamic memory allocator for real-time systems",
 * 2004.
 *
 * <pre>
 * page:    0  i32  {@link #MIXED}, where the page of a slab has its size class
 *          4  i32  bytes of the used extents
 *          8  i32  page number
 *         24  the extents, and after them a header of size 0
 * extent:  0  u16  size
 *          2  u16  size of the previous extent if that is free, otherwise 0
 *          4  i32  tenant number &lt;&lt; 8 | size class; 0 if the extent is free
 *          8  the block; if it is free, the next and the previous extent of its bin (2 × i64)
 * </pre>
 */
public final class MixedPageHeap {
    /** The blocks that one slab has in the heap. */
    static final class Tenant {
        /** Null while the blocks must not move. */
        @Nullable
        BlockOwner blockOwner;

        private final int number;
        private final int[] blockCountByClass = new int[SizeClasses.COUNT];
        /** The numbers of all pages that contain its blocks, and of some that did. */
        private final BitSet pageNumbers = new BitSet();

        private long bytes;

        private Tenant(int number) {
            this.number = number;
        }

        int blockCount(int sizeClass) {
            return blockCountByClass[sizeClass];
        }

        /** The size of its extents. */
        long bytes() {
            return bytes;
        }
    }

    private static final int MIXED = -1;
    private static final int USED_BYTES_OFFSET = 4;
    private static final int NUMBER_OFFSET = 8;
    private static final int FIRST_EXTENT_OFFSET = 24;

    private static final int PREVIOUS_FREE_BYTES_OFFSET = 2;
    private static final int TAG_OFFSET = 4;
    private static final int HEADER_BYTES = 8;
    private static final int NEXT_OFFSET = 8;
    private static final int PREVIOUS_OFFSET = 16;

    private static final int CAPACITY_BYTES = PagePool.PAGE_BYTES - FIRST_EXTENT_OFFSET - HEADER_BYTES;
    private static final int CLASS_BITS = 8;
    private static final int END_TAG = -1;

    /** A smaller free extent has no space for the links of a bin. It is used again after a neighbour is freed. */
    private static final int BINNED_BYTES_MIN = 32;

    /** Each power of two is divided into 16 bins. */
    private static final int BIN_BITS = 4;

    private static final int BINS = binOf(CAPACITY_BYTES) + 1;

    /** Defragmentation starts when more than one byte in this many is free, beyond one page. */
    private static final int FREE_ONE_IN = 8;

    private static final int SPARSE_BELOW_BYTES = CAPACITY_BYTES / 4 * 3;
    private static final int SPARSE_COMPARED_MAX = 8;

    final PagePool pool;

    /** The first free extent of each bin. */
    private final long[] bins = new long[BINS];

    private final BitSet filledBins = new BitSet(BINS);

    /** The tenants by number; the number 0 marks free extents. */
    private final List<@Nullable Tenant> tenants = new ArrayList<>();

    private final BitSet tenantNumbers = new BitSet();

    /** The pages by number; 0 for an unused number. */
    private long[] pages = new long[1];

    private final BitSet pageNumbers = new BitSet();

    /**
     * The pages that were sparse after a block was freed. An allocation adds none, so defragmentation ends even if
     * it cannot pack the blocks more densely.
     */
    private final BitSet sparsePageNumbers = new BitSet();

    private long pageCount;
    private long usedBytes;
    /** The page that is being evacuated. Its free extents are in no bin. */
    private long evacuatingPage;

    public MixedPageHeap(PagePool pool) {
        this.pool = pool;
        tenants.add(null);
        tenantNumbers.set(0);
    }

    /** The physical bytes of the pages that no block uses. */
    public long unusedBytes() {
        return pageCount * PagePool.PAGE_BYTES - usedBytes;
    }

    Tenant addTenant() {
        Tenant tenant = new Tenant(tenantNumbers.nextClearBit(0));
        tenantNumbers.set(tenant.number);
        if (tenant.number == tenants.size()) {
            tenants.add(tenant);
        } else {
            tenants.set(tenant.number, tenant);
        }
        return tenant;
    }

    /** Removes a tenant that has no blocks. */
    void removeTenant(Tenant tenant) {
        tenants.set(tenant.number, null);
        tenantNumbers.clear(tenant.number);
    }

    /** Whether a used block lies in a mixed page. */
    static boolean contains(long block) {
        return RawMemory.getInt(pageOf(block)) == MIXED;
    }

    static int sizeClassOf(long block) {
        return tag(block - HEADER_BYTES) & ((1 << CLASS_BITS) - 1);
    }

    static int capacityOf(long block) {
        return size(block - HEADER_BYTES) - HEADER_BYTES;
    }

    /** Allocates a block of a size class that fits into one page. */
    long allocate(Tenant tenant, int bytes, int sizeClass) {
        int size = (bytes + HEADER_BYTES + 15) & -16;
        long extent = takeFreeExtent(size);
        int remainder = size(extent) - size;
        if (remainder > 0) {
            markFree(extent + size, remainder);
            addToBin(extent + size);
        } else {
            RawMemory.putShort(extent + size + PREVIOUS_FREE_BYTES_OFFSET, (short) 0);
        }
        putHeader(extent, size, tenant.number << CLASS_BITS | sizeClass);
        long page = pageOf(extent);
        var _ = addUsedBytes(tenant, page, size);
        tenant.blockCountByClass[sizeClass]++;
        tenant.pageNumbers.set(numberOf(page));
        return extent + HEADER_BYTES;
    }

    void free(Tenant tenant, long block) {
        var _ = freeExtent(tenant, block - HEADER_BYTES);
    }

    /** Frees the tenant's blocks in one page. The tenant must have blocks. */
    void sweepPage(Tenant tenant) {
        int number = tenant.pageNumbers.length() - 1;
        while (pages[number] == 0) {
            tenant.pageNumbers.clear(number);
            number = tenant.pageNumbers.length() - 1;
        }
        tenant.pageNumbers.clear(number);
        for (long extent = pages[number] + FIRST_EXTENT_OFFSET; size(extent) != 0; extent += size(extent)) {
            if (tag(extent) >>> CLASS_BITS == tenant.number) {
                extent = freeExtent(tenant, extent);
                if (extent == 0) {
                    return;
                }
            }
        }
    }

    /** Moves a few blocks out of a sparse page if much of the heap is free. False if there was nothing to do. */
    public boolean defragment() {
        if (evacuatingPage == 0) {
            if (sparsePageNumbers.isEmpty() || (unusedBytes() - PagePool.PAGE_BYTES) * FREE_ONE_IN <= usedBytes) {
                return false;
            }
            beginEvacuation(takeSparsePage());
        }
        int movedBytes = 0;
        for (int i = 0;
                i < SlabAllocator.SLICE_BLOCKS_MAX && movedBytes < SlabAllocator.SLICE_BYTES_MAX && evacuatingPage != 0;
                i++) {
            movedBytes += moveFirstBlock();
        }
        return true;
    }

    /** Returns the emptiest of a few sparse pages. */
    private long takeSparsePage() {
        int number = sparsePageNumbers.length() - 1;
        long emptiest = pages[number];
        for (int i = 0; i < SPARSE_COMPARED_MAX && number >= 0; i++) {
            int used = usedBytesOf(pages[number]);
            emptiest = used < usedBytesOf(emptiest) ? pages[number] : emptiest;
            sparsePageNumbers.set(number, used < SPARSE_BELOW_BYTES);
            number = sparsePageNumbers.previousSetBit(number - 1);
        }
        sparsePageNumbers.clear(numberOf(emptiest));
        return emptiest;
    }

    /** Does nothing if the page has filled up again, or has a block that must not move. */
    private void beginEvacuation(long page) {
        if (usedBytesOf(page) >= SPARSE_BELOW_BYTES) {
            return;
        }
        for (long extent = page + FIRST_EXTENT_OFFSET; size(extent) != 0; extent += size(extent)) {
            if (tag(extent) != 0 && blockOwnerOf(extent) == null) {
                return;
            }
        }
        for (long extent = page + FIRST_EXTENT_OFFSET; size(extent) != 0; extent += size(extent)) {
            if (tag(extent) == 0) {
                removeFromBin(extent);
            }
        }
        evacuatingPage = page;
    }

    /** Returns the moved bytes. Moving the last block frees the page, which ends the evacuation. */
    private int moveFirstBlock() {
        long page = evacuatingPage;
        long extent = page + FIRST_EXTENT_OFFSET;
        extent += tag(extent) == 0 ? size(extent) : 0;
        int size = size(extent);
        int usedBefore = usedBytesOf(page);
        BlockOwner blockOwner = blockOwnerOf(extent);
        if (blockOwner != null) {
            blockOwner.move(extent + HEADER_BYTES);
        }
        if (evacuatingPage != 0 && usedBytesOf(page) == usedBefore) {
            // The block was detached after the evacuation began.
            cancelEvacuation();
        }
        return size;
    }

    private void cancelEvacuation() {
        long page = evacuatingPage;
        evacuatingPage = 0;
        sparsePageNumbers.clear(numberOf(page));
        for (long extent = page + FIRST_EXTENT_OFFSET; size(extent) != 0; extent += size(extent)) {
            if (tag(extent) == 0) {
                addToBin(extent);
            }
        }
    }

    private @Nullable BlockOwner blockOwnerOf(long extent) {
        return Objects.requireNonNull(tenants.get(tag(extent) >>> CLASS_BITS)).blockOwner;
    }

    /** Returns a free extent of at least this size, which is in no bin. */
    private long takeFreeExtent(int size) {
        int bin = binOf(size);
        long extent = bins[bin];
        // Only some extents of the size's own bin are large enough, but all of the later bins are.
        if (extent == 0 || size(extent) < size) {
            bin = filledBins.nextSetBit(bin + 1);
            if (bin < 0) {
                return addPage() + FIRST_EXTENT_OFFSET;
            }
            extent = bins[bin];
        }
        removeFromBin(extent);
        return extent;
    }

    /** Returns the free extent that it has become a part of, or 0 if the page was returned to the pool. */
    private long freeExtent(Tenant tenant, long extent) {
        long page = pageOf(extent);
        long end = extent + size(extent);
        long start = extent - RawMemory.getUnsignedShort(extent + PREVIOUS_FREE_BYTES_OFFSET);
        tenant.blockCountByClass[sizeClassOf(extent + HEADER_BYTES)]--;
        int used = addUsedBytes(tenant, page, -size(extent));
        if (tag(end) == 0) {
            removeFromBin(end);
            end += size(end);
        }
        if (start != extent) {
            removeFromBin(start);
        }
        if (used == 0) {
            dropPage(page);
            return 0;
        }
        markFree(start, (int) (end - start));
        addToBin(start);
        if (used < SPARSE_BELOW_BYTES) {
            sparsePageNumbers.set(numberOf(page));
        }
        return start;
    }

    /** Returns the used bytes of the page. */
    private int addUsedBytes(Tenant tenant, long page, int bytes) {
        tenant.bytes += bytes;
        usedBytes += bytes;
        int used = usedBytesOf(page) + bytes;
        RawMemory.putInt(page + USED_BYTES_OFFSET, used);
        return used;
    }

    private long addPage() {
        long page = pool.allocate(1);
        int number = pageNumbers.nextClearBit(0);
        if (number == pages.length) {
            pages = Arrays.copyOf(pages, 2 * number);
        }
        pages[number] = page;
        pageNumbers.set(number);
        pageCount++;
        RawMemory.putInt(page, MIXED);
        RawMemory.putInt(page + USED_BYTES_OFFSET, 0);
        RawMemory.putInt(page + NUMBER_OFFSET, number);
        putHeader(page + FIRST_EXTENT_OFFSET + CAPACITY_BYTES, 0, END_TAG);
        markFree(page + FIRST_EXTENT_OFFSET, CAPACITY_BYTES);
        return page;
    }

    private void dropPage(long page) {
        if (page == evacuatingPage) {
            evacuatingPage = 0;
        }
        int number = numberOf(page);
        pages[number] = 0;
        pageNumbers.clear(number);
        sparsePageNumbers.clear(number);
        pageCount--;
        pool.free(page, 1);
    }

    private boolean belongsInBin(long extent) {
        return size(extent) >= BINNED_BYTES_MIN && pageOf(extent) != evacuatingPage;
    }

    private void addToBin(long extent) {
        if (!belongsInBin(extent)) {
            return;
        }
        int bin = binOf(size(extent));
        long next = bins[bin];
        RawMemory.putLong(extent + NEXT_OFFSET, next);
        RawMemory.putLong(extent + PREVIOUS_OFFSET, 0);
        if (next == 0) {
            filledBins.set(bin);
        } else {
            RawMemory.putLong(next + PREVIOUS_OFFSET, extent);
        }
        bins[bin] = extent;
    }

    private void removeFromBin(long extent) {
        if (!belongsInBin(extent)) {
            return;
        }
        long next = RawMemory.getLong(extent + NEXT_OFFSET);
        long previous = RawMemory.getLong(extent + PREVIOUS_OFFSET);
        if (next != 0) {
            RawMemory.putLong(next + PREVIOUS_OFFSET, previous);
        }
        if (previous != 0) {
            RawMemory.putLong(previous + NEXT_OFFSET, next);
            return;
        }
        int bin = binOf(size(extent));
        bins[bin] = next;
        if (next == 0) {
            filledBins.clear(bin);
        }
    }

    /** Sizes below 512 bytes have a bin each. Larger ones are binned by their five highest bits. */
    private static int binOf(int size) {
        int units = size >>> 4;
        int shift = Math.max(0, Integer.SIZE - 1 - BIN_BITS - Integer.numberOfLeadingZeros(units));
        return (shift << BIN_BITS) + (units >>> shift);
    }

    private static void markFree(long extent, int size) {
        putHeader(extent, size, 0);
        RawMemory.putShort(extent + size + PREVIOUS_FREE_BYTES_OFFSET, (short) size);
    }

    /** The previous extent must not be free. */
    private static void putHeader(long extent, int size, int tag) {
        RawMemory.putShort(extent, (short) size);
        RawMemory.putShort(extent + PREVIOUS_FREE_BYTES_OFFSET, (short) 0);
        RawMemory.putInt(extent + TAG_OFFSET, tag);
    }

    private static int size(long extent) {
        return RawMemory.getUnsignedShort(extent);
    }

    private static int tag(long extent) {
        return RawMemory.getInt(extent + TAG_OFFSET);
    }

    private static long pageOf(long address) {
        return address & -PagePool.PAGE_BYTES;
    }

    private static int numberOf(long page) {
        return RawMemory.getInt(page + NUMBER_OFFSET);
    }

    private static int usedBytesOf(long page) {
        return RawMemory.getInt(page + USED_BYTES_OFFSET);
    }
}
