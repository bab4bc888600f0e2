package io.synap.engine.stream;

import io.synap.engine.index.HandleTable;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.tiering.HistoryFileRangeCollector;
import io.synap.engine.tiering.SealedCauseIndex;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import java.util.Map;

/**
 * Finds events of a shard's rooms in database 0 by their correlation_id and their causation_id, in the order in which they were
 * appended. Confined to its shard's lock. It can be rebuilt from the events, so images do not contain it. It may
 * contain removed events until their chunk is freed; queries skip them.
 */
final class EventCorrelationIndex {
    /** An event is identified by its chunk's number and its offset within the chunk. */
    private static final int CHUNK_OFFSET_BITS = 9;

    private static final long CHUNK_OFFSET_MASK = (1L << CHUNK_OFFSET_BITS) - 1;
    /** The items that a query scans per event that it may return. */
    private static final int SCANNED_PER_EVENT = 4;

    /** Maps (hash of the id, append position) to the event's chunk and offset, as does {@link #causations}. */
    private final OrderedIndex correlations;

    private final OrderedIndex causations;
    private final long seed;
    private final HandleTable<StreamEventChunk> chunks;
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final OrderedIndex.Item item = new OrderedIndex.Item();

    EventCorrelationIndex(SlabAllocator nodes, long seed, HandleTable<StreamEventChunk> chunks) {
        this.correlations = new OrderedIndex(nodes);
        this.causations = new OrderedIndex(nodes);
        this.seed = seed;
        this.chunks = chunks;
    }

    /**
     * Indexes an event by its correlation_id and causation_id, and returns the number of index items added (0 to 2).
     */
    int add(StreamEventChunk chunk, long event) {
        int items = 0;
        long position = StoredStreamEvent.appendPosition(event);
        long payload =
                ((long) chunk.number << CHUNK_OFFSET_BITS) | (StoredStreamEvent.offset(event) - chunk.baseOffset);
        if (cursor.of(event).seek(StreamEventFieldFormat.CORRELATION_ID)) {
            correlations.insert(cursor.valueHash(seed), position, payload);
            items++;
        }
        if (cursor.of(event).seek(StreamEventFieldFormat.CAUSATION_ID)) {
            causations.insert(cursor.valueHash(seed), position, payload);
            items++;
        }
        return items;
    }

    /** Removes an event from both indexes, and returns the number of index items removed. */
    int remove(long event) {
        int items = 0;
        long position = StoredStreamEvent.appendPosition(event);
        if (cursor.of(event).seek(StreamEventFieldFormat.CORRELATION_ID)
                && correlations.remove(cursor.valueHash(seed), position)) {
            items++;
        }
        if (cursor.of(event).seek(StreamEventFieldFormat.CAUSATION_ID)
                && causations.remove(cursor.valueHash(seed), position)) {
            items++;
        }
        return items;
    }

    /**
     * Passes events whose field equals the id to the sink, see {@link ShardStreamStore#findByCorrelationId}. It merges the
     * matches in memory with the sealed ones (those in history files) by append position, which orders the events of
     * all rooms in the shard.
     *
     * @return the append position to continue after, or -1 if there are no more matches
     */
    long find(
            int field,
            long id,
            int length,
            long afterPosition,
            int limit,
            ShardHistoryFileTable files,
            RoomEventSink sink) {
        OrderedIndex index = field == StreamEventFieldFormat.CORRELATION_ID ? correlations : causations;
        long hash = StreamEventFieldCursor.hash(id, length, seed);
        // Sealed events are indexed by a hash with the fixed seed 0, which is the same on every replica.
        long sealedIndexKey = SealedHistoryFile.causeKey(field, StreamEventFieldCursor.hash(id, length, 0));
        SealedCauseIndex.Slice<StreamRoom> sealed = files.causes.search(sealedIndexKey, afterPosition, limit);
        long position = afterPosition;
        int matchCount = 0;
        for (int scanned = 0; ; scanned++) {
            long inMemoryPosition =
                    index.seek(hash, position + 1, item) && item.major == hash ? item.minor : Long.MAX_VALUE;
            Map.Entry<Long, SealedCauseIndex.Candidate<StreamRoom>> candidate =
                    sealed.candidates().firstEntry();
            long nextPosition = candidate == null ? inMemoryPosition : Math.min(inMemoryPosition, candidate.getKey());
            // The slice of sealed candidates is complete only up to this position, so the next call continues there.
            if (nextPosition > sealed.lastAppendPosition()) {
                return sealed.lastAppendPosition();
            } else if (nextPosition == Long.MAX_VALUE) {
                return -1;
            } else if (matchCount == limit || scanned >= (long) limit * SCANNED_PER_EVENT) {
                return position;
            }
            StreamRoom room;
            long event;
            // A sealed event is also in the index until its chunk is freed.
            if (candidate != null && candidate.getKey() == nextPosition) {
                room = candidate.getValue().room();
                event = files.fieldReader.read(room.event(candidate.getValue().offset()));
                // 0 means that the event's file range is not cached. Return the matches so far or, if there are none,
                // request the range.
                if (event == 0 && matchCount == 0) {
                    throw cacheMiss(sealed);
                } else if (event == 0) {
                    return position;
                }
                sealed.candidates().remove(nextPosition);
            } else {
                StreamEventChunk chunk = chunks.get(item.payload >>> CHUNK_OFFSET_BITS);
                room = chunk == null || chunk.dropped || chunk.room.database() != 0 ? null : chunk.room;
                event = chunk == null ? 0 : chunk.find(chunk.baseOffset + (item.payload & CHUNK_OFFSET_MASK));
            }
            position = nextPosition;
            // Both indexes store only hashes, so the id itself is compared here.
            if (room != null && event != 0 && cursor.of(event).seek(field) && cursor.valueIs(id, length)) {
                matchCount++;
                sink.event(room, event);
            }
        }
    }

    /** Returns the cache miss that requests the file ranges of the next candidates. */
    private static HistoryFileCacheMissException cacheMiss(SealedCauseIndex.Slice<StreamRoom> sealed) {
        HistoryFileRangeCollector ranges = new HistoryFileRangeCollector();
        for (SealedCauseIndex.Candidate<StreamRoom> candidate :
                sealed.candidates().values()) {
            if (!ranges.isFull()) {
                SealedEventReference.collect(candidate.room().event(candidate.offset()), ranges);
            }
        }
        return ranges.toCacheMiss();
    }

    /** Resets the indexes. Their nodes must already be freed. */
    void reset() {
        correlations.clearWithoutFreeing();
        causations.clearWithoutFreeing();
    }
}
