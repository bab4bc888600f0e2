package io.synap.engine.image;

import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.ScratchMemoryRegion;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.util.Arrays;

/**
 * Items of an image. They are filled under the shard's lock and passed to the sink without it. Confined to the current
 * owner.
 *
 * <p>An item is an i64 version followed by an operation in its encoded form. A large value is only retained at first;
 * the complete item is assembled when it is passed to the sink.
 */
public final class ShardImageBuffer implements AutoCloseable {
    public static final int VERSION_BYTES = 8;

    private ScratchMemoryRegion region;
    private long length;
    /** For each item with a large value: its start and end here, the value, and the value's owner. */
    private long[] large = new long[0];

    private long[] tails = new long[0];
    private long[] values = new long[0];
    private LargeValueAllocator[] owners = new LargeValueAllocator[0];
    private int largeCount;
    private long largeBytes;
    /** The number of them passed to the sink and released. */
    private int largeReleased;

    public ShardImageBuffer(long bytes) {
        this.region = ScratchMemoryRegion.map(Math.max(1, bytes));
    }

    /** The allocated bytes. */
    public long bytes() {
        return region.bytes();
    }

    /** The filled part of them. */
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
    public void ensure(long more) {
        if (region.bytes() - length >= more) {
            return;
        }
        ScratchMemoryRegion larger = ScratchMemoryRegion.map(length + more);
        RawMemory.copy(region.address(), larger.address(), length);
        region.close();
        region = larger;
    }

    /** The size of an item without a large value. */
    public static long itemBytes(int flags, int keyLength, long valueLength) {
        return (long) VERSION_BYTES + EncodedOperation.prefixLength(flags) + keyLength + valueLength;
    }

    /** Starts an item; returns the address for its key, which the value follows. */
    public long begin(
            long version, byte type, int flags, int keyLength, int valueLength, long deadline, long argument) {
        long item = region.address() + length;
        RawMemory.putLong(item, version);
        return EncodedOperation.putPrefix(
                item + VERSION_BYTES, type, flags, keyLength, valueLength, deadline, argument);
    }

    /** Starts an item with a name and without flags; the caller writes its body. */
    public ShardImageItemWriter begin(long version, byte type, byte[] name) {
        long at = begin(version, type, 0, name.length, 0, 0, 0);
        RawMemory.copy(name, 0, at, name.length);
        return new ShardImageItemWriter(at + name.length);
    }

    /** Sets the database of the item that was started. */
    public void database(int database) {
        EncodedOperation.setDatabase(region.address() + length + VERSION_BYTES, database);
    }

    /** Completes the item whose body was written. */
    public void end(ShardImageItemWriter body) {
        end(body.position());
    }

    /** Completes the item, which ends at this address. */
    public void end(long end) {
        long operation = region.address() + length + VERSION_BYTES;
        int head = EncodedOperation.prefixLength(EncodedOperation.flags(operation))
                + EncodedOperation.keyLength(operation);
        RawMemory.putInt(operation + 8, (int) (end - operation - head));
        length = end - region.address();
    }

    /** Completes an item whose large value follows the part that ends at this address, and retains the value. */
    public void endWithLarge(long end, LargeValueAllocator owner, long pieces) {
        long item = length;
        end(end);
        long operation = region.address() + item + VERSION_BYTES;
        RawMemory.putInt(operation + 8, EncodedOperation.valueLength(operation) + LargeValueAllocator.length(pieces));
        owner.retain(pieces);
        if (largeCount == large.length) {
            int capacity = Math.max(16, 2 * largeCount);
            large = Arrays.copyOf(large, capacity);
            tails = Arrays.copyOf(tails, capacity);
            values = Arrays.copyOf(values, capacity);
            owners = Arrays.copyOf(owners, capacity);
        }
        large[largeCount] = item;
        tails[largeCount] = length;
        values[largeCount] = pieces;
        owners[largeCount] = owner;
        largeCount++;
        largeBytes += LargeValueAllocator.length(pieces);
    }

    /** Passes the items to the sink in order, and removes them. */
    public void drain(ShardImage.Sink sink) throws IOException {
        long from = 0;
        while (largeReleased < largeCount) {
            long at = large[largeReleased];
            if (at > from) {
                sink.items(region.address() + from, at - from);
            }
            from = drainLarge(at, sink);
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
        while (largeReleased < largeCount) {
            release();
        }
        length = 0;
        largeCount = 0;
        largeBytes = 0;
        largeReleased = 0;
    }

    /** Passes the item at this offset to the sink; returns the offset after it. */
    private long drainLarge(long at, ShardImage.Sink sink) throws IOException {
        long pieces = values[largeReleased];
        int tail = LargeValueAllocator.length(pieces);
        int head = (int) (tails[largeReleased] - at);
        try (ScratchMemoryRegion whole = ScratchMemoryRegion.map((long) head + tail)) {
            RawMemory.copy(region.address() + at, whole.address(), head);
            LargeValueAllocator.copy(pieces, 0, tail, whole.address() + head);
            sink.items(whole.address(), (long) head + tail);
        }
        release();
        return at + head;
    }

    private void release() {
        owners[largeReleased].release(values[largeReleased]);
        largeReleased++;
    }
}
