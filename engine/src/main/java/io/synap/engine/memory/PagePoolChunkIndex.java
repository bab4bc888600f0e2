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
    PagePoolChunk chunkOf(long address) {
        int index = Arrays.binarySearch(bases, 0, size, PagePoolChunk.baseOf(address));
        if (index < 0) {
            throw new IllegalArgumentException("not an address of this pool");
        }
        return chunks[index];
    }

    void add(PagePoolChunk chunk) {
        if (size == bases.length) {
            bases = Arrays.copyOf(bases, 2 * size);
            chunks = Arrays.copyOf(chunks, 2 * size);
        }
        int index = -Arrays.binarySearch(bases, 0, size, chunk.base) - 1;
        System.arraycopy(bases, index, bases, index + 1, size - index);
        System.arraycopy(chunks, index, chunks, index + 1, size - index);
        bases[index] = chunk.base;
        chunks[index] = chunk;
        size++;
        mapped.add(chunk.base);
    }

    /** Removes a chunk and waits for lock-free readers, so that the chunk can be unmapped. */
    void remove(PagePoolChunk chunk) {
        mapped.remove(chunk.base);
        int index = Arrays.binarySearch(bases, 0, size, chunk.base);
        size--;
        System.arraycopy(bases, index + 1, bases, index, size - index);
        System.arraycopy(chunks, index + 1, chunks, index, size - index);
    }

    void unmapAll() {
        for (int i = 0; i < size; i++) {
            mapped.remove(bases[i]);
            MmapSyscalls.unmap(bases[i], PagePoolChunk.BYTES);
        }
        size = 0;
    }
}
