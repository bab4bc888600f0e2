package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.state.ShardDigestRange;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Stores large values in chunks of 64 KiB with a reference count, so that a reader can continue to send a value after
 * its key was overwritten. Confined to its shard's lock, except {@link #release}.
 *
 * <p>A value with a single reference belongs only to its entry and may be changed in place; any other value is
 * immutable. Any thread may drop the last reference, which pushes the value onto a lock-free stack of unreferenced
 * values. Each later change in the shard frees some of their chunks.
 *
 * <pre>
 *  0  i64  reference count
 *  8  i64  next unreferenced value
 * 16  i64  next value that belongs to an entry
 * 24  i64  previous value that belongs to an entry
 * 32  i32  length
 * 36  i32  number of chunks that are not freed yet
 * 40  i64  address of the chunk table: directly after the header, or in a separate page
 * 48  the chunk table: the address of each chunk
 * </pre>
 *
 * <p>Every chunk is one page, except that the last chunk may be a smaller slab block.
 */
public final class LargeValueAllocator {
    private static final int NEXT_UNREFERENCED_OFFSET = 8;
    private static final int NEXT_OWNED_OFFSET = 16;
    private static final int PREVIOUS_OWNED_OFFSET = 24;
    private static final int LENGTH_OFFSET = 32;
    private static final int CHUNK_COUNT_OFFSET = 36;
    private static final int CHUNK_TABLE_OFFSET = 40;
    public static final int CHUNK_BYTES = PagePool.PAGE_BYTES;

    private static final int HEADER_BYTES = 48;

    /**
     * The largest last chunk whose logical size is that of a slab block. A larger one counts as a page.
     */
    private static final int LOGICAL_TAIL_BYTES_MAX = CHUNK_BYTES / 2 - 32;

    /** The largest last chunk that is stored in a slab block. */
    private static final int TAIL_BLOCK_BYTES_MAX = CHUNK_BYTES - SizeClasses.HEADER_BYTES;

    private static final int INLINE_TABLE_BYTES_MAX = 16 << 10;
    private static final int CHUNKS_FREED_PER_CHANGE = 32;
    private static final int SAMPLE_CHUNKS_MAX = 32;

    private final PagePool pool;
    private final SlabAllocator slab;
    private final AtomicLong unreferencedHead = new AtomicLong();

    /** The first value in the doubly linked list of values that belong to an entry; 0 if there is none. */
    private long ownedHead;
    /** The head of the list of values that were taken from {@link #unreferencedHead} and are not freed yet. */
    private long freeingHead;

    public LargeValueAllocator(PagePool pool) {
        this.pool = pool;
        this.slab = new SlabAllocator(pool);
    }

    /** Creates an allocator whose slab blocks share the pages of this heap. */
    public LargeValueAllocator(MixedPageHeap heap) {
        this.pool = heap.pool;
        this.slab = new SlabAllocator(heap);
    }

    /** Creates a value with undefined content and one reference. */
    public long create(int length) {
        int chunks = chunkCount(length);
        reclaimBeforeAllocation(chunks);
        long value = allocateDescriptor(chunks);
        addChunks(value, 0, length);
        return value;
    }

    /**
     * Extends an unshared value and returns its address, which may change. The cost depends only on the added length,
     * because full chunks stay in place. The added bytes are undefined.
     */
    public long extend(long value, int length) {
        int oldLength = length(value);
        int lastChunk = chunkCount(oldLength) - 1;
        int chunks = chunkCount(length);
        reclaimBeforeAllocation(chunks - lastChunk);
        long extended = tableHasCapacity(value, chunks) ? value : enlargeTable(value, chunks);
        int tailBytes = chunkBytes(oldLength, lastChunk);
        int extendedTailBytes = chunkBytes(length, lastChunk);
        long slot = chunkSlot(extended, lastChunk);
        long old = RawMemory.getLong(slot);
        if (tailBytes <= TAIL_BLOCK_BYTES_MAX && !SlabAllocator.fits(old, extendedTailBytes)) {
            // The block gets the whole size of its class, so that further extensions seldom copy it.
            long chunk =
                    extendedTailBytes <= TAIL_BLOCK_BYTES_MAX ? slab.allocate(extendedTailBytes) : pool.allocate(1);
            RawMemory.copy(old, chunk, tailBytes);
            freeChunk(old, tailBytes);
            RawMemory.putLong(slot, chunk);
        }
        addChunks(extended, lastChunk + 1, length);
        return extended;
    }

    /** Shortens an unshared value to a length above 0, and frees the chunks after it. */
    public void truncate(long value, int length) {
        int chunks = chunkCount(length);
        int oldTailBytes = chunkBytes(length(value), chunks - 1);
        int tailBytes = chunkBytes(length, chunks - 1);
        var _ = freeChunks(value, chunkCount(length(value)) - chunks);
        // The length alone tells whether the last chunk is a page or a slab block.
        if (oldTailBytes > TAIL_BLOCK_BYTES_MAX && tailBytes <= TAIL_BLOCK_BYTES_MAX) {
            long slot = chunkSlot(value, chunks - 1);
            long page = RawMemory.getLong(slot);
            RawMemory.putLong(slot, allocateChunk(tailBytes));
            RawMemory.copy(page, RawMemory.getLong(slot), tailBytes);
            freeChunk(page, oldTailBytes);
        }
        RawMemory.putInt(value + LENGTH_OFFSET, length);
    }

    /** Undoes {@link #disown}: a reference from {@link #retain} becomes that of the value's entry. */
    public void reown(long value) {
        linkOwned(value);
        var _ = pool.retainedBytes.addAndGet(-length(value));
    }

    /** Drops the reference that the value's entry holds. */
    public void disown(long value) {
        unlinkOwned(value);
        releaseFromEntry(value);
        freeUnreferenced(CHUNKS_FREED_PER_CHANGE);
    }

    /** Detaches all values that belong to entries. Returns the head of their list for {@link #releaseFirst}, or 0. */
    public long detachOwnedValues() {
        long listHead = ownedHead;
        ownedHead = 0;
        return listHead;
    }

    /** Undoes {@link #detachOwnedValues}. No value may belong to an entry at present. */
    public void reattachOwnedValues(long listHead) {
        ownedHead = listHead;
    }

    /** Releases the first value of a chain, and returns the next one or 0. */
    public long releaseFirst(long listHead) {
        long next = RawMemory.getLong(listHead + NEXT_OWNED_OFFSET);
        releaseFromEntry(listHead);
        return next;
    }

    /** Returns the size of the values in the whole pool that only readers still retain. Thread-safe. */
    public long retainedBytes() {
        return pool.retainedBytes.get();
    }

    /** Drops the entry's reference. The value counts as retained by readers until its last reference is dropped. */
    private void releaseFromEntry(long value) {
        var _ = pool.retainedBytes.addAndGet(length(value));
        release(value);
    }

    /** Adds a reference. Like all methods, it identifies the value by the address of its header. */
    public void retain(long value) {
        var _ = RawMemory.addAndGetLong(value, 1);
    }

    /** Drops a reference. From any thread. */
    public void release(long value) {
        if (RawMemory.addAndGetLong(value, -1) == 0) {
            var _ = pool.retainedBytes.addAndGet(-length(value));
            long next;
            do {
                next = unreferencedHead.get();
                RawMemory.putLong(value + NEXT_UNREFERENCED_OFFSET, next);
            } while (!unreferencedHead.compareAndSet(next, value));
        }
    }

    /** Whether only the entry refers to the value, so that it may be changed in place. */
    public boolean isUnshared(long value) {
        return RawMemory.getLongAcquire(value) == 1;
    }

    /** Frees at most this many chunks of unreferenced values, and returns whether any remain. */
    public boolean freeUnreferenced(int chunksMax) {
        int budget = chunksMax;
        while (budget > 0) {
            if (freeingHead == 0) {
                if (unreferencedHead.get() == 0) {
                    return false;
                }
                freeingHead = unreferencedHead.getAndSet(0);
            }
            budget -= freeChunks(freeingHead, budget);
            if (RawMemory.getInt(freeingHead + CHUNK_COUNT_OFFSET) == 0) {
                long next = RawMemory.getLong(freeingHead + NEXT_UNREFERENCED_OFFSET);
                freeDescriptor(freeingHead);
                freeingHead = next;
            }
        }
        return freeingHead != 0 || unreferencedHead.get() != 0;
    }

    /** Returns the physical bytes of the slab blocks, excluding chunks that occupy a whole page. */
    public long slabBytes() {
        return slab.pageBytes();
    }

    public static int length(long value) {
        return RawMemory.getInt(value + LENGTH_OFFSET);
    }

    public static void copy(long value, int from, int length, long target) {
        int processedBytes = 0;
        while (processedBytes < length) {
            int offset = from + processedBytes;
            int partBytes = Math.min(length - processedBytes, CHUNK_BYTES - offset % CHUNK_BYTES);
            RawMemory.copy(address(value, offset), target + processedBytes, partBytes);
            processedBytes += partBytes;
        }
    }

    /** Copies a part of a value to the heap. */
    public static byte[] toArray(long value, int from, int length) {
        byte[] bytes = new byte[length];
        int processedBytes = 0;
        while (processedBytes < length) {
            int offset = from + processedBytes;
            int partBytes = Math.min(length - processedBytes, CHUNK_BYTES - offset % CHUNK_BYTES);
            RawMemory.copy(address(value, offset), bytes, processedBytes, partBytes);
            processedBytes += partBytes;
        }
        return bytes;
    }

    public static void write(long value, int offset, int length, long source) {
        int processedBytes = 0;
        while (processedBytes < length) {
            int partBytes = Math.min(length - processedBytes, CHUNK_BYTES - (offset + processedBytes) % CHUNK_BYTES);
            RawMemory.copy(source + processedBytes, address(value, offset + processedBytes), partBytes);
            processedBytes += partBytes;
        }
    }

    public static void zero(long value, int offset, int length) {
        int processedBytes = 0;
        while (processedBytes < length) {
            int partBytes = Math.min(length - processedBytes, CHUNK_BYTES - (offset + processedBytes) % CHUNK_BYTES);
            RawMemory.fill(address(value, offset + processedBytes), partBytes, (byte) 0);
            processedBytes += partBytes;
        }
    }

    /** Copies the start of another value. */
    public static void copyPrefix(long source, long target, int length) {
        for (int offset = 0; offset < length; offset += CHUNK_BYTES) {
            RawMemory.copy(address(source, offset), address(target, offset), Math.min(CHUNK_BYTES, length - offset));
        }
    }

    /** The logical size of a value of this length. */
    public static long bytes(int length) {
        int chunks = chunkCount(length);
        int tailBytes = chunkBytes(length, chunks - 1);
        long table = hasSeparateTablePage(chunks)
                ? SizeClasses.blockBytes(HEADER_BYTES) + CHUNK_BYTES
                : SizeClasses.blockBytes(HEADER_BYTES + chunks * 8);
        return table + (chunks - 1L) * CHUNK_BYTES + logicalChunkBytes(tailBytes);
    }

    /** Mixes a value into a digest. A sampled digest covers only some of the chunks. */
    public static long digest(long value, long state, ShardDigestRange range) {
        int length = length(value);
        int chunks = chunkCount(length);
        // A range with 0 bits means a full digest. Otherwise every stride-th chunk is sampled, from a start that the
        // range selects.
        int stride = range.bits() == 0 ? 1 : Math.ceilDiv(chunks, SAMPLE_CHUNKS_MAX);
        long digest = KeyHash.mix(state, length);
        for (int chunk = range.sliceIndex(stride); chunk < chunks; chunk += stride) {
            int offset = chunk * CHUNK_BYTES;
            digest = KeyHash.mix(
                    digest, KeyHash.hash(address(value, offset), Math.min(CHUNK_BYTES, length - offset), 0));
        }
        return digest;
    }

    /** Frees at least as many chunks as are about to be allocated, so that unreferenced values do not accumulate. */
    private void reclaimBeforeAllocation(int chunks) {
        var _ = freeUnreferenced(Math.max(CHUNKS_FREED_PER_CHANGE, chunks));
    }

    /**
     * Allocates the header and chunk table of a value. The value has no chunks yet, and one reference, held by its
     * entry.
     */
    private long allocateDescriptor(int chunks) {
        boolean isTableSeparate = hasSeparateTablePage(chunks);
        long value = slab.allocate(HEADER_BYTES + (isTableSeparate ? 0 : chunks * 8));
        RawMemory.putLong(value, 1);
        RawMemory.putLong(value + CHUNK_TABLE_OFFSET, isTableSeparate ? pool.allocate(1) : value + HEADER_BYTES);
        linkOwned(value);
        return value;
    }

    /** Moves the chunks of an unshared value to a descriptor with a larger chunk table. */
    private long enlargeTable(long value, int chunks) {
        long larger = allocateDescriptor(chunks);
        RawMemory.copy(chunkSlot(value, 0), chunkSlot(larger, 0), 8L * RawMemory.getInt(value + CHUNK_COUNT_OFFSET));
        unlinkOwned(value);
        freeDescriptor(value);
        return larger;
    }

    /** Whether the value's chunk table has the size for this many chunks. */
    private static boolean tableHasCapacity(long value, int chunks) {
        int currentChunks = RawMemory.getInt(value + CHUNK_COUNT_OFFSET);
        return chunks == currentChunks || hasSeparateTablePage(currentChunks);
    }

    private static boolean hasSeparateTablePage(int chunks) {
        return chunks * 8 > INLINE_TABLE_BYTES_MAX;
    }

    /** Sets the value's length, and allocates the chunks from index {@code from} on. */
    private void addChunks(long value, int from, int length) {
        int chunks = chunkCount(length);
        for (int i = from; i < chunks; i++) {
            RawMemory.putLong(chunkSlot(value, i), allocateChunk(chunkBytes(length, i)));
        }
        RawMemory.putInt(value + LENGTH_OFFSET, length);
        RawMemory.putInt(value + CHUNK_COUNT_OFFSET, chunks);
    }

    private long allocateChunk(int bytes) {
        return bytes <= TAIL_BLOCK_BYTES_MAX ? slab.allocateExact(bytes) : pool.allocate(1);
    }

    private void freeChunk(long chunk, int bytes) {
        if (bytes <= TAIL_BLOCK_BYTES_MAX) {
            slab.free(chunk);
        } else {
            pool.free(chunk, 1);
        }
    }

    private static int logicalChunkBytes(int bytes) {
        return bytes <= LOGICAL_TAIL_BYTES_MAX ? SizeClasses.blockBytes(bytes) : CHUNK_BYTES;
    }

    private int freeChunks(long value, int budget) {
        int left = RawMemory.getInt(value + CHUNK_COUNT_OFFSET);
        int length = length(value);
        int freed = 0;
        while (left > 0 && freed < budget) {
            left--;
            freed++;
            freeChunk(RawMemory.getLong(chunkSlot(value, left)), chunkBytes(length, left));
        }
        RawMemory.putInt(value + CHUNK_COUNT_OFFSET, left);
        return freed;
    }

    private void freeDescriptor(long value) {
        long table = RawMemory.getLong(value + CHUNK_TABLE_OFFSET);
        if (table != value + HEADER_BYTES) {
            pool.free(table, 1);
        }
        slab.free(value);
    }

    private void linkOwned(long value) {
        RawMemory.putLong(value + NEXT_OWNED_OFFSET, ownedHead);
        RawMemory.putLong(value + PREVIOUS_OWNED_OFFSET, 0);
        if (ownedHead != 0) {
            RawMemory.putLong(ownedHead + PREVIOUS_OWNED_OFFSET, value);
        }
        ownedHead = value;
    }

    private void unlinkOwned(long value) {
        long next = RawMemory.getLong(value + NEXT_OWNED_OFFSET);
        long previous = RawMemory.getLong(value + PREVIOUS_OWNED_OFFSET);
        if (next != 0) {
            RawMemory.putLong(next + PREVIOUS_OWNED_OFFSET, previous);
        }
        if (previous == 0) {
            ownedHead = next;
        } else {
            RawMemory.putLong(previous + NEXT_OWNED_OFFSET, next);
        }
    }

    private static int chunkCount(int length) {
        return (length + CHUNK_BYTES - 1) / CHUNK_BYTES;
    }

    private static int chunkBytes(int length, int chunk) {
        return Math.min(CHUNK_BYTES, length - chunk * CHUNK_BYTES);
    }

    private static long chunkSlot(long value, int chunk) {
        return RawMemory.getLong(value + CHUNK_TABLE_OFFSET) + 8L * chunk;
    }

    /** The address of one byte of a value. */
    public static long address(long value, int offset) {
        return RawMemory.getLong(chunkSlot(value, offset / CHUNK_BYTES)) + offset % CHUNK_BYTES;
    }
}
