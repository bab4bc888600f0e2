package io.synap.engine.memory;

import io.synap.protocol.memory.RawMemory;

/**
 * Loads several cache lines at the same time. Confined to one thread.
 *
 * <p>Java has no instruction to prefetch, and a plain read stays in the processor's window until its data arrives. So the addresses are
 * collected first, and then read in a loop that does nothing else.
 */
public final class CacheLineLoader {
    public static final int LINE_BYTES = 64;

    private final long[] lines;
    private int count;
    /** Stores a result of the reads, so that the compiler does not remove them. */
    @SuppressWarnings("unused")
    private long used;

    public CacheLineLoader(int linesMax) {
        lines = new long[linesMax];
    }

    /** Adds the line of an address, which must be mapped until {@link #load}. */
    public void add(long address) {
        lines[count++] = address;
    }

    /** Loads the lines, and removes them. */
    public void load() {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += RawMemory.getByte(lines[i]);
        }
        used += sum;
        count = 0;
    }
}
