package io.synap.engine.image;

import io.synap.protocol.memory.RawMemory;

/**
 * Writes an item of an image field by field, in the format that {@link io.synap.protocol.operation.OperationBodyReader} reads.
 * {@link CopyOnWriteUnit#imageBytes} has reserved space for it. Confined to its owner.
 */
public final class ShardImageItemWriter {
    private long at;

    ShardImageItemWriter(long target) {
        at = target;
    }

    /** The address for the next field. */
    public long position() {
        return at;
    }

    public ShardImageItemWriter putByte(int value) {
        RawMemory.putByte(at, (byte) value);
        at++;
        return this;
    }

    public ShardImageItemWriter putInt(int value) {
        RawMemory.putInt(at, value);
        at += 4;
        return this;
    }

    public ShardImageItemWriter putLong(long value) {
        RawMemory.putLong(at, value);
        at += 8;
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
        RawMemory.copy(bytes, 0, at, bytes.length);
        at += bytes.length;
        return this;
    }

    /** Like {@link #putBytes(byte[])}, from native memory. */
    public ShardImageItemWriter putBytes(long address, int length) {
        putInt(length);
        RawMemory.copy(address, at, length);
        at += length;
        return this;
    }
}
