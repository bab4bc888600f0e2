package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespParser;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The buffer of requests that are not executed. It starts at the beginning of a request. Confined to the connection's
 * event loop. It holds no memory while it is empty.
 */
public final class RespRequestBuffer {
    /** Up to this size, the memory of a request is allocated at once; above it, the buffer grows with the input. */
    private static final int TRUSTED_BYTES = 1024 * 1024;

    private final ByteBufAllocator allocator;
    private final IntUnaryOperator trusted;
    private final int requestBytesMax;
    private @Nullable ByteBuf buffer;

    /**
     * @param trusted returns the memory to allocate at once for a request that announces a larger size, given the
     *     default
     */
    public RespRequestBuffer(ByteBufAllocator allocator, IntUnaryOperator trusted, int requestBytesMax) {
        this.allocator = allocator;
        this.trusted = trusted;
        this.requestBytesMax = requestBytesMax;
    }

    public boolean isEmpty() {
        return buffer == null;
    }

    public int length() {
        ByteBuf current = buffer;
        return current == null ? 0 : current.readableBytes();
    }

    /** The allocated size. */
    public int capacity() {
        ByteBuf current = buffer;
        return current == null ? 0 : current.capacity();
    }

    /** The address of its bytes, valid until the next change; 0 if it is empty. */
    public long address() {
        ByteBuf current = buffer;
        return current == null ? 0 : DirectBufferAddresses.of(current) + current.readerIndex();
    }

    /** Copies the rest of a read into the empty buffer. */
    public void keep(long from, int length, @Nullable RespParser parser) {
        ByteBuf kept = allocator.directBuffer(capacityFor(length, parser));
        RawMemory.copy(from, DirectBufferAddresses.of(kept), length);
        buffer = kept.writerIndex(length);
    }

    public void append(ByteBuf in, @Nullable RespParser parser) {
        int incoming = in.readableBytes();
        ByteBuf current = buffer;
        if (current == null) {
            current = allocator.directBuffer(capacityFor(incoming, parser));
            buffer = current;
        } else if (current.writableBytes() < incoming) {
            current = resize(current, capacityFor(current.readableBytes() + incoming, parser));
        }
        current.writeBytes(in);
    }

    /** Removes executed requests, and releases memory that the rest does not need. */
    public void skip(int executed, @Nullable RespParser parser) {
        ByteBuf current = buffer;
        if (current == null) {
            return;
        }
        current.skipBytes(executed);
        if (!current.isReadable()) {
            release();
        } else if (current.readableBytes() < current.capacity() / 4) {
            resize(current, capacityFor(current.readableBytes(), parser));
        }
    }

    /** Returns all bytes, which belong to the caller from then on; null if there are none. */
    @Nullable
    public ByteBuf take() {
        ByteBuf all = buffer;
        buffer = null;
        return all;
    }

    public void release() {
        ByteBuf current = buffer;
        buffer = null;
        if (current != null) {
            current.release();
        }
    }

    private ByteBuf resize(ByteBuf current, int capacity) {
        ByteBuf other = MallocBuffer.allocate(allocator, capacity, 0);
        other.writeBytes(current);
        current.release();
        buffer = other;
        return other;
    }

    /** The exact size of the incomplete request, up to the limit for announced sizes. */
    private int capacityFor(int bytes, @Nullable RespParser parser) {
        long needed = parser == null ? bytes : parser.bytesNeeded();
        long allowed = Math.max(trusted.applyAsInt(TRUSTED_BYTES), 2L * bytes);
        long fitting = Math.max(bytes, Math.min(needed, allowed));
        if (parser != null && parser.isAtLastArgument()) {
            return (int) fitting;
        }
        // More arguments follow: without extra space, each read would copy the whole buffer.
        long growing = Math.min(bytes + bytes / 2L, requestBytesMax);
        return (int) Math.max(fitting, growing);
    }
}
