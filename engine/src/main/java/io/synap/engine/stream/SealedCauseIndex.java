package io.synap.engine.stream;

import io.synap.protocol.tiering.RunCacheMissException;
import java.util.Comparator;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the sealed events that may have a correlation_id or a causation_id, by the tables of hashes in the outlines. Confined to its
 * shard's lock.
 */
final class SealedCauseIndex {
    /** The runs that one slice of a search enters. */
    private static final int RUNS_PER_SLICE = 512;

    /** An event whose id has the hash that is searched. */
    record Candidate(StreamRoom room, long offset) {
        long event() {
            return room.event(offset);
        }
    }

    /** The candidates of one slice of a search, by their position among the shard's appends. */
    static final class Slice {
        final TreeMap<Long, Candidate> candidates = new TreeMap<>();
        /** No candidate up to this position is missing. */
        long lastPlace = Long.MAX_VALUE;

        /** The miss for the next candidates. */
        RunCacheMissException miss() {
            RunRangeCollector ranges = new RunRangeCollector();
            for (Candidate each : candidates.values()) {
                if (!ranges.isFull()) {
                    ranges.add(each.event());
                }
            }
            return ranges.miss();
        }
    }

    /** The runs with a table. No two events of a shard have the same position. */
    private final TreeSet<SealedRun> runs = new TreeSet<>(Comparator.comparingLong(run -> run.firstPlace));

    private final RunOutlineReader reader = new RunOutlineReader();

    void add(SealedRun run) {
        if (run.layout.causes() > 0) {
            runs.add(run);
        }
    }

    void remove(SealedRun run) {
        if (run.layout.causes() > 0) {
            runs.remove(run);
        }
    }

    void clear() {
        runs.clear();
    }

    /** The first candidates after a position, in database 0. */
    Slice search(int field, long id, int length, long after, int most) {
        Slice slice = new Slice();
        long key = SealedRun.causeKey(field, StreamEventFieldCursor.hash(id, length, 0));
        int entered = 0;
        for (SealedRun run : runs) {
            if (run.firstPlace > slice.lastPlace) {
                break;
            }
            if (run.firstPlace > after && ++entered > RUNS_PER_SLICE) {
                slice.lastPlace = run.firstPlace - 1;
            } else if (run.lastPlace > after && run.room.database() == 0) {
                search(run, key, after, Math.max(1, most), slice);
            }
        }
        return slice;
    }

    private void search(SealedRun run, long key, long after, int most, Slice slice) {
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
                slice.candidates.put(reader.place(), new Candidate(run.room, reader.offset));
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
