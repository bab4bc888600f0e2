package io.synap.engine.tiering;

import io.synap.engine.family.SingleWriterCounter;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The rooms of a shard that may need a <em>seal</em> (moving old events to a history file) or a <em>reseal</em>
 * (rewriting such a file to erase removed events). Confined to its shard's lock, except flags and sizes. It is not part of
 * the replicated state. Rooms are added when they change; those that no longer qualify are dropped when the candidates
 * are listed.
 */
public final class SealCandidates<R> {
    /** Added to the size class of a room that fills a regular file, so that it ranks above all others. */
    public static final long REGULAR_FILE_CLASS = 1L << 62;

    /** A size class keeps this many leading bits of a size, so few appends move a room to another class. */
    private static final int SIZE_CLASS_BITS = 5;

    private final ToLongFunction<R> sealableBytes;
    private final Predicate<R> fillsRegularFile;
    private final Predicate<R> isAboveLimit;
    private final Map<R, Long> sizeClasses = new HashMap<>();
    private final NavigableMap<Long, SequencedSet<R>> bySizeClass = new TreeMap<>();
    private final Set<R> due = new LinkedHashSet<>();
    private final Set<R> resealable = new LinkedHashSet<>();
    private final SingleWriterCounter totalBytes = new SingleWriterCounter();

    private Runnable onDue = () -> {};
    private Runnable onSealableChange = () -> {};
    private volatile boolean isDue;
    private volatile long highestSizeClass;
    private volatile boolean hasResealable;

    /** @param sealableBytes the size by which a room is ranked; 0 if it cannot be sealed */
    public SealCandidates(ToLongFunction<R> sealableBytes, Predicate<R> fillsRegularFile, Predicate<R> isAboveLimit) {
        this.sealableBytes = sealableBytes;
        this.fillsRegularFile = fillsRegularFile;
        this.isAboveLimit = isAboveLimit;
    }

    /** Sets the listener that is called when {@link #isDue} becomes true. */
    public void onDue(Runnable listener) {
        onDue = listener;
    }

    /** Sets the listener that is called at once, and when {@link #hasSealable} has changed. */
    public void onSealableChange(Runnable listener) {
        onSealableChange = listener;
        listener.run();
    }

    private void updateLargest() {
        boolean hadSealable = hasSealable();
        highestSizeClass = bySizeClass.isEmpty() ? 0 : bySizeClass.lastKey();
        if (hadSealable != hasSealable()) {
            onSealableChange.run();
        }
    }

    /** The highest size class of a room; 0 if there is none. */
    public long highestSizeClass() {
        return highestSizeClass;
    }

    /** The sum of the rounded sizes of all rooms. */
    public long totalBytes() {
        return totalBytes.get();
    }

    /** Whether a sealable room may be above its limit. */
    public boolean isDue() {
        return isDue;
    }

    public boolean hasSealable() {
        return highestSizeClass != 0;
    }

    public boolean hasResealable() {
        return hasResealable;
    }

    /** Re-evaluates a room after a change of its events or settings. */
    public void onRoomChanged(R room) {
        long sizeClass = sizeClassOf(room);
        classify(room, sizeClass);
        if (sizeClass != 0 && isAboveLimit.test(room) && due.add(room) && !isDue) {
            isDue = true;
            onDue.run();
        }
    }

    private long sizeClassOf(R room) {
        long bytes = sealableBytes.applyAsLong(room);
        int droppedBits = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(bytes) - SIZE_CLASS_BITS);
        long rounded = bytes >> droppedBits << droppedBits;
        return bytes != 0 && fillsRegularFile.test(room) ? REGULAR_FILE_CLASS + rounded : rounded;
    }

    /** Moves a room to a size class, or removes it for the class 0. */
    private void classify(R room, long sizeClass) {
        long previous = sizeClasses.getOrDefault(room, 0L);
        if (previous == sizeClass) {
            return;
        }
        bySizeClass.computeIfPresent(previous, (_, rooms) -> rooms.remove(room) && rooms.isEmpty() ? null : rooms);
        if (sizeClass == 0) {
            sizeClasses.remove(room);
        } else {
            sizeClasses.put(room, sizeClass);
            bySizeClass.computeIfAbsent(sizeClass, _ -> new LinkedHashSet<>()).add(room);
        }
        totalBytes.add((sizeClass & ~REGULAR_FILE_CLASS) - (previous & ~REGULAR_FILE_CLASS));
        updateLargest();
    }

    /** Records that a history file of the room or of its dead letters contains removed events. */
    public void markResealable(R room) {
        resealable.add(room);
        hasResealable = true;
    }

    /** Returns the rooms that are above their limit. */
    public List<R> due() {
        due.removeIf(isAboveLimit.negate());
        isDue = !due.isEmpty();
        return List.copyOf(due);
    }

    /** Returns a room of the highest size class; null if no room can be sealed. */
    public @Nullable R largest() {
        while (hasSealable()) {
            R room = bySizeClass.lastEntry().getValue().getFirst();
            long sizeClass = sizeClassOf(room);
            if (sizeClass == highestSizeClass) {
                return room;
            }
            classify(room, sizeClass);
        }
        return null;
    }

    public List<R> resealable(Predicate<R> test) {
        resealable.removeIf(test.negate());
        hasResealable = !resealable.isEmpty();
        return List.copyOf(resealable);
    }

    public void remove(R room) {
        classify(room, 0);
        due.remove(room);
        resealable.remove(room);
    }

    public void clear() {
        sizeClasses.clear();
        bySizeClass.clear();
        totalBytes.reset();
        due.clear();
        resealable.clear();
        isDue = false;
        updateLargest();
        hasResealable = false;
    }
}
