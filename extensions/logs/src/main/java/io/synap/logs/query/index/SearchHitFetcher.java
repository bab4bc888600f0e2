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
    private static final int AHEAD_MIN = 128;
    private static final int AHEAD_MAX = 8192;

    /** Of the JSON of the records that are decoded in advance. Their objects take several times as much. */
    private static final int HELD_BYTES_MAX = 2 << 20;

    private record Held(Found record, int bytes) {}

    private final LogProjectRooms rooms;
    /** The indexes of the records that are not decoded yet, by the offsets of their events. */
    private final Map<Long, BitSet> expected = new HashMap<>();

    private final Map<Long, Held> held = new HashMap<>();
    private long heldBytes;
    private long decodedRecords;
    private long decodedBytes;

    SearchHitFetcher(LogProjectRooms rooms) {
        this.rooms = rooms;
    }

    /** The number of records to prefetch. It starts low, because most searches want few. */
    int ahead() {
        long fitting = HELD_BYTES_MAX * decodedRecords / Math.max(1, decodedBytes);
        return Math.clamp(Math.min(3 * decodedRecords, fitting), AHEAD_MIN, AHEAD_MAX);
    }

    /** Names the places that {@link #get} is asked for next, in place of those named before. */
    void expect(List<Long> places) {
        expected.clear();
        held.clear();
        heldBytes = 0;
        for (long place : places) {
            expected.computeIfAbsent(place / LuceneDocumentBuilder.PLACES, _ -> new BitSet())
                    .set((int) (place % LuceneDocumentBuilder.PLACES));
        }
    }

    /** Null if it was removed meanwhile. */
    @Nullable
    Found get(long place) {
        long offset = place / LuceneDocumentBuilder.PLACES;
        BitSet indexes = expected.get(offset);
        int index = (int) (place % LuceneDocumentBuilder.PLACES);
        if (indexes != null && indexes.get(index)) {
            BitSet now = new BitSet();
            now.set(index);
            if (heldBytes < HELD_BYTES_MAX) {
                now.or(indexes);
            }
            indexes.andNot(now);
            decode(offset, now);
        }
        Held found = held.remove(place);
        if (found == null) {
            return null;
        }
        heldBytes -= found.bytes();
        return found.record();
    }

    private void decode(long offset, BitSet indexes) {
        try {
            LogRecordQuery.recordsOf(rooms.project(), rooms.records().get(offset), indexes, (record, bytes) -> {
                held.put(offset * LuceneDocumentBuilder.PLACES + record.index(), new Held(record, bytes));
                heldBytes += bytes;
                decodedBytes += bytes;
                decodedRecords++;
            });
        } catch (SynapClientException failed) {
            if (!failed.is(ErrorCode.EVENT_NOT_FOUND) && !failed.is(ErrorCode.ROOM_NOT_FOUND)) {
                throw failed;
            }
        }
    }
}
