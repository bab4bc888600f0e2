package io.synap.engine.memory;

import io.synap.protocol.memory.MemoryAdvice;

/** 64 consecutive mapped pages, with one bit for each. Confined to the {@link PagePool}'s monitor. */
final class PagePoolChunk {
    static final int PAGES = 64;
    static final long BYTES = (long) PAGES * PagePool.PAGE_BYTES;

    final long base;
    private final boolean prefersHugePages;
    private long freeMask = -1;
    /** The free pages whose memory was returned to the operating system. */
    private long discardedMask;

    PagePoolChunk(long base, boolean prefersHugePages) {
        this.base = base;
        this.prefersHugePages = prefersHugePages;
        if (prefersHugePages) {
            MemoryAdvice.preferHugePages(base, BYTES);
        }
    }

    static long baseOf(long address) {
        return address & -BYTES;
    }

    boolean isFull() {
        return freeMask == 0;
    }

    boolean isFree() {
        return freeMask == -1;
    }

    /** Allocates one page or two adjacent ones; returns the address, or 0 if there are none. */
    long allocate(int pages) {
        // For two pages, keep only the bits of free pages whose next page is free too.
        long candidates = pages == 1 ? freeMask : freeMask & freeMask >>> 1;
        if (candidates == 0) {
            return 0;
        }
        int first = Long.numberOfTrailingZeros(candidates);
        long bits = bits(first, pages);
        freeMask &= ~bits;
        if (prefersHugePages && discardedMask != 0 && (discardedMask & ~bits) == 0) {
            MemoryAdvice.preferHugePages(base, BYTES);
        }
        discardedMask &= ~bits;
        return base + (long) first * PagePool.PAGE_BYTES;
    }

    void release(long page, int pages) {
        freeMask |= bits(indexOf(page), pages);
    }

    /** Returns the memory of at most this many free pages to the operating system; returns how many. */
    int discardFree(int pagesMax) {
        if (discardedMask == 0 && freeMask != 0) {
            MemoryAdvice.avoidHugePages(base, BYTES);
        }
        int discardedCount = 0;
        for (long pages = freeMask & ~discardedMask;
                pages != 0 && discardedCount < pagesMax;
                pages = freeMask & ~discardedMask) {
            int first = Long.numberOfTrailingZeros(pages);
            int adjacent = Math.min(Long.numberOfTrailingZeros(~(pages >>> first)), pagesMax - discardedCount);
            MemoryAdvice.discard(base + (long) first * PagePool.PAGE_BYTES, (long) adjacent * PagePool.PAGE_BYTES);
            discardedMask |= (-1L >>> (PAGES - adjacent)) << first;
            discardedCount += adjacent;
        }
        return discardedCount;
    }

    int discardedPages() {
        return Long.bitCount(discardedMask);
    }

    private int indexOf(long page) {
        return (int) ((page - base) / PagePool.PAGE_BYTES);
    }

    private static long bits(int first, int pages) {
        return (pages == 1 ? 1L : 3L) << first;
    }
}
