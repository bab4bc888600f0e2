package io.synap.protocol.operation;

import io.synap.protocol.memory.RawMemory;

/**
 * Reads the body of an operation, field by field, as {@link OperationWriter} wrote it. Confined to its owner, which
 * reuses it.
 *
 * <p>It never reads past the end of the body. A truncated body is an {@link IllegalStateException}, because bodies come
 * only from Synap's own request handlers, logs and shard images, which validate their input.
 */
public final class OperationBodyReader {
    private long position;
    private long end;
    private int bytesLength;

    /** Starts reading an operation's value. */
    public OperationBodyReader of(long operation) {
        return of(EncodedOperation.value(operation), EncodedOperation.valueLength(operation));
    }

    public OperationBodyReader of(long address, long length) {
        position = address;
        end = address + length;
        return this;
    }

    /** Whether there are more fields. */
    public boolean hasMore() {
        return position < end;
    }

    /** The address of the next field. */
    public long position() {
        return position;
    }

    public int getByte() {
        return RawMemory.getUnsignedByte(advance(1));
    }

    public int getInt() {
        return RawMemory.getInt(advance(4));
    }

    public long getLong() {
        return RawMemory.getLong(advance(8));
    }

    /** The address of the next bytes; their length is {@link #bytesLength}. */
    public long bytes() {
        int length = getInt();
        if (length < 0) {
            throw new IllegalStateException("a body has bytes of length " + length);
        }
        bytesLength = length;
        return advance(length);
    }

    /** The address of the next bytes, which have a u16 length; see {@link #bytesLength}. */
    public long shortBytes() {
        bytesLength = RawMemory.getUnsignedShort(advance(2));
        return advance(bytesLength);
    }

    /** The length of the bytes that {@link #bytes} or {@link #shortBytes} returned last. */
    public int bytesLength() {
        return bytesLength;
    }

    /** A copy of the next bytes. */
    public byte[] array() {
        long address = bytes();
        return RawMemory.toArray(address, bytesLength);
    }

    /** Skips this many bytes. */
    public void skip(long bytes) {
        var _ = advance(bytes);
    }

    private long advance(long bytes) {
        if (bytes > end - position) {
            throw new IllegalStateException("a body is truncated");
        }
        long from = position;
        position += bytes;
        return from;
    }
}
