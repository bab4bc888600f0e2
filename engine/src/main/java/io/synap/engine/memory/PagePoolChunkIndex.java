package io.synap.engine.memory;

import java.util.Arrays;

/**
 * Finds chunks by address. Confined to the {@link PagePool}'s monitor. It is a sorted array, because a map would
 * allocate an object for every lookup.
 */
final class PagePoolChunkIndex {
    final MappedChunkSet mapped = new MappedChunkSet();

    private long[] bases = new long[16];
    private PagePoolChunk[] chunks = new PagePoolChunk[16];
    private int size;

    int size() {
        return size;
    }

    /** The chunk that contains an address. */
    PagePoolChunk of(long address) {
        int at = Arrays.binarySearch(bases, 0, size, PagePoolChunk.baseOf(address));
        if (at < 0) {
            throw new IllegalArgumentException("not an address of this pool");
        }
        return chunks[at];
    }

    void add(PagePoolChunk chunk) {
        if (size == bases.length) {
            bases = Arrays.copyOf(bases, 2 * size);
            chunks = Arrays.copyOf(chunks, 2 * size);
        }
        int at = -Arrays.binarySearch(bases, 0, size, chunk.base) - 1;
        System.arraycopy(bases, at, bases, at + 1, size - at);
        System.arraycopy(chunks, at, chunks, at + 1, size - at);
        bases[at] = chunk.base;
        chunks[at] = chunk;
        size++;
        mapped.add(chunk.base);
    }

    /** Returns when the chunk may be unmapped. */
    void remove(PagePoolChunk chunk) {
        mapped.remove(chunk.base);
        int at = Arrays.binarySearch(bases, 0, size, chunk.base);
        size--;
        System.arraycopy(bases, at + 1, bases, at, size - at);
        System.arraycopy(chunks, at + 1, chunks, at, size - at);
    }

    void unmapAll() {
        for (int i = 0; i < size; i++) {
            mapped.remove(bases[i]);
            MmapSyscalls.unmap(bases[i], PagePoolChunk.BYTES);
        }
        size = 0;
    }
}
