package io.synap.replication.files;

import io.synap.protocol.memory.NativeHeap;
import io.synap.protocol.memory.RawMemory;

/** A growable range of native memory for file I/O, initially zero, with its checksum. It must be closed. Confined to one thread at a time. */
public final class FileIoBuffer implements AutoCloseable {
    private long address;
    private long bytes;
    private Checksum checksum;

    public FileIoBuffer(long bytes) {
        this.address = NativeHeap.allocate(bytes);
        this.bytes = bytes;
        this.checksum = new Checksum(address, bytes);
    }

    public long address() {
        return address;
    }

    public long bytes() {
        return bytes;
    }

    /** A checksum whose window is this memory. It must be created again after the buffer grows. */
    public Checksum checksum() {
        return checksum;
    }

    /** Grows to at least this many bytes and keeps the first ones; the address may change. */
    public void grow(long wanted, long keep) {
        if (wanted <= bytes) {
            return;
        }
        long larger = NativeHeap.allocate(wanted);
        RawMemory.copy(address, larger, keep);
        NativeHeap.free(address);
        address = larger;
        bytes = wanted;
        checksum = new Checksum(larger, wanted);
    }

    /** Frees the memory. Closing it again has no effect. */
    @Override
    public void close() {
        if (bytes != 0) {
            NativeHeap.free(address);
            bytes = 0;
        }
    }
}
