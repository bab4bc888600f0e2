package io.synap.engine.memory;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The mapped chunks of a {@link PagePool}, for threads that read its memory without a shard's lock. Thread-safe; one thread at a time adds
 * and removes.
 *
 * <p>Between {@link #enter} and {@link #exit}, an address that this set {@link #contains} stays mapped; its content is undefined. As in
 * RCU, a removal waits for the readers. All accesses are volatile, so either the reader sees the removal, or the removal sees the reader.
 */
public final class MappedChunkSet {
    private static final int ADDRESS_BITS = 48;
    private static final int CHUNK_BITS = Long.numberOfTrailingZeros(PagePoolChunk.BYTES);
    /** A bitmap has one bit for each chunk of 256 GiB of addresses. */
    private static final int BITMAP_BITS = 16;

    private static final int STRIPES = 64;
    /** The reader counters are 128 bytes from each other and from the array header, to avoid false sharing. */
    private static final int STRIDE = 32;

    private static final long PARK_NANOS = 10_000;

    private final AtomicReferenceArray<@Nullable AtomicLongArray> bitmaps =
            new AtomicReferenceArray<>(1 << (ADDRESS_BITS - CHUNK_BITS - BITMAP_BITS));
    private final AtomicIntegerArray readers = new AtomicIntegerArray((STRIPES + 2) * STRIDE);
    private final AtomicInteger stripesAssigned = new AtomicInteger();

    MappedChunkSet() {}

    /**
     * Assigns a counter stripe, which a reader passes to {@link #enter} and {@link #exit}. Readers may share a stripe.
     */
    public int newStripe() {
        return (Math.floorMod(stripesAssigned.getAndIncrement(), STRIPES) + 1) * STRIDE;
    }

    /** Begins a read-side critical section. The caller must not block until {@link #exit}. */
    public void enter(int stripe) {
        readers.incrementAndGet(stripe);
    }

    public void exit(int stripe) {
        readers.decrementAndGet(stripe);
    }

    /** Whether the address lies in a mapped chunk. The argument need not be a valid address. */
    public boolean contains(long address) {
        AtomicLongArray bitmap = address >>> ADDRESS_BITS == 0 ? bitmaps.get(bitmapOf(address)) : null;
        return bitmap != null && (bitmap.get(wordOf(address)) & bitOf(address)) != 0;
    }

    /** Adds a chunk, which must already be mapped. */
    void add(long base) {
        AtomicLongArray bitmap = bitmap(base);
        bitmap.set(wordOf(base), bitmap.get(wordOf(base)) | bitOf(base));
    }

    /** Removes a chunk and waits for the active readers, so that the chunk can be unmapped. */
    void remove(long base) {
        AtomicLongArray bitmap = bitmap(base);
        bitmap.set(wordOf(base), bitmap.get(wordOf(base)) & ~bitOf(base));
        for (int stripe = STRIDE; stripe <= STRIPES * STRIDE; stripe += STRIDE) {
            while (readers.get(stripe) != 0) {
                LockSupport.parkNanos(PARK_NANOS);
            }
        }
    }

    private AtomicLongArray bitmap(long base) {
        AtomicLongArray bitmap = bitmaps.get(bitmapOf(base));
        if (bitmap == null) {
            bitmap = new AtomicLongArray((1 << BITMAP_BITS) / Long.SIZE);
            bitmaps.set(bitmapOf(base), bitmap);
        }
        return bitmap;
    }

    private static int bitmapOf(long address) {
        return (int) (address >>> (CHUNK_BITS + BITMAP_BITS));
    }

    private static int wordOf(long address) {
        return ((int) (address >>> CHUNK_BITS) & ((1 << BITMAP_BITS) - 1)) / Long.SIZE;
    }

    private static long bitOf(long address) {
        return 1L << (address >>> CHUNK_BITS);
    }
}
