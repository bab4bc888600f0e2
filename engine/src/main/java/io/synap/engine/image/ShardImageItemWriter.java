package io.synap.engine.image;

import io.synap.protocol.memory.RawMemory;

/**
 * Writes an item of an image field by field, in the format that {@link io.synap.protocol.oplog.OperationBodyReader} reads.
 * {@link CopyOnWriteUnit#imageBytes} has reserved space for it. Confined to its owner.
 */
public final class ShardImageItemWriter {
    private long position;

    ShardImageItemWriter(long target) {
        position = target;
    }

    /** The address for the next field. */
    public long position() {
        return position;
    }

    public ShardImageItemWriter putByte(int value) {
        RawMemory.putByte(position, (byte) value);
        position++;
        return this;
    }

    public ShardImageItemWriter putInt(int value) {
        RawMemory.putInt(position, value);
        position += 4;
        return this;
    }

    public ShardImageItemWriter putLong(long value) {
        RawMemory.putLong(position, value);
        position += 8;
        return this;
    }

    public ShardImageItemWriter putLongs(long... values) {
        for (long value : values) {
            putLong(value);
        }
        return this;
    }

    /** Writes the length as an i32, then the bytes. */
    public ShardImageItemWriter putBytes(byte[] bytes) {
        putInt(bytes.length);
        RawMemory.copy(bytes, 0, position, bytes.length);
        position += bytes.length;
        return this;
    }

    /** Like {@link #putBytes(byte[])}, from native memory. */
    public ShardImageItemWriter putBytes(long address, int length) {
        putInt(length);
        RawMemory.copy(address, position, length);
        position += length;
        return this;
    }
}
