package io.synap.engine.index;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.SizeClasses;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Maps increasing, non-negative numbers, such as message ids, to the addresses of off-heap blocks. It works like a page
 * table: a number's high bits select a page, and its low bits an 8-byte slot in that page. An empty page is freed, so
 * old numbers use no memory. Confined to its shard's lock.
 *
 * <p>A page allocates only a window of its slots, which grows on demand, so an index with few blocks is small. The
 * owner may also {@link #reserve} a number whose content it stores elsewhere. That takes one bit instead of a slot.
 *
 * <p>Each page is a copy-on-write unit: before it changes, its blocks are copied to the open shard snapshots (images)
 * that still need them.
 */
public final class PagedIndex {
    /** The owner, which knows the content of the blocks. */
    public interface BlockOwner {
        /** The maximum number of bytes that {@link #write} adds for a block. */
        long imageBytes(long block);

        /** The maximum number of bytes that a page adds in addition to its blocks. */
        long pageBytes();

        /** Writes all blocks of a page to an image. */
        void write(Page page, ShardImageBuffer target);
    }

    /** The default number of slots per page. */
    public static final int PAGE_SLOTS = 256;

    /** Stands for the block of a number that was passed to {@link #reserve}. */
    public static final long RESERVED = -1;

    /** The size of a page object on the heap. */
    private static final int PAGE_OBJECT_BYTES = 64;

    /** A window has this many times the slots that its blocks span when it is allocated. */
    private static final int WINDOW_GROWTH_FACTOR = 8;

    /** The array of pages shrinks while it is longer than this, and mostly unused. */
    private static final int PAGES_KEPT = 16;

    private final int pageShift;
    private final int slotMask;
    private final SlabAllocator slab;
    private final CopyOnWriteUnitRegistry units;
    private final BlockOwner blockOwner;
    /**
     * The mark (serial number) of the last image that contains this index's pages; Long.MAX_VALUE until
     * {@link #retire}.
     */
    private long lastImageMark = Long.MAX_VALUE;
    /** The pages, sorted by number, from {@code startIndex} (inclusive) to {@code endIndex} (exclusive). */
    private Page[] pages = new Page[1];

    private int startIndex;
    private int endIndex;
    private long size;

    /** The page of the last lookup, which is usually that of the next one too; null after a page has left. */
    private @Nullable Page recentPage;

    public PagedIndex(SlabAllocator slab, CopyOnWriteUnitRegistry units, BlockOwner blockOwner) {
        this(slab, units, blockOwner, PAGE_SLOTS);
    }

    /**
     * Creates an index with a custom page size.
     *
     * @param pageSlots the number of slots per page, a power of two up to 16,384; choose a small number if only a few blocks of a
     *     page are long-lived
     */
    public PagedIndex(SlabAllocator slab, CopyOnWriteUnitRegistry units, BlockOwner blockOwner, int pageSlots) {
        this.slotMask = pageSlots - 1;
        this.pageShift = Integer.bitCount(slotMask);
        this.slab = slab;
        this.units = units;
        this.blockOwner = blockOwner;
    }

    /** The number of blocks. */
    public long size() {
        return size;
    }

    /** The number of pages. */
    public int pageCount() {
        return endIndex - startIndex;
    }

    /** The logical size of a page: all of its slots, and its object on the heap. */
    public static int pageBytes(int pageSlots) {
        return SizeClasses.blockBytes(8 * pageSlots) + PAGE_OBJECT_BYTES;
    }

    /**
     * Detaches the index: open images still contain it, but later images do not. It may be emptied once
     * {@link CopyOnWriteUnitRegistry#hasOpenImage} returns false.
     *
     * @return the mark of the last image that contains it
     */
    public long retire() {
        lastImageMark = units.lastImage();
        return lastImageMark;
    }

    /** The block with this number; 0 if there is none. */
    public long get(long number) {
        Page page = findPage(number);
        return page == null ? 0 : page.block(slotOf(number));
    }

    /** Must be called before each change of the block with this number, which must exist. */
    public void beforeChange(long number) {
        units.beforeChange(pageOf(number));
    }

    /** Adds a block; the number must not be used yet. */
    public void put(long number, long block) {
        Page page = getOrCreatePage(number);
        units.beforeChange(page);
        setBlock(page, slotOf(number), block);
        page.count++;
        size++;
    }

    /** Like {@link #put}, but the block is {@link #RESERVED} until {@link #updateAddress} sets it. */
    public void reserve(long number) {
        Page page = getOrCreatePage(number);
        units.beforeChange(page);
        if (page.reservedBits == null) {
            page.reservedBits = new long[Math.ceilDiv(slotMask + 1, Long.SIZE)];
        }
        page.reservedBits[slotOf(number) / Long.SIZE] |= 1L << slotOf(number);
        page.count++;
        size++;
    }

    /** Updates the address of a block that was relocated without changing its content. */
    public void updateAddress(long number, long block) {
        setBlock(pageOf(number), slotOf(number), block);
    }

    /** Removes the block with this number, which must exist. */
    public void remove(long number) {
        Page page = pageOf(number);
        units.beforeChange(page);
        page.clear(slotOf(number));
        size--;
        if (--page.count == 0) {
            freeWindow(page);
            units.remove(page);
            removePage(findPageIndex(page.number));
        }
    }

    /**
     * Moves the page of an existing block to an index of the same kind, if all of its blocks match the predicate and
     * the target has no page for these numbers. Open images keep the page. Returns whether it was moved.
     */
    public boolean movePageIfAll(long number, LongPredicate predicate, PagedIndex target) {
        int insertIndex = target.findPageIndex(number >>> pageShift);
        if (insertIndex >= 0) {
            return false;
        }
        int pageIndex = findPageIndex(number >>> pageShift);
        Page page = pages[pageIndex];
        for (int slot = 0; slot <= slotMask; slot++) {
            long block = page.block(slot);
            if (block == RESERVED || (block != 0 && !predicate.test(block))) {
                return false;
            }
        }
        removePage(pageIndex);
        size -= page.count;
        page.owner = target;
        target.insertPage(~insertIndex, page);
        target.size += page.count;
        return true;
    }

    /** Visits the blocks in the order of their numbers, without the reserved ones. The visitor must not change the index. */
    public void forEachBlock(LongConsumer visitor) {
        for (int pageIndex = startIndex; pageIndex < endIndex; pageIndex++) {
            Page page = pages[pageIndex];
            for (int slot = page.firstSlot; page.isInWindow(slot); slot++) {
                long block = RawMemory.getLong(page.slotAddress(slot));
                if (block != 0) {
                    visitor.accept(block);
                }
            }
        }
    }

    /** The lowest used number that is not below this one; -1 if there is none. */
    public long ceiling(long number) {
        long from = Math.max(0, number);
        int pageIndex = findPageIndex(from >>> pageShift);
        int slot = (int) from & slotMask;
        if (pageIndex < 0) {
            pageIndex = ~pageIndex;
            slot = 0;
        }
        while (pageIndex < endIndex) {
            Page page = pages[pageIndex];
            for (; slot <= slotMask; slot++) {
                if (page.block(slot) != 0) {
                    return (page.number << pageShift) + slot;
                }
            }
            slot = 0;
            pageIndex++;
        }
        return -1;
    }

    /** The highest used number that is not above this one; -1 if there is none. */
    public long floor(long number) {
        int pageIndex = findPageIndex(number >>> pageShift);
        int slot = (int) number & slotMask;
        if (pageIndex < 0) {
            pageIndex = ~pageIndex - 1;
            slot = slotMask;
        }
        while (pageIndex >= startIndex) {
            Page page = pages[pageIndex];
            for (; slot >= 0; slot--) {
                if (page.block(slot) != 0) {
                    return (page.number << pageShift) + slot;
                }
            }
            slot = slotMask;
            pageIndex--;
        }
        return -1;
    }

    private int slotOf(long number) {
        return (int) number & slotMask;
    }

    private void setBlock(Page page, int slot, long block) {
        if (!page.isInWindow(slot)) {
            moveWindow(page, slot);
        }
        page.clearReserved(slot);
        RawMemory.putLong(page.slotAddress(slot), block);
    }

    /** Replaces the window of a page by one that covers its blocks and this slot. */
    private void moveWindow(Page page, int slot) {
        int first = page.firstSlot;
        int end = first + page.windowSlots;
        while (first < end && RawMemory.getLong(page.slotAddress(first)) == 0) {
            first++;
        }
        while (first < end && RawMemory.getLong(page.slotAddress(end - 1)) == 0) {
            end--;
        }
        int low = first == end ? slot : Math.min(slot, first);
        int span = first == end ? 1 : Math.max(slot + 1, end) - low;
        // An index that has several pages is likely to fill this one too, unless its numbers are reserved.
        int wanted = pageCount() > 1 && page.reservedBits == null ? slotMask + 1 : WINDOW_GROWTH_FACTOR * span;
        int slots = Math.min(slotMask + 1, Math.max(wanted, page.windowSlots));
        int firstSlot = Math.min(low, slotMask + 1 - slots);
        long window = slab.allocate(Long.BYTES * slots);
        RawMemory.fill(window, 8L * slots, (byte) 0);
        if (first < end) {
            RawMemory.copy(page.slotAddress(first), window + 8L * (first - firstSlot), 8L * (end - first));
        }
        freeWindow(page);
        page.windowAddress = window;
        page.firstSlot = (short) firstSlot;
        page.windowSlots = (short) slots;
    }

    private void freeWindow(Page page) {
        if (page.windowAddress != 0) {
            slab.free(page.windowAddress);
        }
    }

    /** The page of a number that is used. */
    private Page pageOf(long number) {
        return Objects.requireNonNull(findPage(number));
    }

    private @Nullable Page findPage(long number) {
        Page page = recentPage;
        if (page != null && page.number == number >>> pageShift) {
            return page;
        }
        int pageIndex = findPageIndex(number >>> pageShift);
        recentPage = pageIndex < 0 ? null : pages[pageIndex];
        return recentPage;
    }

    /** The position of a page, or the complement of where it would be inserted. */
    private int findPageIndex(long pageNumber) {
        if (startIndex == endIndex) {
            return ~startIndex;
        }
        if (pages[endIndex - 1].number == pageNumber) {
            return endIndex - 1;
        }
        int low = startIndex;
        int high = endIndex - 1;
        // Page numbers are usually consecutive, so try the computed position before the binary search.
        long guess = startIndex + (pageNumber - pages[startIndex].number);
        if (guess >= low && guess <= high && pages[(int) guess].number == pageNumber) {
            return (int) guess;
        }
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long middleNumber = pages[middle].number;
            if (middleNumber == pageNumber) {
                return middle;
            }
            if (middleNumber < pageNumber) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return ~low;
    }

    private Page getOrCreatePage(long number) {
        Page existing = findPage(number);
        if (existing != null) {
            return existing;
        }
        Page page = new Page(this, number >>> pageShift);
        insertPage(~findPageIndex(page.number), page);
        units.add(page);
        return page;
    }

    private void insertPage(int pageIndex, Page page) {
        int insertIndex = pageIndex;
        if (endIndex == pages.length) {
            if (startIndex > pages.length / 2) {
                System.arraycopy(pages, startIndex, pages, 0, endIndex - startIndex);
                Arrays.fill(pages, endIndex - startIndex, endIndex, null);
                insertIndex -= startIndex;
                endIndex -= startIndex;
                startIndex = 0;
            } else {
                pages = Arrays.copyOf(pages, 2 * pages.length);
            }
        }
        System.arraycopy(pages, insertIndex, pages, insertIndex + 1, endIndex - insertIndex);
        pages[insertIndex] = page;
        endIndex++;
    }

    @SuppressWarnings("NullAway") // Elements outside the range from startIndex to endIndex are never read.
    private void removePage(int pageIndex) {
        recentPage = null;
        // Closes the gap by shifting the shorter side.
        if (pageIndex - startIndex < endIndex - pageIndex) {
            System.arraycopy(pages, startIndex, pages, startIndex + 1, pageIndex - startIndex);
            pages[startIndex++] = null;
        } else {
            System.arraycopy(pages, pageIndex + 1, pages, pageIndex, endIndex - pageIndex - 1);
            pages[--endIndex] = null;
        }
        if (startIndex == endIndex) {
            startIndex = 0;
            endIndex = 0;
        }
        if (pages.length > PAGES_KEPT && pageCount() < pages.length / 4) {
            pages = Arrays.copyOfRange(pages, startIndex, startIndex + pages.length / 2);
            endIndex -= startIndex;
            startIndex = 0;
        }
    }

    /** A range of consecutive numbers with their blocks. */
    public static final class Page extends CopyOnWriteUnit {
        private PagedIndex owner;
        private final long number;
        private int count;

        /** The allocated slots, from {@link #firstSlot} on; 0 if there are none. All other slots have no block. */
        private long windowAddress;

        private short firstSlot;
        private short windowSlots;

        /** One bit for each slot; null if none was ever reserved. */
        private long @Nullable [] reservedBits;

        Page(PagedIndex owner, long number) {
            this.owner = owner;
            this.number = number;
        }

        /** The number of blocks in the page. */
        public int count() {
            return count;
        }

        /** The number of slots in the page. */
        public int slotCount() {
            return owner.slotMask + 1;
        }

        /** The number that belongs to a slot, counted from 0. */
        public long number(int slot) {
            return (number << owner.pageShift) + slot;
        }

        /** The block in a slot, counted from 0; 0 if there is none. */
        public long block(int slot) {
            if (reservedBits != null && (reservedBits[slot / Long.SIZE] & 1L << slot) != 0) {
                return RESERVED;
            }
            return isInWindow(slot) ? RawMemory.getLong(slotAddress(slot)) : 0;
        }

        private void clear(int slot) {
            clearReserved(slot);
            if (isInWindow(slot)) {
                RawMemory.putLong(slotAddress(slot), 0);
            }
        }

        private void clearReserved(int slot) {
            if (reservedBits != null) {
                reservedBits[slot / Long.SIZE] &= ~(1L << slot);
            }
        }

        private boolean isInWindow(int slot) {
            return slot >= firstSlot && slot < firstSlot + windowSlots;
        }

        private long slotAddress(int slot) {
            return windowAddress + 8L * (slot - firstSlot);
        }

        @Override
        protected long imageBytes() {
            long bytes = owner.blockOwner.pageBytes();
            for (int slot = 0; slot < slotCount(); slot++) {
                long block = block(slot);
                bytes += block == 0 ? 0 : owner.blockOwner.imageBytes(block);
            }
            return bytes;
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            owner.blockOwner.write(this, target);
        }

        @Override
        protected long lastImage() {
            return owner.lastImageMark;
        }
    }
}
