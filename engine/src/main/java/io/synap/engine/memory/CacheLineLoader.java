package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;

/**
 * Prefetches several cache lines in parallel. Confined to one thread.
 *
 * <p>Java has no prefetch instruction, and a plain read occupies the processor's reorder window until its data arrives.
 * The addresses are therefore collected first, and then read in a loop that does nothing else.
 */
public final class CacheLineLoader {
    public static final int LINE_BYTES = 64;

    private final long[] lines;
    private int count;
    /** Stores a result of the reads, so that the compiler does not remove them. */
    @SuppressWarnings("unused")
    private long blackhole;

    public CacheLineLoader(int linesMax) {
        lines = new long[linesMax];
    }

    /** Adds the line of an address, which must be mapped until {@link #load}. */
    public void add(long address) {
        lines[count++] = address;
    }

    /** Loads the collected cache lines and clears the list. */
    public void load() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += RawMemory.getByte(lines[i]);
        }
        blackhole += sum;
        count = 0;
    }
}
