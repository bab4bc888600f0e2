package io.synap.engine.tiering;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Finds the sealed events that may have a correlation_id or a causation_id, by the tables of hashes in the outlines. Confined to its
 * shard's lock.
 */
public final class SealedCauseIndex<R> {
    /** The runs that one slice of a search enters. */
    private static final int RUNS_PER_SLICE = 512;

    /** An event whose id has the hash that is searched. */
    public record Candidate<R>(R room, long offset) {}

    /** The candidates of one slice of a search. */
    public static final class Slice<R> {
        private final NavigableMap<Long, Candidate<R>> candidates = new TreeMap<>();
        private long lastPlace = Long.MAX_VALUE;

        /** By their position among the shard's appends. The caller removes those that it has checked. */
        public NavigableMap<Long, Candidate<R>> candidates() {
            return candidates;
        }

        /** No candidate up to this position is missing. */
        public long lastPlace() {
            return lastPlace;
        }
    }

    /** The runs with a table, and their rooms. No two events of a shard have the same position. */
    private final TreeMap<SealedRun, R> rooms = new TreeMap<>(Comparator.comparingLong(run -> run.firstPlace));

    private final Predicate<R> isSearched;
    private final RunOutlineReader reader = new RunOutlineReader();

    public SealedCauseIndex(Predicate<R> isSearched) {
        this.isSearched = isSearched;
    }

    public void add(R room, SealedRun run) {
        if (run.layout.causes() > 0) {
            rooms.put(run, room);
        }
    }

    public void remove(SealedRun run) {
        if (run.layout.causes() > 0) {
            rooms.remove(run);
        }
    }

    public void clear() {
        rooms.clear();
    }

    /** The first candidates after a position that have a {@link SealedRun#causeKey}. */
    public Slice<R> search(long key, long after, int most) {
        Slice<R> slice = new Slice<>();
        int entered = 0;
        for (Map.Entry<SealedRun, R> entry : rooms.entrySet()) {
            SealedRun run = entry.getKey();
            if (run.firstPlace > slice.lastPlace) {
                break;
            }
            if (run.firstPlace > after && ++entered > RUNS_PER_SLICE) {
                slice.lastPlace = run.firstPlace - 1;
            } else if (run.lastPlace > after && isSearched.test(entry.getValue())) {
                search(entry.getValue(), run, key, after, Math.max(1, most), slice);
            }
        }
        return slice;
    }

    private void search(R room, SealedRun run, long key, long after, int most, Slice<R> slice) {
        int start = run.firstPlace > after
                ? 0
                : Math.max(
                        0,
                        RoomRuns.last(run.chunkCount, at -> reader.of(run, at).place() <= after));
        long least = key | run.firstIndex(start);
        int causes = run.layout.causes();
        int chunk = -1;
        for (int at = RoomRuns.last(causes, each -> run.cause(each) < least) + 1;
                at < causes && (run.cause(at) & ~SealedRun.INDEX_MASK) == key;
                at++) {
            int index = (int) (run.cause(at) & SealedRun.INDEX_MASK);
            if (run.isRemoved(index)) {
                continue;
            }
            chunk = moveTo(run, chunk, index);
            if (reader.place() > slice.lastPlace) {
                return;
            }
            if (reader.place() > after) {
                slice.candidates.put(reader.place(), new Candidate<>(room, reader.offset));
            }
            if (slice.candidates.size() > most) {
                slice.lastPlace = slice.candidates.pollLastEntry().getKey() - 1;
            }
        }
    }

    /** Moves the reader forward to an existing event; returns its chunk. */
    private int moveTo(SealedRun run, int current, int index) {
        int chunk = RoomRuns.last(run.chunkCount, at -> run.firstIndex(at) <= index);
        if (chunk != current) {
            reader.of(run, chunk);
        }
        while (reader.index < index) {
            if (!reader.next()) {
                throw new IllegalStateException("the outline of the run " + run.id + " lacks an event");
            }
        }
        return chunk;
    }
}
