package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import java.lang.foreign.MemorySegment;

/** The memory addresses of direct buffers. Stateless. */
public final class DirectBufferAddresses {
    private DirectBufferAddresses() {}

    /** The address of index 0; valid until the buffer is released or grows. */
    public static long of(ByteBuf direct) {
        return direct.hasMemoryAddress()
                ? direct.memoryAddress()
                : MemorySegment.ofBuffer(direct.internalNioBuffer(0, direct.capacity()))
                        .address();
    }
}
