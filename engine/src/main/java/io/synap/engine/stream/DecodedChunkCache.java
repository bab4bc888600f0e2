package io.synap.engine.stream;

import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.tiering.HistoryFileOutlineReader;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.List;

/**
 * An LRU cache of a shard's sealed chunks, which are runs of events that were moved to history files on disk. A decoded
 * event has its header and, instead of its fields, a reference into the file.
 *
 * <p>Confined to its shard's lock, and not part of the replicated state. An event's address is valid until
 * {@link #CHUNKS_MAX} other chunks were used.
 */
final class DecodedChunkCache {
    /** The position of the field count in a {@link StoredStreamEvent}. */
    private static final int FIELD_COUNT_OFFSET = 7;

    private static final int CHUNKS_MAX = 8;
    private static final int EVENT_BYTES_MAX =
            StoredStreamEvent.HEADER_BYTES_MAX + SealedEventReference.BYTES + StreamEventChunk.SLOT_BYTES;

    private final SlabAllocator slab;
    private final HistoryFileOutlineReader reader = new HistoryFileOutlineReader();
    /** The cached chunks, least recently used first. */
    private final List<StreamEventChunk> chunks = new ArrayList<>();

    DecodedChunkCache(PagePool pool) {
        this.slab = new SlabAllocator(pool);
    }

    /** Returns the chunk with this index in a history file, and decodes it on a miss. */
    StreamEventChunk get(StreamRoom room, SealedHistoryFile file, int chunkIndex) {
        long baseOffset = file.baseOffset(chunkIndex);
        for (int i = chunks.size() - 1; i >= 0; i--) {
            StreamEventChunk chunk = chunks.get(i);
            if (chunk.historyFile == file && chunk.baseOffset == baseOffset) {
                chunks.add(chunks.remove(i));
                return chunk;
            }
        }
        if (chunks.size() == CHUNKS_MAX) {
            slab.free(chunks.removeFirst().block);
        }
        chunks.add(decode(room, file, chunkIndex));
        return chunks.getLast();
    }

    private StreamEventChunk decode(StreamRoom room, SealedHistoryFile file, int chunkIndex) {
        StreamEventChunk chunk =
                new StreamEventChunk(room, file.baseOffset(chunkIndex), /* holdsRetainedDeadLetters= */ false);
        chunk.historyFile = file;
        // Only two block sizes are used, so that the slab needs few pages.
        int capacity = file.count(chunkIndex) <= 64 ? 64 : StreamEventChunk.EVENTS_MAX;
        chunk.open(slab, reader.of(file, chunkIndex).millis, capacity * EVENT_BYTES_MAX);
        while (reader.next()) {
            if (!file.isRemoved(reader.index)) {
                int flags = reader.flags | StoredStreamEvent.SEALED;
                int length = StoredStreamEvent.headerLength(flags) + SealedEventReference.BYTES;
                long event = chunk.reserve(slab, length, reader.offset, reader.millis);
                StoredStreamEvent.putHeader(event, flags, reader.number, reader.time(), reader.appendPosition());
                // Marks the field count as unknown, so that reading it fails.
                RawMemory.putByte(event + FIELD_COUNT_OFFSET, (byte) (StoredStreamEvent.STORED_FIELD_COUNT_MAX + 1));
                SealedEventReference.write(event, file, reader.position, reader.length, reader.index);
                chunk.commit(event);
            }
        }
        return chunk;
    }

    /** Removes an event from a decoded chunk, after it was marked as removed in its history file. */
    void remove(StreamEventChunk chunk, int index) {
        chunk.remove(slab, index);
    }

    void clear() {
        chunks.forEach(chunk -> slab.free(chunk.block));
        chunks.clear();
    }
}
