package io.synap.engine.memory;

/** A separate range of memory outside the pool, for temporary use. Confined to its owner. */
public final class ScratchMemoryRegion implements AutoCloseable {
    private final long address;
    private final long bytes;

    private ScratchMemoryRegion(long address, long bytes) {
        this.address = address;
        this.bytes = bytes;
    }

    /** Maps at least this many bytes. */
    public static ScratchMemoryRegion map(long bytes) {
        long alignedBytes = (bytes + PagePool.PAGE_BYTES - 1) & -PagePool.PAGE_BYTES;
        return new ScratchMemoryRegion(MmapSyscalls.map(alignedBytes, PagePool.PAGE_BYTES), alignedBytes);
    }

    public long address() {
        return address;
    }

    /** The size in bytes. */
    public long bytes() {
        return bytes;
    }

    @Override
    public void close() {
        MmapSyscalls.unmap(address, bytes);
    }
}
