package io.synap.engine.memory;

import io.synap.protocol.memory.MemoryAdvice;

/** 64 consecutive mapped pages, with one bit for each. Confined to the {@link PagePool}'s monitor. */
final class PagePoolChunk {
    static final int PAGES = 64;
    static final long BYTES = (long) PAGES * PagePool.PAGE_BYTES;

    final long base;
    private long free = -1;
    /** The free pages whose memory was returned to the operating system. */
    private long discarded;

    PagePoolChunk(long base) {
        this.base = base;
    }

    static long baseOf(long address) {
        return address & -BYTES;
    }

    boolean isFull() {
        return free == 0;
    }

    boolean isFree() {
        return free == -1;
    }

    /** Allocates one page or two adjacent ones; returns the address, or 0 if there are none. */
    long take(int pages) {
        long candidates = pages == 1 ? free : free & free >>> 1;
        if (candidates == 0) {
            return 0;
        }
        int first = Long.numberOfTrailingZeros(candidates);
        long bits = bits(first, pages);
        free &= ~bits;
        discarded &= ~bits;
        return base + (long) first * PagePool.PAGE_BYTES;
    }

    void give(long page, int pages) {
        free |= bits(indexOf(page), pages);
    }

    /** Returns the memory of at most this many free pages to the operating system; returns how many. */
    int discardFree(int most) {
        int given = 0;
        for (long pages = free & ~discarded; pages != 0 && given < most; pages = free & ~discarded) {
            int first = Long.numberOfTrailingZeros(pages);
            int adjacent = Math.min(Long.numberOfTrailingZeros(~(pages >>> first)), most - given);
            MemoryAdvice.discard(base + (long) first * PagePool.PAGE_BYTES, (long) adjacent * PagePool.PAGE_BYTES);
            discarded |= (-1L >>> (PAGES - adjacent)) << first;
            given += adjacent;
        }
        return given;
    }

    int discardedPages() {
        return Long.bitCount(discarded);
    }

    private int indexOf(long page) {
        return (int) ((page - base) / PagePool.PAGE_BYTES);
    }

    private static long bits(int first, int pages) {
        return (pages == 1 ? 1L : 3L) << first;
    }
}
