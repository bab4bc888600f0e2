package io.synap.protocol.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A growable piece of native memory for temporary data. Confined to its owner. Growing moves the content, so read the
 * address again after every {@link #ensure}. The memory is freed when the buffer is collected or shrinks.
 */
public final class NativeBuffer {
    private static final int BYTES_MIN = 256;
    private MemorySegment segment;
    // Those of the segment, whose methods are too slow for a writer of single fields.
    private long address;
    private long capacity;

    public NativeBuffer(int initialBytes) {
        segment = allocate(Math.max(BYTES_MIN, initialBytes));
    }

    public long address() {
        return address;
    }

    public long capacity() {
        return capacity;
    }

    /** Grows to at least that many bytes, keeps the first {@code keep}, and returns the address. */
    public long ensure(long bytes, long keep) {
        if (bytes > capacity) {
            grow(bytes, keep);
        }
        return address;
    }

    /** Frees the memory if a large request made the buffer larger than this. */
    public void shrinkTo(int bytes) {
        if (capacity > bytes) {
            segment = allocate(Math.max(BYTES_MIN, bytes));
        }
    }

    private void grow(long bytes, long keep) {
        MemorySegment larger = allocate(Math.max(bytes, capacity * 2));
        MemorySegment.copy(segment, 0, larger, 0, keep);
        segment = larger;
    }

    private MemorySegment allocate(long bytes) {
        MemorySegment allocated = Arena.ofAuto().allocate(bytes, 8);
        address = allocated.address();
        capacity = bytes;
        return allocated;
    }
}
