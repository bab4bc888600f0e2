package io.synap.engine.image;

import java.util.Arrays;

/**
 * A part of a shard's state that an image (a point-in-time snapshot) saves as a whole: a page of messages, a chunk of a
 * stream, or an object's metadata. Each open image has a reusable slot index and a mark, which is its unique,
 * increasing serial number. Confined to its shard's lock.
 *
 * <p>The unit's owner registers it with {@link CopyOnWriteUnitRegistry#add}, calls
 * {@link CopyOnWriteUnitRegistry#beforeChange} before each change, and {@link CopyOnWriteUnitRegistry#remove} when it
 * is removed. Alternatively, {@link CopyOnWriteUnitRegistry#detach} takes it out of the live state, and lets the owner
 * free it later, incrementally.
 */
public abstract class CopyOnWriteUnit {
    private static final long[] NO_MARKS = {};

    /** The index in the registry; -1 if it is not registered. */
    int registryIndex = -1;

    /**
     * The mark (serial number) of the newest image when the unit was detached. Later images do not contain the unit.
     */
    long detachedAtMark = Long.MAX_VALUE;

    /**
     * For each image slot, the mark of the last image that has already saved this unit, or was opened before the unit
     * existed.
     */
    private long[] marks = NO_MARKS;

    /** The maximum number of bytes that {@link #writeTo} adds. */
    protected abstract long imageBytes();

    /** Writes the current content of the unit to an image. */
    protected abstract void writeTo(ShardImageBuffer target);

    /**
     * Returns the mark of the last image that contains this unit (see {@link CopyOnWriteUnitRegistry#lastImage});
     * Long.MAX_VALUE until it is detached. A detached unit stays unchanged for the images that were open then. An owner
     * that detaches many units at once overrides this method.
     */
    protected long lastImage() {
        return detachedAtMark;
    }

    boolean isMarked(int slot, long mark) {
        return slot < marks.length && marks[slot] == mark;
    }

    void mark(int slot, long mark) {
        if (slot >= marks.length) {
            marks = Arrays.copyOf(marks, slot + 1);
        }
        marks[slot] = mark;
    }
}
