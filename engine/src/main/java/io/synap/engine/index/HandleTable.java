package io.synap.engine.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Maps small integer handles to objects, and reuses freed handles. Confined to its shard's lock. */
public final class HandleTable<T> {
    private @Nullable Object[] objects = new Object[16];
    private int end;
    private int[] freeHandles = new int[16];
    private int freeCount;

    /** Allocates a handle for the next object. */
    public int allocate() {
        if (freeCount > 0) {
            return freeHandles[--freeCount];
        }
        if (end == objects.length) {
            objects = Arrays.copyOf(objects, 2 * end);
        }
        return end++;
    }

    /** The exclusive upper bound of all handles. */
    public int end() {
        return end;
    }

    public void put(int handle, T object) {
        objects[handle] = object;
    }

    /** Returns the object with this handle; null if there is none. */
    @SuppressWarnings("unchecked") // Only put fills it.
    @Nullable
    public T get(long handle) {
        return handle < 0 || handle >= end ? null : (T) objects[(int) handle];
    }

    public void remove(int handle) {
        objects[handle] = null;
        if (freeCount == freeHandles.length) {
            freeHandles = Arrays.copyOf(freeHandles, 2 * freeCount);
        }
        freeHandles[freeCount++] = handle;
    }

    public void clear() {
        objects = new Object[16];
        end = 0;
        freeCount = 0;
    }
}
