package io.synap.engine.image;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * All units of a shard, and the images that read them. Confined to the shard's lock.
 *
 * <p>A unit stores for each image slot the mark of the last image that has read it, so the unit alone shows whether it
 * must be saved before a change. A new unit gets the marks of all open images, because it is not a part of them. Units
 * keep their index until they are removed, so an image can visit them in slices without missing any.
 */
public final class CopyOnWriteUnitRegistry {
    /** Receives a unit that is about to change and that this image has not read yet. */
    public interface Reader {
        void save(CopyOnWriteUnit unit);
    }

    private @Nullable CopyOnWriteUnit[] units = new CopyOnWriteUnit[16];
    private int end;
    private int[] free = new int[16];
    private int freeCount;

    private @Nullable Reader[] readers = new Reader[4];
    private long[] marks = new long[4];
    private int open;
    private long lastMark;
    private long writing = Long.MAX_VALUE;

    /** The latest image. What is detached from now on is not a part of later images. */
    public long lastImage() {
        return lastMark;
    }

    /** Whether an image is still open that was opened no later than this one. */
    public boolean isRead(long image) {
        return isRead(0, image);
    }

    /** The image to which a unit is being written; otherwise the maximum. */
    long writing() {
        return writing;
    }

    /** Whether an image is still open that was opened after the one and no later than the other. */
    boolean isRead(long after, long image) {
        for (int place = 0; open > 0 && place < readers.length; place++) {
            if (readers[place] != null && marks[place] > after && marks[place] <= image) {
                return true;
            }
        }
        return false;
    }

    public void add(CopyOnWriteUnit unit) {
        if (freeCount > 0) {
            unit.at = free[--freeCount];
        } else {
            if (end == units.length) {
                units = Arrays.copyOf(units, 2 * end);
            }
            unit.at = end++;
        }
        units[unit.at] = unit;
        for (int place = 0; open > 0 && place < readers.length; place++) {
            if (readers[place] != null) {
                unit.mark(place, marks[place]);
            }
        }
    }

    /** Removes a unit. Call {@link #beforeChange} first. */
    public void remove(CopyOnWriteUnit unit) {
        units[unit.at] = null;
        if (freeCount == free.length) {
            free = Arrays.copyOf(free, 2 * freeCount);
        }
        free[freeCount++] = unit.at;
        unit.at = -1;
    }

    /**
     * Marks a unit as removed from the state. It must stay unchanged until it is removed here, so no image has to save
     * it. Remove it as soon as {@link #isNeeded} returns false.
     */
    public void setAside(CopyOnWriteUnit unit) {
        unit.gone = lastMark;
    }

    /** Whether an image still has to read a unit that was detached. */
    public boolean isNeeded(CopyOnWriteUnit unit) {
        for (int place = 0; open > 0 && place < readers.length; place++) {
            if (readers[place] != null && isUnsaved(unit, place)) {
                return true;
            }
        }
        return false;
    }

    /** Must be called before each change of the unit. */
    public void beforeChange(CopyOnWriteUnit unit) {
        if (open > 0) {
            save(unit);
        }
    }

    private void save(CopyOnWriteUnit unit) {
        for (int place = 0; place < readers.length; place++) {
            Reader reader = readers[place];
            if (reader != null && isUnsaved(unit, place)) {
                writing = marks[place];
                reader.save(unit);
                writing = Long.MAX_VALUE;
                unit.mark(place, marks[place]);
            }
        }
    }

    private boolean isUnsaved(CopyOnWriteUnit unit, int place) {
        return !unit.isMarked(place, marks[place]) && marks[place] <= unit.lastImage();
    }

    /** Opens an image; returns its slot. */
    public int open(Reader reader) {
        int place = 0;
        while (place < readers.length && readers[place] != null) {
            place++;
        }
        if (place == readers.length) {
            readers = Arrays.copyOf(readers, 2 * place);
            marks = Arrays.copyOf(marks, 2 * place);
        }
        readers[place] = reader;
        marks[place] = ++lastMark;
        open++;
        return place;
    }

    public void close(int place) {
        readers[place] = null;
        open--;
    }

    /**
     * Adds the image's next units to a slice until it has this size, including large values.
     *
     * @param from the position to continue from: 0, or the result of the last call
     * @return the position for the next call, or -1 at the end
     */
    public int read(int place, int from, ShardImageBuffer slice, long bytesMax) {
        int at = from;
        while (at < end) {
            CopyOnWriteUnit unit = units[at];
            if (unit != null && isUnsaved(unit, place)) {
                if (slice.heldBytes() >= bytesMax) {
                    return at;
                }
                writing = marks[place];
                slice.ensure(unit.imageBytes());
                unit.writeTo(slice);
                writing = Long.MAX_VALUE;
                unit.mark(place, marks[place]);
            }
            at++;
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
        end = 0;
        freeCount = 0;
    }
}
