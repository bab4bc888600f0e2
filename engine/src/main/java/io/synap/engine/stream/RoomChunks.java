package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealedHistoryFile;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The chunks (blocks of consecutive events) of a {@link StreamRoom}, indexed in offset order. The first
 * {@code sealedChunks} indexes are sealed chunks, which were moved to history files and are decoded on use. The others
 * are in memory, in the array from {@code first} to before {@code end}. Confined to its shard's lock.
 */
abstract sealed class RoomChunks extends CopyOnWriteUnit permits StreamRoom {
    /** An empty room keeps its chunk array only up to this length. */
    private static final int CHUNKS_KEPT_MAX = 8;

    private @Nullable StreamEventChunk[] chunks = new StreamEventChunk[1];
    private int first;
    private int end;

    /** The room's history files, or null if no chunk is sealed. */
    @Nullable
    RoomHistoryFiles historyFiles;

    int sealedChunks;

    /** The last chunk that starts at or before an offset; -1 if there is none. */
    int chunkOf(long offset) {
        int low = sealedChunks;
        int high = chunkCount() - 1;
        if (low <= high && chunk(high).baseOffset <= offset) {
            return high;
        }
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (chunk(middle).baseOffset <= offset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return historyFiles != null && high < sealedChunks ? historyFiles.chunkOf(offset) : high;
    }

    /** The last chunk whose first event's id is not above this one; -1 if there is none. A sealed event counts even if it is removed. */
    int chunkOfId(long millis, long number) {
        int low = sealedChunks;
        int high = chunkCount() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (StoredStreamEvent.compareId(chunk(middle).firstEvent(), millis, number) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return historyFiles != null && high < sealedChunks
                ? historyFiles.lastChunk(event -> event.compareId(millis, number) <= 0)
                : high;
    }

    /** The first chunk whose last event was not appended before this time; {@link #chunkCount} if there is none. */
    int chunkOfTime(long time) {
        int low = historyFiles == null ? 0 : Math.max(0, historyFiles.lastChunk(event -> event.time() < time));
        // Among sealed chunks, the result is the last one that starts before the time, or the one after it.
        int high = low + 1 < sealedChunks ? low + 1 : chunkCount();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (StoredStreamEvent.appendTimeMillis(chunk(middle).lastEvent()) < time) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The number of blocks that contain its events. */
    public int chunkCount() {
        return sealedChunks + end - first;
    }

    /** A chunk by its index, oldest first. */
    StreamEventChunk chunk(int index) {
        if (index < sealedChunks && historyFiles != null) {
            SealedHistoryFile file = historyFiles.fileOfChunk(index);
            return decode(file, index - historyFiles.chunksBefore(file));
        }
        StreamEventChunk chunk = chunks[first + index - sealedChunks];
        if (chunk == null) {
            throw new IllegalStateException("a room has no chunk " + index);
        }
        return chunk;
    }

    /** Returns the decoded chunk with this index in a history file, see {@link DecodedChunkCache}. */
    abstract StreamEventChunk decode(SealedHistoryFile file, int index);

    /** The chunk that contains an offset, or would contain it; there must be a chunk. */
    int chunkIndex(long offset) {
        return chunkOf(offset);
    }

    void addChunk(StreamEventChunk chunk) {
        if (end == chunks.length) {
            if (first > end / 2) {
                System.arraycopy(chunks, first, chunks, 0, end - first);
                Arrays.fill(chunks, end - first, end, null);
                end -= first;
                first = 0;
            } else {
                chunks = Arrays.copyOf(chunks, 2 * end);
            }
        }
        chunks[end++] = chunk;
    }

    /** Undoes {@link #removeChunk}. */
    void insertChunk(int index, StreamEventChunk chunk) {
        int at = index - sealedChunks;
        int count = end - first;
        if (at > 0 || count == 0) {
            addChunk(chunk);
            System.arraycopy(chunks, first + at, chunks, first + at + 1, count - at);
            chunks[first + at] = chunk;
            return;
        }
        if (first == 0) {
            // Leaves space at the front, because the rollback of a trim inserts many chunks there.
            @Nullable StreamEventChunk[] grown = new StreamEventChunk[2 * count];
            System.arraycopy(chunks, 0, grown, count, count);
            chunks = grown;
            first = count;
            end = 2 * count;
        }
        chunks[--first] = chunk;
    }

    /** Removes a chunk that is in memory. */
    void removeChunk(int index) {
        int at = index - sealedChunks;
        if (at == 0) {
            chunks[first++] = null;
        } else {
            System.arraycopy(chunks, first + at + 1, chunks, first + at, end - first - at - 1);
            chunks[--end] = null;
        }
        if (first == end) {
            chunks = chunks.length > CHUNKS_KEPT_MAX ? new StreamEventChunk[1] : chunks;
            first = 0;
            end = 0;
        }
    }

    /** Sorts the chunks after they were added. */
    void sortChunks() {
        Arrays.sort(chunks, first, end, (left, right) -> Long.compare(base(left), base(right)));
    }

    private static long base(@Nullable StreamEventChunk chunk) {
        return chunk == null ? Long.MAX_VALUE : chunk.baseOffset;
    }
}
