package io.synap.engine.image;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.ScratchMemoryRegion;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.util.Arrays;

/**
 * An off-heap buffer for the items of a shard snapshot (an image). It is filled under the shard's lock, and drained to
 * the sink without the lock. Confined to its current owner.
 *
 * <p>An item is an i64 version followed by an encoded operation. A large value is not copied; the buffer only retains a
 * reference to it, and assembles the complete item when it is passed to the sink.
 */
public final class ShardImageBuffer implements AutoCloseable {
    /** The offset of the i32 value length in the header of an encoded operation. */
    private static final int VALUE_LENGTH_OFFSET = 8;

    public static final int VERSION_BYTES = 8;

    private ScratchMemoryRegion region;
    private long length;
    /**
     * Parallel arrays for the items with a large value: the item's start and end offsets in this buffer, the value, and
     * its allocator.
     */
    private long[] largeStarts = new long[0];

    private long[] largeEnds = new long[0];
    private long[] largeValues = new long[0];
    private LargeValueAllocator[] largeAllocators = new LargeValueAllocator[0];
    private int largeCount;
    private long largeBytes;
    /** The number of large values that were passed to the sink and released. */
    private int releasedLargeCount;

    public ShardImageBuffer(long bytes) {
        this.region = ScratchMemoryRegion.map(Math.max(1, bytes));
    }

    /** The capacity of the buffer, in bytes. */
    public long bytes() {
        return region.bytes();
    }

    /** The number of filled bytes. */
    public long used() {
        return length;
    }

    /** The filled bytes plus the retained large values. */
    public long heldBytes() {
        return length + largeBytes;
    }

    public boolean isEmpty() {
        return length == 0;
    }

    /** Reserves space for this many more bytes. */
    public void ensure(long extraBytes) {
        if (region.bytes() - length >= extraBytes) {
            return;
        }
        ScratchMemoryRegion larger = ScratchMemoryRegion.map(length + extraBytes);
        RawMemory.copy(region.address(), larger.address(), length);
        region.close();
        region = larger;
    }

    /** The size of an item without a large value. */
    public static long itemBytes(int flags, int keyLength, long valueLength) {
        return (long) VERSION_BYTES + EncodedOperation.prefixLength(flags) + keyLength + valueLength;
    }

    /**
     * Starts an item by writing its version and operation header. Returns the address for its key, which the value
     * follows.
     *
     * @param deadline the expiry time; 0 for none
     * @param argument the operation's numeric argument, whose meaning depends on the type
     */
    public long begin(
            long version, byte type, int flags, int keyLength, int valueLength, long deadline, long argument) {
        long item = region.address() + length;
        RawMemory.putLong(item, version);
        return EncodedOperation.putPrefix(
                item + VERSION_BYTES, type, flags, keyLength, valueLength, deadline, argument);
    }

    /** Starts an item with a name and without flags; the caller writes its body. */
    public ShardImageItemWriter begin(long version, byte type, byte[] name) {
        long nameAddress = begin(
                version, type, /* flags= */ 0, name.length, /* valueLength= */ 0, /* deadline= */ 0, /* argument= */ 0);
        RawMemory.copy(name, 0, nameAddress, name.length);
        return new ShardImageItemWriter(nameAddress + name.length);
    }

    /** Sets the database of the item that was started. */
    public void database(int database) {
        EncodedOperation.setDatabase(region.address() + length + VERSION_BYTES, database);
    }

    /** Completes the item whose body was written. */
    public void end(ShardImageItemWriter body) {
        end(body.position());
    }

    /** Completes the item, which ends at this address, and writes the resulting value length into its header. */
    public void end(long endAddress) {
        long operation = region.address() + length + VERSION_BYTES;
        int headBytes = EncodedOperation.prefixLength(EncodedOperation.flags(operation))
                + EncodedOperation.keyLength(operation);
        RawMemory.putInt(operation + VALUE_LENGTH_OFFSET, (int) (endAddress - operation - headBytes));
        length = endAddress - region.address();
    }

    /** Completes an item whose large value follows the part that ends at this address, and retains the value. */
    public void endWithLarge(long endAddress, LargeValueAllocator allocator, long largeValueAddress) {
        long itemOffset = length;
        end(endAddress);
        long operation = region.address() + itemOffset + VERSION_BYTES;
        RawMemory.putInt(
                operation + VALUE_LENGTH_OFFSET,
                EncodedOperation.valueLength(operation) + LargeValueAllocator.length(largeValueAddress));
        allocator.retain(largeValueAddress);
        if (largeCount == largeStarts.length) {
            int capacity = Math.max(16, 2 * largeCount);
            largeStarts = Arrays.copyOf(largeStarts, capacity);
            largeEnds = Arrays.copyOf(largeEnds, capacity);
            largeValues = Arrays.copyOf(largeValues, capacity);
            largeAllocators = Arrays.copyOf(largeAllocators, capacity);
        }
        largeStarts[largeCount] = itemOffset;
        largeEnds[largeCount] = length;
        largeValues[largeCount] = largeValueAddress;
        largeAllocators[largeCount] = allocator;
        largeCount++;
        largeBytes += LargeValueAllocator.length(largeValueAddress);
    }

    /** Passes the items to the sink in order, and removes them. */
    public void drain(ShardImage.Sink sink) throws IOException {
        long from = 0;
        while (releasedLargeCount < largeCount) {
            long offset = largeStarts[releasedLargeCount];
            if (offset > from) {
                sink.items(region.address() + from, offset - from);
            }
            from = drainLarge(offset, sink);
        }
        if (length > from) {
            sink.items(region.address() + from, length - from);
        }
        clear();
    }

    @Override
    public void close() {
        clear();
        region.close();
    }

    private void clear() {
        while (releasedLargeCount < largeCount) {
            releaseNextLargeValue();
        }
        length = 0;
        largeCount = 0;
        largeBytes = 0;
        releasedLargeCount = 0;
    }

    /** Passes the item at this offset to the sink; returns the offset after it. */
    private long drainLarge(long offset, ShardImage.Sink sink) throws IOException {
        long largeValueAddress = largeValues[releasedLargeCount];
        int valueBytes = LargeValueAllocator.length(largeValueAddress);
        int headBytes = (int) (largeEnds[releasedLargeCount] - offset);
        try (ScratchMemoryRegion assembled = ScratchMemoryRegion.map((long) headBytes + valueBytes)) {
            RawMemory.copy(region.address() + offset, assembled.address(), headBytes);
            LargeValueAllocator.copy(largeValueAddress, 0, valueBytes, assembled.address() + headBytes);
            sink.items(assembled.address(), (long) headBytes + valueBytes);
        }
        releaseNextLargeValue();
        return offset + headBytes;
    }

    private void releaseNextLargeValue() {
        largeAllocators[releasedLargeCount].release(largeValues[releasedLargeCount]);
        releasedLargeCount++;
    }
}
