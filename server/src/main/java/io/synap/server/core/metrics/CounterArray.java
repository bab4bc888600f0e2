package io.synap.server.core.metrics;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * An array of counters. Any thread can read it. It is written either by one thread with {@link #addOwned}, which is a
 * plain add, or by any thread with {@link #addShared}; never use both.
 */
public final class CounterArray {
    private static final VarHandle CELL = MethodHandles.arrayElementVarHandle(long[].class);

    private final long[] cells;

    public CounterArray(int count) {
        this.cells = new long[count];
    }

    /** Adds without an atomic instruction. Other threads see complete values, possibly a little later. */
    public void addOwned(int index, long amount) {
        CELL.setOpaque(cells, index, cells[index] + amount);
    }

    void addShared(int index, long amount) {
        CELL.getAndAdd(cells, index, amount);
    }

    public long get(int index) {
        return (long) CELL.getOpaque(cells, index);
    }
}
