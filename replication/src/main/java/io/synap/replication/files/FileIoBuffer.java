package io.synap.replication.files;

import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.RawMemory;

/** A growable range of native memory for file I/O, initially zero, with its checksum. It must be closed. Confined to one thread at a time. */
public final class FileIoBuffer implements AutoCloseable {
    private long address;
    private long bytes;
    private Crc32cChecksum checksum;

    public FileIoBuffer(long bytes) {
        this.address = MallocAllocator.allocate(bytes);
        this.bytes = bytes;
        this.checksum = new Crc32cChecksum(address, bytes);
    }

    public long address() {
        return address;
    }

    public long bytes() {
        return bytes;
    }

    /** A checksum whose window is this memory. It must be created again after the buffer grows. */
    public Crc32cChecksum checksum() {
        return checksum;
    }

    /** Grows to at least {@code minBytes}, and preserves the first {@code preservedBytes}. The address may change. */
    public void grow(long minBytes, long preservedBytes) {
        if (minBytes <= bytes) {
            return;
        }
        long larger = MallocAllocator.allocate(minBytes);
        RawMemory.copy(address, larger, preservedBytes);
        MallocAllocator.free(address);
        address = larger;
        bytes = minBytes;
        checksum = new Crc32cChecksum(larger, minBytes);
    }

    /** Frees the memory. Closing it again has no effect. */
    @Override
    public void close() {
        if (bytes != 0) {
            MallocAllocator.free(address);
            bytes = 0;
        }
    }
}
