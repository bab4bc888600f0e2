package io.synap.engine.tiering;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Finds the sealed events (those moved to history files) that may have a given correlation_id or causation_id. Confined
 * to its shard's lock.
 *
 * <p>Each file has a sorted in-memory table of <em>cause entries</em>: 48 bits of the id's hash, followed by the
 * event's 16-bit index in the file. Results are ordered by <em>append position</em>, which orders the events of all
 * rooms in the shard. A search returns them in bounded slices.
 */
public final class SealedCauseIndex<R> {
    /** The maximum number of further history files that one slice of a search visits. */
    private static final int FILES_PER_SLICE = 512;

    /** An event whose id has the hash that is searched. */
    public record Candidate<R>(R room, long offset) {}

    /** The candidates of one slice of a search. */
    public static final class Slice<R> {
        private final NavigableMap<Long, Candidate<R>> candidates = new TreeMap<>();
        private long lastAppendPosition = Long.MAX_VALUE;

        /** Returns the candidates by append position. The caller removes the candidates that it has checked. */
        public NavigableMap<Long, Candidate<R>> candidates() {
            return candidates;
        }

        /** Returns the append position up to which the candidates are complete. */
        public long lastAppendPosition() {
            return lastAppendPosition;
        }
    }

    /**
     * The files that have cause entries, with their rooms, ordered by their first append position, which is unique in a
     * shard.
     */
    private final TreeMap<SealedHistoryFile, R> rooms =
            new TreeMap<>(Comparator.comparingLong(file -> file.firstAppendPosition));

    private final Predicate<R> isSearched;
    private final HistoryFileOutlineReader reader = new HistoryFileOutlineReader();

    public SealedCauseIndex(Predicate<R> isSearched) {
        this.isSearched = isSearched;
    }

    public void add(R room, SealedHistoryFile file) {
        if (file.layout.causes() > 0) {
            rooms.put(file, room);
        }
    }

    public void remove(SealedHistoryFile file) {
        if (file.layout.causes() > 0) {
            rooms.remove(file);
        }
    }

    public void clear() {
        rooms.clear();
    }

    /** The first candidates after a position that have a {@link SealedHistoryFile#causeKey}. */
    public Slice<R> search(long key, long afterPosition, int limit) {
        Slice<R> slice = new Slice<>();
        int visited = 0;
        for (Map.Entry<SealedHistoryFile, R> entry : rooms.entrySet()) {
            SealedHistoryFile file = entry.getKey();
            if (file.firstAppendPosition > slice.lastAppendPosition) {
                break;
            }
            if (file.firstAppendPosition > afterPosition && ++visited > FILES_PER_SLICE) {
                slice.lastAppendPosition = file.firstAppendPosition - 1;
            } else if (file.lastAppendPosition > afterPosition && isSearched.test(entry.getValue())) {
                search(entry.getValue(), file, key, afterPosition, Math.max(1, limit), slice);
            }
        }
        return slice;
    }

    private void search(R room, SealedHistoryFile file, long key, long afterPosition, int limit, Slice<R> slice) {
        // Find the chunk that contains afterPosition, then binary-search for the first entry with this hash from that
        // chunk on.
        int start = file.firstAppendPosition > afterPosition
                ? 0
                : Math.max(
                        0,
                        RoomHistoryFiles.lastMatching(
                                file.chunkCount, at -> reader.of(file, at).appendPosition() <= afterPosition));
        long lowerBound = key | file.firstIndex(start);
        int causes = file.layout.causes();
        int chunk = -1;
        for (int at = RoomHistoryFiles.lastMatching(causes, probe -> file.cause(probe) < lowerBound) + 1;
                at < causes && (file.cause(at) & ~SealedHistoryFile.INDEX_MASK) == key;
                at++) {
            int index = (int) (file.cause(at) & SealedHistoryFile.INDEX_MASK);
            if (file.isRemoved(index)) {
                continue;
            }
            chunk = moveTo(file, chunk, index);
            if (reader.appendPosition() > slice.lastAppendPosition) {
                return;
            }
            if (reader.appendPosition() > afterPosition) {
                slice.candidates.put(reader.appendPosition(), new Candidate<>(room, reader.offset));
            }
            // Drop the latest candidate, and end the slice just before it.
            if (slice.candidates.size() > limit) {
                slice.lastAppendPosition = slice.candidates.pollLastEntry().getKey() - 1;
            }
        }
    }

    /** Moves the reader forward to an existing event; returns its chunk. */
    private int moveTo(SealedHistoryFile file, int current, int index) {
        int chunk = RoomHistoryFiles.lastMatching(file.chunkCount, at -> file.firstIndex(at) <= index);
        if (chunk != current) {
            reader.of(file, chunk);
        }
        while (reader.index < index) {
            if (!reader.next()) {
                throw new IllegalStateException("the outline of history file " + file.id + " lacks an event");
            }
        }
        return chunk;
    }
}
