package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnit;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The chunks of a {@link StreamRoom}, in the order of their offsets. Confined to its shard's lock. */
abstract sealed class RoomChunks extends CopyOnWriteUnit permits StreamRoom {
    /** The minimum capacity for chunks, which an empty room keeps. */
    private static final int CHUNKS_KEPT_MAX = 8;

    private @Nullable StreamEventChunk[] chunks = new StreamEventChunk[1];
    private int first;
    private int end;

    /** The last chunk that starts at or before an offset; -1 if there is none. */
    int chunkOf(long offset) {
        int low = first;
        int high = end - 1;
        if (low <= high && chunk(high - first).baseOffset <= offset) {
            return high - first;
        }
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (chunk(middle - first).baseOffset <= offset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high - first;
    }

    /** The last chunk whose first event's id is not above this one; -1 if there is none. */
    int chunkOfId(long millis, long number) {
        int low = 0;
        int high = chunkCount() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (StoredStreamEvent.compareId(chunk(middle).firstEvent(), millis, number) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    /** The number of blocks that contain its events. */
    public int chunkCount() {
        return end - first;
    }

    /** A chunk by its index, oldest first. */
    StreamEventChunk chunk(int at) {
        StreamEventChunk chunk = chunks[first + at];
        if (chunk == null) {
            throw new IllegalStateException("a room has no chunk " + at);
        }
        return chunk;
    }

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

    void removeChunk(int at) {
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
