package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.RawMemory;

/**
 * A buffer outside the JVM's limit of direct memory, so that a large request or reply cannot fail once it is admitted. Confined to its
 * owner, which must release it.
 */
public final class MallocBuffer extends UnpooledDirectByteBuf {
    private static final int POOLED_BYTES_MAX = 2 << 20;

    private final long address;

    private MallocBuffer(ByteBufAllocator allocator, long address, int capacity) {
        super(allocator, RawMemory.segment(address, capacity).asByteBuffer(), capacity);
        this.address = address;
    }

    /**
     * Allocates an empty buffer. It is pooled while the request or reply, which already has {@code bytesBefore} bytes,
     * is small.
     */
    public static ByteBuf allocate(ByteBufAllocator allocator, int capacity, long bytesBefore) {
        return bytesBefore + capacity <= POOLED_BYTES_MAX
                ? allocator.directBuffer(capacity)
                : new MallocBuffer(allocator, MallocAllocator.resize(0, capacity), capacity).clear();
    }

    @Override
    protected void deallocate() {
        super.deallocate();
        MallocAllocator.free(address);
    }
}
