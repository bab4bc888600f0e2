package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespParser;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The buffer for requests that have not been executed yet. It always starts at the beginning of a request, and holds no
 * memory while it is empty. Confined to the connection's event loop.
 */
public final class RespRequestBuffer {
    /** Up to this size, the memory of a request is allocated at once; above it, the buffer grows with the input. */
    private static final int PREALLOCATED_BYTES_MAX = 1024 * 1024;

    private final ByteBufAllocator allocator;
    private final IntUnaryOperator preallocationLimit;
    private final int requestBytesMax;
    private @Nullable ByteBuf buffer;

    /**
     * Creates an empty buffer.
     *
     * @param preallocationLimit maps the default limit to the most bytes that may be allocated in advance for a
     *     request's announced size
     */
    public RespRequestBuffer(ByteBufAllocator allocator, IntUnaryOperator preallocationLimit, int requestBytesMax) {
        this.allocator = allocator;
        this.preallocationLimit = preallocationLimit;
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
    public void copyFrom(long from, int length, @Nullable RespParser parser) {
        ByteBuf copy = MallocBuffer.allocate(allocator, capacityFor(length, parser));
        RawMemory.copy(from, DirectBufferAddresses.of(copy), length);
        buffer = copy.writerIndex(length);
    }

    public void append(ByteBuf in, @Nullable RespParser parser) {
        int incoming = in.readableBytes();
        ByteBuf current = buffer;
        if (current == null) {
            current = MallocBuffer.allocate(allocator, capacityFor(incoming, parser));
            buffer = current;
        } else if (current.writableBytes() < incoming) {
            current = resize(current, capacityFor(current.readableBytes() + incoming, parser));
        }
        current.writeBytes(in);
    }

    /** Removes executed requests, and releases memory that the rest does not need. */
    public void skip(int executedBytes, @Nullable RespParser parser) {
        ByteBuf current = buffer;
        if (current == null) {
            return;
        }
        current.skipBytes(executedBytes);
        if (!current.isReadable()) {
            release();
        } else if (current.readableBytes() < current.capacity() / 4) {
            resize(current, capacityFor(current.readableBytes(), parser));
        }
    }

    /** Removes and returns all bytes; null if there are none. The caller owns the buffer. */
    @Nullable
    public ByteBuf take() {
        ByteBuf taken = buffer;
        buffer = null;
        return taken;
    }

    public void release() {
        ByteBuf current = buffer;
        buffer = null;
        if (current != null) {
            current.release();
        }
    }

    private ByteBuf resize(ByteBuf current, int capacity) {
        ByteBuf resized = MallocBuffer.allocate(allocator, capacity);
        resized.writeBytes(current);
        current.release();
        buffer = resized;
        return resized;
    }

    /**
     * Returns the capacity for the incomplete request: its announced size up to the preallocation limit, with headroom
     * if more arguments follow.
     */
    private int capacityFor(int bytes, @Nullable RespParser parser) {
        long needed = parser == null ? bytes : parser.bytesNeeded();
        long allowed = Math.max(preallocationLimit.applyAsInt(PREALLOCATED_BYTES_MAX), 2L * bytes);
        long exactCapacity = Math.max(bytes, Math.min(needed, allowed));
        if (parser != null && parser.isAtLastArgument()) {
            return (int) exactCapacity;
        }
        // More arguments follow: without extra space, each read would copy the whole buffer.
        long grownCapacity = Math.min(bytes + bytes / 2L, requestBytesMax);
        return (int) Math.max(exactCapacity, grownCapacity);
    }
}
