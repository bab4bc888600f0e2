package io.synap.engine.image;

import java.util.Arrays;

/**
 * A part of a shard's state that an image saves as a whole: a page of messages, a chunk of a room, a description.
 * Confined to its shard's lock.
 *
 * <p>Its owner registers it with {@link CopyOnWriteUnitRegistry#add}, calls {@link CopyOnWriteUnitRegistry#beforeChange} before each change, and
 * {@link CopyOnWriteUnitRegistry#remove} when it is removed; or {@link CopyOnWriteUnitRegistry#setAside} to free it later in small steps.
 */
public abstract class CopyOnWriteUnit {
    private static final long[] NONE = {};

    /** The index in the registry; -1 if it is not registered. */
    int at = -1;

    /** The unit is not a part of images with a greater mark than this. */
    long gone = Long.MAX_VALUE;

    private long[] marks = NONE;

    /** The maximum number of bytes that {@link #writeTo} adds. */
    protected abstract long imageBytes();

    /** Writes the current content of the unit to an image. */
    protected abstract void writeTo(ShardImageBuffer target);

    /**
     * The last image with the unit, see {@link CopyOnWriteUnitRegistry#lastImage}; all images until it is detached. A
     * unit that was detached stays unchanged for the images that were open then. An owner that detaches many units
     * at once returns it here.
     */
    protected long lastImage() {
        return gone;
    }

    boolean isMarked(int place, long mark) {
        return place < marks.length && marks[place] == mark;
    }

    void mark(int place, long mark) {
        if (place >= marks.length) {
            marks = Arrays.copyOf(marks, place + 1);
        }
        marks[place] = mark;
    }
}
