package io.synap.engine.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The node's memory, in pages of 64 KiB that all shards share. Thread-safe.
 *
 * <p>Pages are parts of chunks of 4 MiB. Freed pages are reused first. If more than a sixteenth of the memory is free,
 * a chunk without used pages is returned to the operating system at once, and {@link #trim} returns free pages of other
 * chunks.
 *
 * <p>The first access to a huge page can take milliseconds. The pool has no thread, so its owner may take those page
 * faults in the background: after {@link #onGrowth}, it calls {@link #addSpareChunk}.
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

    private static final int SPARE_CHUNKS_MAX = 2;

    private final PagePoolChunkIndex chunks = new PagePoolChunkIndex();
    /** The chunks with a free page; the last one is used next. */
    private final List<PagePoolChunk> openChunks = new ArrayList<>();

    /** The chunks that are prefaulted, and not yet part of {@link #chunks}. */
    private final List<PagePoolChunk> spareChunks = new ArrayList<>();

    /** See {@link LargeValueAllocator#retainedBytes}. */
    final AtomicLong retainedBytes = new AtomicLong();

    private Runnable growthListener = () -> {};
    private long freePages;
    private long discardedPages;
    private volatile long reservedBytes;
    private volatile long allocatedBytes;

    /** The physical bytes reserved from the operating system. */
    public long reservedBytes() {
        return reservedBytes;
    }

    /** The size of the pages that are in use, which is a part of {@link #reservedBytes}. */
    public long allocatedBytes() {
        return allocatedBytes;
    }

    public MappedChunkSet mapped() {
        return chunks.mapped;
    }

    public long retainedBytes() {
        return retainedBytes.get();
    }

    /** Allocates one page, or two adjacent ones. The content is undefined. */
    public synchronized long allocate(int pages) {
        for (int i = openChunks.size() - 1; i >= 0; i--) {
            PagePoolChunk chunk = openChunks.get(i);
            int discardedBefore = chunk.discardedPages();
            long page = chunk.allocate(pages);
            if (page != 0) {
                freePages -= pages;
                discardedPages -= discardedBefore - chunk.discardedPages();
                if (chunk.isFull()) {
                    openChunks.remove(i);
                }
                updateSizes();
                return page;
            }
        }
        grow();
        return allocate(pages);
    }

    /** Frees pages from {@link #allocate}. */
    public synchronized void free(long page, int pages) {
        PagePoolChunk chunk = chunks.chunkOf(page);
        if (chunk.isFull()) {
            openChunks.add(chunk);
        }
        chunk.release(page, pages);
        freePages += pages;
        if (chunk.isFree() && surplusPages() > 0) {
            unmap(chunk);
        }
        updateSizes();
    }

    /**
     * Returns surplus free pages to the operating system; the result is true if there may be more. One call handles
     * only a few pages of one chunk, because it holds the pool's lock.
     *
     * <p>{@link #free} does not do this, because the rest of the chunk is usually freed soon afterwards. Unmapping a
     * whole chunk takes one system call instead of 64, and splits no huge page.
     */
    public synchronized boolean trim() {
        if (surplusPages() <= PagePoolChunk.PAGES) {
            return false;
        }
        for (PagePoolChunk chunk : openChunks) {
            int discarded = chunk.discardFree(PAGES_PER_TRIM);
            if (discarded > 0) {
                discardedPages += discarded;
                updateSizes();
                return surplusPages() > PagePoolChunk.PAGES;
            }
        }
        return false;
    }

    /**
     * Sets a listener for each added chunk after which the next one would have huge pages. It runs under the pool's lock,
     * so it must only wake another thread.
     */
    public synchronized void onGrowth(Runnable listener) {
        growthListener = listener;
    }

    /**
     * Prefaults a chunk for later allocations, without holding the pool's lock. Returns false if the pool is small, has
     * enough spare chunks, or would exceed the limit.
     */
    public boolean addSpareChunk(long reservedBytesMax) {
        if (!needsSpareChunk(reservedBytesMax)) {
            return false;
        }
        PagePoolChunk chunk = mapChunk(/* hugePages= */ true);
        MmapSyscalls.prefault(chunk.base, PagePoolChunk.BYTES);
        synchronized (this) {
            // The pool may have grown, shrunk or been closed meanwhile.
            if (needsSpareChunk(reservedBytesMax)) {
                spareChunks.add(chunk);
                updateSizes();
                return true;
            }
        }
        MmapSyscalls.unmap(chunk.base, PagePoolChunk.BYTES);
        return false;
    }

    private synchronized boolean needsSpareChunk(long reservedBytesMax) {
        return usesHugePages()
                && spareChunks.size() < SPARE_CHUNKS_MAX
                && reservedBytes + PagePoolChunk.BYTES <= reservedBytesMax;
    }

    /** Returns the spare chunks to the operating system. */
    public synchronized void releaseSpareChunks() {
        while (!spareChunks.isEmpty()) {
            MmapSyscalls.unmap(spareChunks.removeLast().base, PagePoolChunk.BYTES);
        }
        updateSizes();
    }

    /** Unmaps all memory; no address may be used afterwards. */
    @Override
    public synchronized void close() {
        releaseSpareChunks();
        chunks.unmapAll();
        openChunks.clear();
        freePages = 0;
        discardedPages = 0;
        updateSizes();
    }

    private boolean usesHugePages() {
        return chunks.size() >= CHUNKS_WITH_ORDINARY_PAGES;
    }

    private void grow() {
        PagePoolChunk chunk = spareChunks.isEmpty() ? mapChunk(usesHugePages()) : spareChunks.removeLast();
        chunks.add(chunk);
        openChunks.add(chunk);
        freePages += PagePoolChunk.PAGES;
        if (usesHugePages()) {
            growthListener.run();
        }
    }

    private static PagePoolChunk mapChunk(boolean hugePages) {
        return new PagePoolChunk(MmapSyscalls.map(PagePoolChunk.BYTES, PagePoolChunk.BYTES), hugePages);
    }

    private void unmap(PagePoolChunk chunk) {
        chunks.remove(chunk);
        openChunks.remove(chunk);
        freePages -= PagePoolChunk.PAGES;
        discardedPages -= chunk.discardedPages();
        MmapSyscalls.unmap(chunk.base, PagePoolChunk.BYTES);
        if (!usesHugePages()) {
            releaseSpareChunks();
        }
    }

    /** The number of free pages in memory above the reserve. */
    private long surplusPages() {
        long used = (long) chunks.size() * PagePoolChunk.PAGES - freePages;
        return freePages - discardedPages - FREE_PAGES_KEPT - used / 16;
    }

    private void updateSizes() {
        reservedBytes =
                (((long) chunks.size() + spareChunks.size()) * PagePoolChunk.PAGES - discardedPages) * PAGE_BYTES;
        allocatedBytes = ((long) chunks.size() * PagePoolChunk.PAGES - freePages) * PAGE_BYTES;
    }
}
