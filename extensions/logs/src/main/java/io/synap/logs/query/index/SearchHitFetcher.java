package io.synap.logs.query.index;

import io.synap.client.error.SynapClientException;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.error.ErrorCode;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records that a search has found from their room. The search names the next ones in advance, so an event is read once for
 * all of them, also if the times of many events overlap. Confined to one thread.
 */
final class SearchHitFetcher {
    private static final int PREFETCH_RECORDS_MIN = 128;
    private static final int PREFETCH_RECORDS_MAX = 8192;

    /** Of the JSON of the records that are decoded in advance. Their objects take several times as much. */
    private static final int PREFETCHED_BYTES_MAX = 2 << 20;

    private record PrefetchedRecord(Found record, int bytes) {}

    private final LogProjectRooms rooms;
    /** The indexes of the records that are not decoded yet, by the offsets of their events. */
    private final Map<Long, BitSet> expected = new HashMap<>();

    private final Map<Long, PrefetchedRecord> prefetched = new HashMap<>();
    private long prefetchedBytes;
    private long decodedRecords;
    private long decodedBytes;

    SearchHitFetcher(LogProjectRooms rooms) {
        this.rooms = rooms;
    }

    /** The number of records to prefetch. It starts low, because most searches want few. */
    int prefetchCount() {
        long fitting = PREFETCHED_BYTES_MAX * decodedRecords / Math.max(1, decodedBytes);
        return Math.clamp(Math.min(3 * decodedRecords, fitting), PREFETCH_RECORDS_MIN, PREFETCH_RECORDS_MAX);
    }

    /** Names the places that {@link #get} is asked for next, in place of those named before. */
    void expect(List<Long> positions) {
        expected.clear();
        prefetched.clear();
        prefetchedBytes = 0;
        for (long position : positions) {
            expected.computeIfAbsent(position / LuceneDocumentBuilder.PLACES, _ -> new BitSet())
                    .set((int) (position % LuceneDocumentBuilder.PLACES));
        }
    }

    /** Null if it was removed meanwhile. */
    @Nullable
    Found get(long position) {
        long offset = position / LuceneDocumentBuilder.PLACES;
        BitSet indexes = expected.get(offset);
        int index = (int) (position % LuceneDocumentBuilder.PLACES);
        if (indexes != null && indexes.get(index)) {
            BitSet toDecode = new BitSet();
            toDecode.set(index);
            if (prefetchedBytes < PREFETCHED_BYTES_MAX) {
                toDecode.or(indexes);
            }
            indexes.andNot(toDecode);
            decode(offset, toDecode);
        }
        PrefetchedRecord found = prefetched.remove(position);
        if (found == null) {
            return null;
        }
        prefetchedBytes -= found.bytes();
        return found.record();
    }

    private void decode(long offset, BitSet indexes) {
        try {
            LogRecordQuery.recordsOf(rooms.project(), rooms.records().get(offset), indexes, (record, bytes) -> {
                prefetched.put(offset * LuceneDocumentBuilder.PLACES + record.index(), new PrefetchedRecord(record, bytes));
                prefetchedBytes += bytes;
                decodedBytes += bytes;
                decodedRecords++;
            });
        } catch (SynapClientException e) {
            if (!e.is(ErrorCode.EVENT_NOT_FOUND) && !e.is(ErrorCode.ROOM_NOT_FOUND)) {
                throw e;
            }
        }
    }
}
