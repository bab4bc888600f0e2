package io.synap.engine.image;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Implements copy-on-write snapshots (images) for a shard's data other than keys. That data is divided into units, such
 * as pages of messages. Before a unit changes, it is copied to each open image that has not read it yet. Confined to
 * the shard's lock.
 *
 * <p>Each open image has a reusable slot index and a mark, which is its unique, increasing serial number. For each
 * slot, a unit stores the mark of the last image that has read it, so the unit alone shows whether it must be saved
 * before a change. An added unit gets the marks of all open images, because they do not contain it. Units keep their
 * index until they are removed, so an image can read them in slices without missing any.
 */
public final class CopyOnWriteUnitRegistry {
    /** Receives a unit that is about to change and that this image has not read yet. */
    public interface Reader {
        void save(CopyOnWriteUnit unit);
    }

    private @Nullable CopyOnWriteUnit[] units = new CopyOnWriteUnit[16];

    /** The index after the highest element of {@code units} that has been used. */
    private int unitsEnd;

    private int[] freeIndexes = new int[16];
    private int freeCount;

    private @Nullable Reader[] readers = new Reader[4];

    /** The mark of the open image in each slot. */
    private long[] marks = new long[4];

    private int openCount;
    private long lastMark;
    private long writingMark = Long.MAX_VALUE;

    /** The mark of the newest image. Data that is detached at this point is not part of any later image. */
    public long lastImage() {
        return lastMark;
    }

    /** Whether an image with this mark or a lower mark is still open. */
    public boolean hasOpenImage(long upToMark) {
        return hasOpenImage(0, upToMark);
    }

    /** The mark of the image to which a unit is being written; otherwise Long.MAX_VALUE. */
    long writingMark() {
        return writingMark;
    }

    /** Whether an image is open whose mark is above {@code afterMark} and at most {@code upToMark}. */
    boolean hasOpenImage(long afterMark, long upToMark) {
        for (int slot = 0; openCount > 0 && slot < readers.length; slot++) {
            if (readers[slot] != null && marks[slot] > afterMark && marks[slot] <= upToMark) {
                return true;
            }
        }
        return false;
    }

    public void add(CopyOnWriteUnit unit) {
        if (freeCount > 0) {
            unit.registryIndex = freeIndexes[--freeCount];
        } else {
            if (unitsEnd == units.length) {
                units = Arrays.copyOf(units, 2 * unitsEnd);
            }
            unit.registryIndex = unitsEnd++;
        }
        units[unit.registryIndex] = unit;
        for (int slot = 0; openCount > 0 && slot < readers.length; slot++) {
            if (readers[slot] != null) {
                unit.mark(slot, marks[slot]);
            }
        }
    }

    /** Removes a unit. Call {@link #beforeChange} first. */
    public void remove(CopyOnWriteUnit unit) {
        units[unit.registryIndex] = null;
        if (freeCount == freeIndexes.length) {
            freeIndexes = Arrays.copyOf(freeIndexes, 2 * freeCount);
        }
        freeIndexes[freeCount++] = unit.registryIndex;
        unit.registryIndex = -1;
    }

    /**
     * Detaches a unit from the live state. It must stay unchanged from then on, so no image has to copy it. Call
     * {@link #remove} as soon as {@link #isNeeded} returns false.
     */
    public void detach(CopyOnWriteUnit unit) {
        unit.detachedAtMark = lastMark;
    }

    /** Whether an image still has to read a unit that was detached. */
    public boolean isNeeded(CopyOnWriteUnit unit) {
        for (int slot = 0; openCount > 0 && slot < readers.length; slot++) {
            if (readers[slot] != null && isUnsaved(unit, slot)) {
                return true;
            }
        }
        return false;
    }

    /** Must be called before each change of the unit. */
    public void beforeChange(CopyOnWriteUnit unit) {
        if (openCount > 0) {
            save(unit);
        }
    }

    private void save(CopyOnWriteUnit unit) {
        for (int slot = 0; slot < readers.length; slot++) {
            Reader reader = readers[slot];
            if (reader != null && isUnsaved(unit, slot)) {
                writingMark = marks[slot];
                reader.save(unit);
                writingMark = Long.MAX_VALUE;
                unit.mark(slot, marks[slot]);
            }
        }
    }

    /**
     * Whether the image in this slot still needs the unit: it has not read the unit, and was opened before any detach
     * of it.
     */
    private boolean isUnsaved(CopyOnWriteUnit unit, int slot) {
        // unit.lastImage() is the mark of the newest image that contains the unit.
        return !unit.isMarked(slot, marks[slot]) && marks[slot] <= unit.lastImage();
    }

    /** Opens an image; returns its slot. */
    public int open(Reader reader) {
        int slot = 0;
        while (slot < readers.length && readers[slot] != null) {
            slot++;
        }
        if (slot == readers.length) {
            readers = Arrays.copyOf(readers, 2 * slot);
            marks = Arrays.copyOf(marks, 2 * slot);
        }
        readers[slot] = reader;
        marks[slot] = ++lastMark;
        openCount++;
        return slot;
    }

    public void close(int slot) {
        readers[slot] = null;
        openCount--;
    }

    /**
     * Adds the image's next units to a slice until it has this size, including large values.
     *
     * @param from the position to continue from: 0, or the result of the last call
     * @return the position for the next call, or -1 at the end
     */
    public int read(int slot, int from, ShardImageBuffer slice, long bytesMax) {
        int index = from;
        while (index < unitsEnd) {
            CopyOnWriteUnit unit = units[index];
            if (unit != null && isUnsaved(unit, slot)) {
                if (slice.heldBytes() >= bytesMax) {
                    return index;
                }
                writingMark = marks[slot];
                slice.ensure(unit.imageBytes());
                unit.writeTo(slice);
                writingMark = Long.MAX_VALUE;
                unit.mark(slot, marks[slot]);
            }
            index++;
        }
        return -1;
    }

    /** The maximum number of bytes that {@link #write} adds. */
    public long bytesOf(CopyOnWriteUnit unit) {
        return unit.imageBytes();
    }

    /** Writes a unit to an image. */
    public void write(CopyOnWriteUnit unit, ShardImageBuffer target) {
        unit.writeTo(target);
    }

    /** Removes everything, before a shard is restored. */
    public void clear() {
        units = new CopyOnWriteUnit[16];
        unitsEnd = 0;
        freeCount = 0;
    }
}
