package io.synap.engine.tiering;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The runs of a room, in the order of their offsets. Confined to its shard's lock. Their chunks are numbered from 0 across all runs.
 */
public final class RoomRuns {
    private final RunOutlineReader reader = new RunOutlineReader();
    /** Removed runs before {@link #first} are null. */
    private final List<@Nullable SealedRun> runs = new ArrayList<>();

    private int first;
    /** The offset of the oldest event; -1 until it is needed. */
    private long firstOffset = -1;

    // The sums over all runs.
    private long length;
    private long bytes;
    private long usedBytes;

    /** The number of events. */
    public long length() {
        return length;
    }

    /** Their size, as retention counts it. */
    public long bytes() {
        return bytes;
    }

    /** The logical size of the outlines. */
    public long usedBytes() {
        return usedBytes;
    }

    /** The last index below {@code count} that passes a test which holds up to some index; -1 if there is none. */
    static int last(int count, IntPredicate test) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (test.test(middle)) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    public int size() {
        return runs.size() - first;
    }

    public SealedRun get(int at) {
        return Objects.requireNonNull(runs.get(first + at));
    }

    /** The number of chunks before a run. */
    public int chunksBefore(SealedRun run) {
        return (int) (run.firstChunk - get(0).firstChunk);
    }

    /** The index of the last run that starts at or before an offset; -1 if there is none. */
    public int runOf(long offset) {
        return last(size(), at -> get(at).layout.baseOffset() <= offset);
    }

    public SealedRun runOfChunk(int chunk) {
        return get(chunk == 0 ? 0 : last(size(), at -> chunksBefore(get(at)) <= chunk));
    }

    /** The last chunk that starts at or before an offset; -1 if there is none. */
    public int chunkOf(long offset) {
        int at = runOf(offset);
        return at < 0 ? -1 : chunksBefore(get(at)) + get(at).chunkOf(offset);
    }

    /** The last chunk whose first event passes a test, even if that event is removed; -1 if there is none. */
    public int lastChunk(Predicate<RunOutlineReader> test) {
        int at = last(size(), each -> reader.of(get(each), 0).next() && test.test(reader));
        if (at < 0) {
            return -1;
        }
        SealedRun run = get(at);
        return chunksBefore(run)
                + last(run.chunkCount, chunk -> reader.of(run, chunk).next() && test.test(reader));
    }

    public long firstOffset() {
        if (firstOffset < 0) {
            for (reader.of(get(0), 0); firstOffset < 0 && reader.next(); ) {
                firstOffset = get(0).isRemoved(reader.index) ? -1 : reader.offset;
            }
        }
        return firstOffset;
    }

    /** The number of events before a chunk. */
    public long lengthBefore(int chunk) {
        SealedRun run = runOfChunk(chunk);
        long before = 0;
        for (int at = 0; get(at) != run; at++) {
            before += get(at).count;
        }
        for (int at = chunk - chunksBefore(run) - 1; at >= 0; at--) {
            before += run.count(at);
        }
        return before;
    }

    public void add(SealedRun run) {
        run.firstChunk = size() == 0 ? 0 : get(size() - 1).firstChunk + get(size() - 1).chunkCount;
        runs.add(run);
        count(run, 1);
    }

    /** Removes the first run, or any run without events. */
    public void remove(SealedRun run) {
        count(run, -1);
        if (run != get(0)) {
            runs.remove(first + runOf(run.layout.baseOffset()));
            return;
        }
        runs.set(first++, null);
        if (first > size()) {
            runs.subList(0, first).clear();
            first = 0;
        }
    }

    private void count(SealedRun run, int sign) {
        length += (long) sign * run.count;
        bytes += sign * run.bytes;
        usedBytes += sign * run.usedBytes();
        firstOffset = -1;
    }

    /** Events of this size were removed from a run. */
    public void removed(int events, long eventBytes) {
        length -= events;
        bytes -= eventBytes;
        firstOffset = -1;
    }

    /** A chunk was removed from a run. */
    public void chunkRemoved(SealedRun run) {
        if (run == get(0)) {
            run.firstChunk++;
            return;
        }
        for (int at = size() - 1; get(at) != run; at--) {
            get(at).firstChunk--;
        }
    }

    /** Sorts the runs of an image; returns the lowest allowed offset of the next chunk. */
    public long sort() {
        runs.sort(Comparator.comparingLong(
                run -> Objects.requireNonNull(run).layout.baseOffset()));
        long chunks = 0;
        long next = 0;
        for (int at = 0; at < size(); at++) {
            SealedRun run = get(at);
            if (run.layout.baseOffset() < next) {
                throw new IllegalStateException("image: runs of a room contradict each other");
            }
            run.firstChunk = chunks;
            chunks += run.chunkCount;
            next = run.layout.lastOffset() + 1;
        }
        return next;
    }
}
