package io.synap.engine.tiering;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The history files of a room (a stream), in offset order. A history file holds the fields of old events on disk, and
 * its outline describes those events in memory. The chunks of events are numbered from 0 across all files. Confined to
 * its shard's lock.
 */
public final class RoomHistoryFiles {
    private final HistoryFileOutlineReader reader = new HistoryFileOutlineReader();
    /** The files. The entries before {@link #firstIndex} were removed and are null. */
    private final List<@Nullable SealedHistoryFile> files = new ArrayList<>();

    private int firstIndex;
    /** The offset of the oldest event; -1 until it is needed. */
    private long firstOffset = -1;

    // The totals of all files.
    private long length;
    private long bytes;
    private long usedBytes;

    /** The number of events. */
    public long length() {
        return length;
    }

    /** Returns the size of the events, as retention counts it. */
    public long bytes() {
        return bytes;
    }

    /** The logical size of the outlines. */
    public long usedBytes() {
        return usedBytes;
    }

    /**
     * Returns the last index below {@code count} that passes the test, or -1. This is a binary search: the test must be
     * true up to some index, and false after it.
     */
    static int lastMatching(int count, IntPredicate test) {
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
        return files.size() - firstIndex;
    }

    public SealedHistoryFile get(int index) {
        return Objects.requireNonNull(files.get(firstIndex + index));
    }

    /** Returns the number of chunks before a file. */
    public int chunksBefore(SealedHistoryFile file) {
        return (int) (file.firstChunk - get(0).firstChunk);
    }

    /** Returns the index of the last file that starts at or before an offset, or -1. */
    public int fileIndexOf(long offset) {
        return lastMatching(size(), index -> get(index).layout.baseOffset() <= offset);
    }

    public SealedHistoryFile fileOfChunk(int chunk) {
        return get(chunk == 0 ? 0 : lastMatching(size(), index -> chunksBefore(get(index)) <= chunk));
    }

    /** The last chunk that starts at or before an offset; -1 if there is none. */
    public int chunkOf(long offset) {
        int index = fileIndexOf(offset);
        return index < 0 ? -1 : chunksBefore(get(index)) + get(index).chunkOf(offset);
    }

    /** The last chunk whose first event passes a test, even if that event is removed; -1 if there is none. */
    public int lastChunk(Predicate<HistoryFileOutlineReader> test) {
        int index =
                lastMatching(size(), candidate -> reader.of(get(candidate), 0).next() && test.test(reader));
        if (index < 0) {
            return -1;
        }
        SealedHistoryFile file = get(index);
        return chunksBefore(file)
                + lastMatching(file.chunkCount, chunk -> reader.of(file, chunk).next() && test.test(reader));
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
        SealedHistoryFile file = fileOfChunk(chunk);
        long eventCount = 0;
        for (int index = 0; get(index) != file; index++) {
            eventCount += get(index).count;
        }
        for (int index = chunk - chunksBefore(file) - 1; index >= 0; index--) {
            eventCount += file.count(index);
        }
        return eventCount;
    }

    public void add(SealedHistoryFile file) {
        file.firstChunk = size() == 0 ? 0 : get(size() - 1).firstChunk + get(size() - 1).chunkCount;
        files.add(file);
        updateTotals(file, 1);
    }

    /** Removes the first file, the last file, or any file without events. */
    public void remove(SealedHistoryFile file) {
        updateTotals(file, -1);
        if (file != get(0)) {
            files.remove(firstIndex + fileIndexOf(file.layout.baseOffset()));
            return;
        }
        files.set(firstIndex++, null);
        // Compacts the list once the removed entries outnumber the live ones.
        if (firstIndex > size()) {
            files.subList(0, firstIndex).clear();
            firstIndex = 0;
        }
    }

    /** Undoes {@link #remove}. The file still has its chunk number. */
    public void reinsert(SealedHistoryFile file) {
        int index = fileIndexOf(file.layout.baseOffset()) + 1;
        updateTotals(file, 1);
        if (index > 0) {
            files.add(firstIndex + index, file);
            return;
        }
        if (firstIndex == 0) {
            // Leaves space at the front, because the rollback of a trim inserts many files there.
            firstIndex = files.size() + 1;
            files.addAll(0, Collections.nCopies(firstIndex, null));
        }
        files.set(--firstIndex, file);
    }

    /** Replaces this many consecutive files from an index on with one file. */
    public void replace(int index, int count, SealedHistoryFile merged) {
        merged.firstChunk = get(index).firstChunk;
        for (int at = index; at < index + count; at++) {
            updateTotals(get(at), -1);
        }
        files.subList(firstIndex + index + 1, firstIndex + index + count).clear();
        files.set(firstIndex + index, merged);
        updateTotals(merged, 1);
        for (int at = index + 1; at < size(); at++) {
            get(at).firstChunk = get(at - 1).firstChunk + get(at - 1).chunkCount;
        }
    }

    private void updateTotals(SealedHistoryFile file, int sign) {
        length += (long) sign * file.count;
        bytes += sign * file.bytes;
        usedBytes += sign * file.usedBytes();
        firstOffset = -1;
    }

    /** Updates the totals after events were removed from a file ({@code events} is negative) or restored. */
    public void onEventsChanged(int events, long eventBytes) {
        length += events;
        bytes += eventBytes;
        firstOffset = -1;
    }

    /** Renumbers the chunks after one was removed from a file ({@code change} is -1) or restored (1). */
    public void onChunksChanged(SealedHistoryFile file, int change) {
        if (file == get(0)) {
            // Chunk numbers are relative to the first file, so raising its base lowers the numbers of all later files.
            file.firstChunk -= change;
            return;
        }
        for (int index = size() - 1; get(index) != file; index--) {
            get(index).firstChunk += change;
        }
    }

    /** Sorts the files after a restore, and returns the lowest allowed offset of the next chunk. */
    public long sort() {
        files.sort(Comparator.comparingLong(
                file -> Objects.requireNonNull(file).layout.baseOffset()));
        long chunks = 0;
        long nextOffsetMin = 0;
        for (int index = 0; index < size(); index++) {
            SealedHistoryFile file = get(index);
            if (file.layout.baseOffset() < nextOffsetMin) {
                throw new IllegalStateException("image: history files of a room overlap");
            }
            file.firstChunk = chunks;
            chunks += file.chunkCount;
            nextOffsetMin = file.layout.lastOffset() + 1;
        }
        return nextOffsetMin;
    }
}
