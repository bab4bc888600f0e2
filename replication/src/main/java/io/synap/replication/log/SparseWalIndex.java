package io.synap.replication.log;

import io.synap.replication.history.ShardSequenceVector;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sparse index from sequences to log positions, so that a tailer does not need to read a whole segment to find its
 * start. Thread-safe. This is only an optimisation: without marks, tailers start at the beginning of a segment.
 */
final class SparseWalIndex {
    /** The minimum distance between marks; a shorter one would not save enough reading. */
    static final long DISTANCE_BYTES = 1 << 20;

    /** Each mark uses about 600 bytes. */
    private static final int MARKS_MAX = 1024;

    private static final int RECENT_MARKS_MAX = 128;

    /** A position, and the sequences of everything before it. */
    record Mark(WalPosition position, ShardSequenceVector sequences) {}

    /** Guarded by this. */
    private final TreeMap<WalPosition, ShardSequenceVector> marks = new TreeMap<>();

    /** The positions at which the last polls have ended, oldest first. Guarded by this. */
    private final ArrayDeque<Mark> recentMarks = new ArrayDeque<>();

    /** Stores a position for a short time, however near the others are. */
    synchronized void addRecent(WalPosition position, long[] sequences) {
        recentMarks.add(new Mark(position, ShardSequenceVector.of(sequences)));
        if (recentMarks.size() > RECENT_MARKS_MAX) {
            recentMarks.remove();
        }
    }

    /** Stores a position, unless there is one nearby. */
    synchronized void add(WalPosition position, long[] sequences) {
        if (isNear(marks.floorKey(position), position) || isNear(position, marks.ceilingKey(position))) {
            return;
        }
        marks.put(position, ShardSequenceVector.of(sequences));
        if (marks.size() > MARKS_MAX) {
            marks.pollFirstEntry();
        }
    }

    private static boolean isNear(@Nullable WalPosition low, @Nullable WalPosition high) {
        return low != null
                && high != null
                && low.segment() == high.segment()
                && high.offset() - low.offset() < DISTANCE_BYTES;
    }

    /** Returns the last mark from which a reader finds all operations after these sequences; null if there is none. */
    synchronized @Nullable Mark lastWithin(ShardSequenceVector sequences) {
        Mark last = lastSparseMarkWithin(sequences);
        for (Mark recent : recentMarks) {
            if ((last == null || recent.position().compareTo(last.position()) > 0)
                    && recent.sequences().isWithin(sequences)) {
                last = recent;
            }
        }
        return last;
    }

    private @Nullable Mark lastSparseMarkWithin(ShardSequenceVector sequences) {
        for (Map.Entry<WalPosition, ShardSequenceVector> entry :
                marks.descendingMap().entrySet()) {
            if (entry.getValue().isWithin(sequences)) {
                return new Mark(entry.getKey(), entry.getValue());
            }
        }
        return null;
    }
}
