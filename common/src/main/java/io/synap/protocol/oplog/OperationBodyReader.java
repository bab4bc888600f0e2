package io.synap.protocol.oplog;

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
    private int lastBytesLength;

    /** Starts reading an operation's value. */
    public OperationBodyReader wrap(long operation) {
        return wrap(EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
    }

    public OperationBodyReader wrap(long address, long length) {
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

    /** Returns the next i32, which stays the next field. */
    int peekInt() {
        int value = getInt();
        position -= Integer.BYTES;
        return value;
    }

    public long getLong() {
        return RawMemory.getLong(advance(8));
    }

    /** The address of the next bytes; their length is {@link #lastBytesLength}. */
    public long nextBytesAddress() {
        int length = getInt();
        if (length < 0) {
            throw new IllegalStateException("a body has bytes of length " + length);
        }
        lastBytesLength = length;
        return advance(length);
    }

    /** The address of the next bytes, which have a u16 length; see {@link #lastBytesLength}. */
    public long nextShortBytesAddress() {
        lastBytesLength = RawMemory.getUnsignedShort(advance(2));
        return advance(lastBytesLength);
    }

    /** The length of the bytes that {@link #nextBytesAddress} or {@link #nextShortBytesAddress} returned last. */
    public int lastBytesLength() {
        return lastBytesLength;
    }

    /** A copy of the next bytes. */
    public byte[] getByteArray() {
        long address = nextBytesAddress();
        return RawMemory.toArray(address, lastBytesLength);
    }

    /** A copy of the next bytes, which have a u16 length. */
    Bytes getShortBytes() {
        long address = nextShortBytesAddress();
        return Bytes.of(RawMemory.toArray(address, lastBytesLength));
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
