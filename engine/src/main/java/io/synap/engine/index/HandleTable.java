package io.synap.engine.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Finds objects by small numbers, which it assigns and reuses. Confined to its shard's lock. */
public final class HandleTable<T> {
    private @Nullable Object[] things = new Object[16];
    private int end;
    private int[] free = new int[16];
    private int freeCount;

    /** The number for the next object. */
    public int next() {
        if (freeCount > 0) {
            return free[--freeCount];
        }
        if (end == things.length) {
            things = Arrays.copyOf(things, 2 * end);
        }
        return end++;
    }

    /** All numbers are below this one. */
    public int end() {
        return end;
    }

    public void put(int number, T thing) {
        things[number] = thing;
    }

    /** Null when there is none. */
    @SuppressWarnings("unchecked") // Only put fills it.
    @Nullable
    public T get(long number) {
        return number < 0 || number >= end ? null : (T) things[(int) number];
    }

    public void remove(int number) {
        things[number] = null;
        if (freeCount == free.length) {
            free = Arrays.copyOf(free, 2 * freeCount);
        }
        free[freeCount++] = number;
    }

    public void clear() {
        things = new Object[16];
        end = 0;
        freeCount = 0;
    }
}
