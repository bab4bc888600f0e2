package io.synap.protocol.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Cleaner;
import org.jspecify.annotations.Nullable;

/**
 * A growable piece of native memory for temporary data. Confined to its owner. Growing moves the content, so read the
 * address again after every {@link #ensureCapacity}. The memory is freed when the buffer is collected or shrinks.
 */
public final class NativeBuffer {
    private static final int BYTES_MIN = 256;
    /** Whether growth counts against the JVM's direct memory limit; see {@link #uncounted}. */
    private final boolean countsAsDirectMemory;

    private MemorySegment segment;

    /** Frees the malloc block that an uncounted buffer uses instead of its segment after it has grown. */
    private Cleaner.@Nullable Cleanable mallocCleanup;
    // The current address and size are cached, because the segment's accessors are too slow to call for each field.
    private long address;
    private long capacity;

    private static final class CleanerHolder {
        static final Cleaner CLEANER = Cleaner.create();
    }

    public NativeBuffer(int initialBytes) {
        this(initialBytes, /* countsAsDirectMemory= */ true);
    }

    private NativeBuffer(int initialBytes, boolean countsAsDirectMemory) {
        this.countsAsDirectMemory = countsAsDirectMemory;
        segment = switchToNewSegment(Math.max(BYTES_MIN, initialBytes));
    }

    /**
     * A buffer whose growth does not count as direct memory of the JVM, so that full socket buffers cannot fail it. Its owner must limit
     * it, and shrink it after use.
     */
    public static NativeBuffer uncounted(int initialBytes) {
        return new NativeBuffer(initialBytes, /* countsAsDirectMemory= */ false);
    }

    public long address() {
        return address;
    }

    public long capacity() {
        return capacity;
    }

    /**
     * Grows to at least {@code bytes}, preserves the first {@code preservedBytes} of the content, and returns the
     * address.
     */
    public long ensureCapacity(long bytes, long preservedBytes) {
        if (bytes > capacity) {
            grow(bytes, preservedBytes);
        }
        return address;
    }

    /** Frees the memory if a large request made the buffer larger than this. */
    public void releaseIfLargerThan(int bytes) {
        if (capacity <= bytes) {
            return;
        }
        if (countsAsDirectMemory) {
            segment = switchToNewSegment(Math.max(BYTES_MIN, bytes));
        } else {
            switchToBlock(segment.address(), segment.byteSize(), null);
        }
    }

    private void grow(long bytes, long preservedBytes) {
        long size = Math.max(bytes, capacity * 2);
        if (countsAsDirectMemory) {
            MemorySegment larger = switchToNewSegment(size);
            MemorySegment.copy(segment, 0, larger, 0, preservedBytes);
            segment = larger;
        } else {
            long larger = MallocAllocator.resize(0, size);
            RawMemory.copy(address, larger, preservedBytes);
            switchToBlock(larger, size, CleanerHolder.CLEANER.register(this, () -> MallocAllocator.free(larger)));
        }
    }

    private void switchToBlock(long block, long bytes, Cleaner.@Nullable Cleanable cleanup) {
        if (mallocCleanup != null) {
            mallocCleanup.clean();
        }
        mallocCleanup = cleanup;
        address = block;
        capacity = bytes;
    }

    private MemorySegment switchToNewSegment(long bytes) {
        MemorySegment allocated = Arena.ofAuto().allocate(bytes, 8);
        address = allocated.address();
        capacity = bytes;
        return allocated;
    }
}
