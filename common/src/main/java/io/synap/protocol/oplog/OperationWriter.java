package io.synap.protocol.oplog;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.lang.ref.Reference;

/**
 * Writes operations whose value is a body of several fields. Confined to its owner, which reuses it. The result of
 * {@link #end} is valid until the next {@link #begin}.
 *
 * <p>Numbers are little-endian; bytes are a u32 length, then the bytes. {@link OperationBodyReader} reads them.
 */
public final class OperationWriter {
    private static final int RETAINED_BUFFER_BYTES_MAX = 1 << 20;

    private final NativeBuffer buffer;
    private long baseAddress;
    private long usedBytes;
    private long bodyOffset;

    public OperationWriter() {
        this(new NativeBuffer(4 * 1024));
    }

    OperationWriter(NativeBuffer buffer) {
        this.buffer = buffer;
    }

    /** Starts with a small buffer, because allocating a large one takes longer than writing an operation. */
    static OperationWriter forOneOperation() {
        return new OperationWriter(new NativeBuffer(256));
    }

    /** Starts an operation on a name in native memory. */
    public OperationWriter begin(byte type, int flags, long name, int nameLength, long deadline, long argument) {
        buffer.releaseIfLargerThan(RETAINED_BUFFER_BYTES_MAX);
        usedBytes = 0;
        long target = reserve(EncodedOperation.PREFIX_BYTES_MAX + (long) nameLength);
        long at = EncodedOperation.putPrefix(target, type, flags, nameLength, 0, deadline, argument);
        RawMemory.copy(name, at, nameLength);
        usedBytes = at + nameLength - target;
        bodyOffset = usedBytes;
        return this;
    }

    /** Starts an operation without flags on a name in native memory. */
    public OperationWriter begin(byte type, long name, int nameLength) {
        return begin(type, /* flags= */ 0, name, nameLength, /* deadline= */ 0, /* argument= */ 0);
    }

    /** Starts an operation without flags. */
    public OperationWriter begin(byte type, Bytes name) {
        return begin(type, /* flags= */ 0, name, /* deadline= */ 0, /* argument= */ 0);
    }

    OperationWriter begin(byte type, int flags, Bytes name, long deadline, long argument) {
        begin(type, flags, 0, 0, deadline, argument);
        // The prefix was written without the name's length, so the length is set here.
        long target = reserve((long) name.length());
        EncodedOperation.putPrefix(baseAddress, type, flags, name.length(), 0, deadline, argument);
        name.copyTo(target);
        usedBytes += name.length();
        bodyOffset = usedBytes;
        return this;
    }

    /** Sets a flag that adds no field to the header of the operation. */
    OperationWriter addFlag(int flag) {
        EncodedOperation.addFlag(baseAddress, flag);
        return this;
    }

    public OperationWriter putByte(int value) {
        RawMemory.putByte(reserve(1), (byte) value);
        usedBytes++;
        return this;
    }

    public OperationWriter putInt(int value) {
        RawMemory.putInt(reserve(4), value);
        usedBytes += 4;
        return this;
    }

    public OperationWriter putLong(long value) {
        RawMemory.putLong(reserve(8), value);
        usedBytes += 8;
        return this;
    }

    public OperationWriter putBytes(long address, int length) {
        long target = reserve(4L + length);
        RawMemory.putInt(target, length);
        RawMemory.copy(address, target + 4, length);
        usedBytes += 4L + length;
        return this;
    }

    /** Writes bytes without their length. */
    public OperationWriter putRaw(long address, int length) {
        RawMemory.copy(address, reserve(length), length);
        usedBytes += length;
        return this;
    }

    /** Writes the start of an event's field, see {@link StreamEventFieldFormat}; the value follows with {@link #putRaw}. */
    public OperationWriter putFieldHead(int code, long name, int nameLength, int valueLength) {
        long target = reserve((long) StreamEventFieldFormat.FIELD_OVERHEAD_BYTES_MAX + nameLength);
        usedBytes += StreamEventFieldFormat.putFieldHeader(target, code, name, nameLength, valueLength) - target;
        return this;
    }

    public OperationWriter putBytes(Bytes bytes) {
        long target = reserve(4L + bytes.length());
        RawMemory.putInt(target, bytes.length());
        bytes.copyTo(target + 4);
        usedBytes += 4L + bytes.length();
        return this;
    }

    /** Writes at most 65,535 bytes, with a u16 length. */
    public OperationWriter putShortBytes(Bytes bytes) {
        long target = reserve(2L + bytes.length());
        RawMemory.putShort(target, (short) bytes.length());
        bytes.copyTo(target + 2);
        usedBytes += 2L + bytes.length();
        return this;
    }

    /** Returns the write offset from the start of the operation, for {@link #patchInt}. */
    public long position() {
        return usedBytes;
    }

    /** Overwrites an int at a position from {@link #position}. */
    public void patchInt(long position, int value) {
        RawMemory.putInt(baseAddress + position, value);
    }

    /** The body's length so far, in bytes. */
    public long bodyBytes() {
        return usedBytes - bodyOffset;
    }

    /** Ends the operation and returns its address. */
    public long end() {
        EncodedOperation.setValueLength(baseAddress, (int) (usedBytes - bodyOffset));
        return baseAddress;
    }

    /** The length of the whole finished operation in bytes. */
    public int length() {
        return (int) usedBytes;
    }

    /** Copies the finished operation to another address; returns its length in bytes. */
    int copyTo(long target) {
        try {
            RawMemory.copy(baseAddress, target, usedBytes);
            return length();
        } finally {
            // The buffer's memory lives as long as the writer is reachable.
            Reference.reachabilityFence(this);
        }
    }

    private long reserve(long bytes) {
        baseAddress = buffer.ensureCapacity(usedBytes + bytes, usedBytes);
        return baseAddress + usedBytes;
    }
}
