package io.synap.engine.memory;

import io.synap.protocol.memory.MemoryAdvice;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The node's memory, in pages of 64 KiB that all shards share. Thread-safe.
 *
 * <p>Pages are parts of chunks of 4 MiB. Freed pages are reused first. If more than a sixteenth of the memory is free,
 * a chunk without used pages is returned to the operating system at once, and {@link #trim} returns free pages of other
 * chunks.
 */
public final class PagePool implements AutoCloseable {
    public static final int PAGE_BYTES = 1 << 16;

    /** The number of free pages that are always kept: 8 MiB. */
    private static final int FREE_PAGES_KEPT = 128;

    private static final int PAGES_PER_TRIM = 16;

    /**
     * The first chunks use normal pages, so that a small data set uses little memory; later ones use huge pages, where
     * a lookup takes a quarter less time.
     */
    private static final int CHUNKS_WITH_ORDINARY_PAGES = 8;

    private final PagePoolChunkIndex chunks = new PagePoolChunkIndex();
    /** The chunks with a free page; the last one is used next. */
    private final List<PagePoolChunk> open = new ArrayList<>();

    /** See {@link LargeValueAllocator#leftBytes}. */
    final AtomicLong leftBytes = new AtomicLong();

    private long freePages;
    private long discardedPages;
    private volatile long reservedBytes;

    /** The physical bytes reserved from the operating system. */
    public long reservedBytes() {
        return reservedBytes;
    }

    public MappedChunkSet mapped() {
        return chunks.mapped;
    }

    public long retainedBytes() {
        return leftBytes.get();
    }

    /** Allocates one page, or two adjacent ones. The content is undefined. */
    public synchronized long allocate(int pages) {
        for (int i = open.size() - 1; i >= 0; i--) {
            PagePoolChunk chunk = open.get(i);
            int discardedBefore = chunk.discardedPages();
            long page = chunk.take(pages);
            if (page != 0) {
                freePages -= pages;
                discardedPages -= discardedBefore - chunk.discardedPages();
                if (chunk.isFull()) {
                    open.remove(i);
                }
                publish();
                return page;
            }
        }
        map();
        return allocate(pages);
    }

    /** Frees pages from {@link #allocate}. */
    public synchronized void free(long page, int pages) {
        PagePoolChunk chunk = chunks.of(page);
        if (chunk.isFull()) {
            open.add(chunk);
        }
        chunk.give(page, pages);
        freePages += pages;
        if (chunk.isFree() && surplus() > 0) {
            unmap(chunk);
        }
        publish();
    }

    /**
     * Returns surplus free pages to the operating system. It handles only a few pages of one chunk per call, because
     * other threads wait for the pool meanwhile. Returns true if there may be more. This is not done when a page is
     * freed, because usually the rest of its chunk is freed soon after; returning a whole chunk takes one system call
     * instead of 64 and splits no huge page.
     */
    public synchronized boolean trim() {
        if (surplus() <= PagePoolChunk.PAGES) {
            return false;
        }
        for (PagePoolChunk chunk : open) {
            int discarded = chunk.discardFree(PAGES_PER_TRIM);
            if (discarded > 0) {
                discardedPages += discarded;
                publish();
                return surplus() > PagePoolChunk.PAGES;
            }
        }
        return false;
    }

    /** Unmaps all memory; no address may be used afterwards. */
    @Override
    public synchronized void close() {
        chunks.unmapAll();
        open.clear();
        freePages = 0;
        discardedPages = 0;
        publish();
    }

    private void map() {
        long base = MmapSyscalls.map(PagePoolChunk.BYTES, PagePoolChunk.BYTES);
        if (chunks.size() >= CHUNKS_WITH_ORDINARY_PAGES) {
            MemoryAdvice.preferHugePages(base, PagePoolChunk.BYTES);
        }
        PagePoolChunk chunk = new PagePoolChunk(base);
        chunks.add(chunk);
        open.add(chunk);
        freePages += PagePoolChunk.PAGES;
    }

    private void unmap(PagePoolChunk chunk) {
        chunks.remove(chunk);
        open.remove(chunk);
        freePages -= PagePoolChunk.PAGES;
        discardedPages -= chunk.discardedPages();
        MmapSyscalls.unmap(chunk.base, PagePoolChunk.BYTES);
    }

    /** The number of free pages in memory above the reserve. */
    private long surplus() {
        long used = (long) chunks.size() * PagePoolChunk.PAGES - freePages;
        return freePages - discardedPages - FREE_PAGES_KEPT - used / 16;
    }

    private void publish() {
        reservedBytes = ((long) chunks.size() * PagePoolChunk.PAGES - discardedPages) * PAGE_BYTES;
    }
}
