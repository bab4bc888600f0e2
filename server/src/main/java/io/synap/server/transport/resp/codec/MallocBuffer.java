package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.RawMemory;
import java.util.concurrent.atomic.LongAdder;

/**
 * A buffer outside the JVM's limit of direct memory, so that a large request or reply cannot fail once it is admitted. Confined to its
 * owner, which must release it.
 */
public final class MallocBuffer extends UnpooledDirectByteBuf {
    /** Netty's largest size class. In its low-memory mode, it allocates and zeroes each larger buffer separately. */
    private static final int POOLED_CAPACITY_MAX = 16 * 1024 + 512;

    private static final int POOLED_BYTES_MAX = 2 << 20;

    private static final LongAdder ALLOCATED_BYTES = new LongAdder();

    private final long address;

    private MallocBuffer(ByteBufAllocator allocator, long address, int capacity) {
        super(allocator, RawMemory.segment(address, capacity).asByteBuffer(), capacity);
        this.address = address;
        ALLOCATED_BYTES.add(capacity);
    }

    /** The capacity of all unreleased buffers of this class, which the JVM's and Netty's metrics do not include. */
    public static long allocatedBytes() {
        return ALLOCATED_BYTES.sum();
    }

    /** Allocates an empty buffer that cannot be assumed to grow. It is pooled if it is small. */
    public static ByteBuf allocate(ByteBufAllocator allocator, int capacity) {
        return allocate(allocator, capacity, 0);
    }

    /**
     * Allocates a further part of a request or reply that already has {@code bytesBefore} bytes. It is pooled if both
     * are small.
     */
    public static ByteBuf allocate(ByteBufAllocator allocator, int capacity, long bytesBefore) {
        return capacity <= POOLED_CAPACITY_MAX && bytesBefore <= POOLED_BYTES_MAX
                ? allocator.directBuffer(capacity)
                : new MallocBuffer(allocator, MallocAllocator.resize(0, capacity), capacity).clear();
    }

    @Override
    protected void deallocate() {
        ALLOCATED_BYTES.add(-capacity());
        super.deallocate();
        MallocAllocator.free(address);
    }
}
