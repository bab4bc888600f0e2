package io.synap.replication.log;

import io.synap.protocol.memory.MemoryAdvice;
import io.synap.protocol.memory.RawMemory;
import io.synap.replication.files.Crc32cChecksum;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The ring buffer between appending threads and the writer. Thread-safe: any thread may claim and publish; only one
 * thread at a time consumes.
 *
 * <p>A thread claims space for a record with one fetch-and-add, and publishes the record by writing its length word
 * last. Free memory contains only zeros, so the published part ends at the first zero length word. The writer needs no
 * other signal, and appending threads do not wait for each other. A record that starts before the end of the ring may
 * continue in a reserve area after it, so records are never split or padded. The same number of bytes at the start of
 * the ring stays unused in that lap.
 */
final class WalRingBuffer {
    /**
     * Marker in the upper half of a length word: the record is stored outside the ring, and this entry only points to
     * it.
     */
    static final long STUB = 0xffff_ffffL << 32;

    static final int STUB_BYTES = 24;

    /** Marker in the upper half of a length word: this entry holds no record. */
    static final long EMPTY = 0xffff_fffeL << 32;

    static final int EMPTY_BYTES = 8;

    // The native address of the ring.
    private final long base;

    /**
     * The size of the ring, a power of two. Positions grow without bound, and are mapped into the ring modulo this
     * size.
     */
    private final long capacity;

    /** The headroom for one maximum-size record per appender, in bytes. */
    private final long headroomBytes;

    /** The allocated size: the capacity, plus space for one record that runs past the end of the ring. */
    private final long bytes;

    /** Keeps the native memory reachable, so that it is not freed. */
    @SuppressWarnings("unused")
    private volatile @Nullable MemorySegment memory;

    // Written by appending threads.
    private final PaddedCounter claimed = new PaddedCounter();
    // Written by the writer.
    private final PaddedCounter consumed = new PaddedCounter();

    /** The bytes that still fit on the disk; Long.MAX_VALUE for no limit. */
    private long diskSpaceBytes = Long.MAX_VALUE;

    /** The most bytes that may be claimed but unwritten while {@link #hasCapacity} still returns true. */
    private volatile long claimable;

    /**
     * Creates a ring with a reserve of one maximum-size record per appender, because all appenders may pass
     * {@link #hasCapacity} at once.
     */
    WalRingBuffer(int capacity, int recordBytesMax, int appendersMax) {
        // Freed when unreachable or released, not when the log is closed, because a thread may still append.
        this.bytes = capacity + (long) recordBytesMax;
        MemorySegment allocated = Arena.ofAuto().allocate(bytes, 64);
        // The arena has zeroed the memory, which made all pages resident. Return them to the OS until they are used.
        MemoryAdvice.discard(allocated.address(), bytes);
        this.memory = allocated;
        this.base = allocated.address();
        this.capacity = capacity;
        this.headroomBytes = (long) recordBytesMax * appendersMax;
        this.claimable = capacity - headroomBytes;
    }

    /** Limits the claimed but unwritten bytes to the space that is left on disk. */
    void limitToDiskSpace(long freeBytes) {
        diskSpaceBytes = freeBytes;
        long limited = Math.max(0, Math.min(capacity, freeBytes) - headroomBytes);
        if (limited != claimable) {
            claimable = limited;
        }
    }

    /** Whether every thread may claim one record. */
    boolean hasCapacity() {
        return claimed.get() - consumed.getAcquire() <= claimable;
    }

    boolean isHalfEmpty() {
        return claimed.get() - consumed.getAcquire() <= Math.min(capacity / 2, claimable);
    }

    /**
     * Claims the next bytes, a multiple of 8, and returns their position. They may be used as soon as they are
     * {@link #isFree}.
     */
    long claim(int length) {
        return claimed.getAndAdd(length);
    }

    /**
     * Whether the memory up to a claimed position is free; before that, it contains records that are not written yet.
     */
    boolean isFree(long end) {
        return end - consumed.getAcquire() <= capacity;
    }

    /** The position up to which records can be published. Threads that wait for memory have claimed more. */
    long publishable() {
        return Math.min(claimed.get(), consumed.getPlain() + capacity);
    }

    long address(long position) {
        return base + offset(position);
    }

    long offset(long position) {
        return position & capacity - 1;
    }

    /**
     * Makes a record visible to the writer. The length word is the record's first eight bytes, with its length in the
     * lower half.
     */
    void publish(long position, long lengthWord) {
        RawMemory.putLongRelease(address(position), lengthWord);
    }

    /** The length word at a position, 0 if nothing is published there yet. */
    long lengthWordAt(long position) {
        return RawMemory.getLongAcquire(address(position));
    }

    long claimed() {
        return claimed.get();
    }

    long consumed() {
        return consumed.getAcquire();
    }

    /** Frees memory; the range starts at the consumed position and does not wrap around. */
    void consume(long end) {
        long from = consumed.getPlain();
        RawMemory.fill(address(from), end - from, (byte) 0);
        if (diskSpaceBytes != Long.MAX_VALUE) {
            // Lower the limit before freeing the memory, so that appenders cannot claim more than fits on the disk.
            limitToDiskSpace(diskSpaceBytes - (end - from));
        }
        consumed.setRelease(end);
    }

    /** Creates a checksum calculator over the ring's memory. */
    Crc32cChecksum checksum() {
        return new Crc32cChecksum(base, bytes);
    }

    /** Whether the ring wraps around between the two positions, so that their records are not adjacent in memory. */
    boolean wrapsBetween(long from, long position) {
        return (position & -capacity) != (from & -capacity);
    }

    /** Lets the memory be freed although the ring is still reachable. No thread may use it any more. */
    void release() {
        memory = null;
    }
}
