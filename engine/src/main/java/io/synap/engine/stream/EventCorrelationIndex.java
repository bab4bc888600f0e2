package io.synap.engine.stream;

import io.synap.engine.index.HandleTable;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RunRangeCollector;
import io.synap.engine.tiering.SealedCauseIndex;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.tiering.RunCacheMissException;
import java.util.Map;

/**
 * Finds events of a shard's rooms in database 0 by their correlation_id and their causation_id, in the order in which they were
 * appended. Confined to its shard's lock. It can be rebuilt from the events, so images do not contain it. It may
 * contain removed events until their chunk is freed; queries skip them.
 */
final class EventCorrelationIndex {
    /** An event is identified by its chunk's number and its offset within the chunk. */
    private static final int WITHIN_BITS = 9;

    private static final long WITHIN_MASK = (1L << WITHIN_BITS) - 1;
    /** The items that a query scans per event that it may return. */
    private static final int SCANNED_PER_EVENT = 4;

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

    /** Returns how many items were added. */
    int add(StreamEventChunk chunk, long event) {
        int items = 0;
        long place = StoredStreamEvent.place(event);
        long payload = ((long) chunk.number << WITHIN_BITS) | (StoredStreamEvent.offset(event) - chunk.baseOffset);
        if (cursor.of(event).seek(StreamEventFieldFormat.CORRELATION_ID)) {
            correlations.insert(cursor.valueHash(seed), place, payload);
            items++;
        }
        if (cursor.of(event).seek(StreamEventFieldFormat.CAUSATION_ID)) {
            causations.insert(cursor.valueHash(seed), place, payload);
            items++;
        }
        return items;
    }

    /** Returns how many items were removed. */
    int remove(long event) {
        int items = 0;
        long place = StoredStreamEvent.place(event);
        if (cursor.of(event).seek(StreamEventFieldFormat.CORRELATION_ID)
                && correlations.remove(cursor.valueHash(seed), place)) {
            items++;
        }
        if (cursor.of(event).seek(StreamEventFieldFormat.CAUSATION_ID)
                && causations.remove(cursor.valueHash(seed), place)) {
            items++;
        }
        return items;
    }

    /** Searches a field of the events in memory and of the sealed ones, see {@link ShardStreamStore#correlated}. */
    long find(int field, long id, int length, long after, int most, ShardRunTable runs, RoomEventSink sink) {
        OrderedIndex index = field == StreamEventFieldFormat.CORRELATION_ID ? correlations : causations;
        long hash = StreamEventFieldCursor.hash(id, length, seed);
        long key = SealedRun.causeKey(field, StreamEventFieldCursor.hash(id, length, 0));
        SealedCauseIndex.Slice<StreamRoom> sealed = runs.causes.search(key, after, most);
        long place = after;
        int found = 0;
        for (int looked = 0; ; looked++) {
            long inMemory = index.seek(hash, place + 1, item) && item.major == hash ? item.minor : Long.MAX_VALUE;
            Map.Entry<Long, SealedCauseIndex.Candidate<StreamRoom>> candidate =
                    sealed.candidates().firstEntry();
            long next = candidate == null ? inMemory : Math.min(inMemory, candidate.getKey());
            if (next > sealed.lastPlace()) {
                return sealed.lastPlace();
            } else if (next == Long.MAX_VALUE) {
                return -1;
            } else if (found == most || looked >= (long) most * SCANNED_PER_EVENT) {
                return place;
            }
            StreamRoom room;
            long event;
            // A sealed event is also in the index until its chunk is freed.
            if (candidate != null && candidate.getKey() == next) {
                room = candidate.getValue().room();
                event = runs.fields.read(room.event(candidate.getValue().offset()));
                if (event == 0 && found == 0) {
                    throw miss(sealed);
                } else if (event == 0) {
                    return place;
                }
                sealed.candidates().remove(next);
            } else {
                StreamEventChunk chunk = chunks.get(item.payload >>> WITHIN_BITS);
                room = chunk == null || chunk.dropped || chunk.room.database() != 0 ? null : chunk.room;
                event = chunk == null ? 0 : chunk.find(chunk.baseOffset + (item.payload & WITHIN_MASK));
            }
            place = next;
            if (room != null && event != 0 && cursor.of(event).seek(field) && cursor.valueIs(id, length)) {
                found++;
                sink.event(room, event);
            }
        }
    }

    /** The miss for the next candidates. */
    private static RunCacheMissException miss(SealedCauseIndex.Slice<StreamRoom> sealed) {
        RunRangeCollector ranges = new RunRangeCollector();
        for (SealedCauseIndex.Candidate<StreamRoom> each : sealed.candidates().values()) {
            if (!ranges.isFull()) {
                SealedEventReference.collect(each.room().event(each.offset()), ranges);
            }
        }
        return ranges.miss();
    }

    /** Removes everything, after its nodes were freed. */
    void forget() {
        correlations.forget();
        causations.forget();
    }
}
