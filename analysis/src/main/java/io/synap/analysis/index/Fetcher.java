package io.synap.analysis.index;

import io.synap.analysis.records.RecordQuery;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.RoomEvent;
import io.synap.protocol.error.ErrorCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/** Reads the records that a search has found from their room, and keeps the last few events. Confined to one thread. */
final class Fetcher {
    private static final int EVENTS_MAX = 64;
    /** Each takes some hundred KB. */
    private static final int DECODED_MAX = 8;
    /** Decoding all records of an event takes about as long as decoding so many one by one. */
    private static final int SINGLE_READS_MAX = 4;

    private static final class Event {
        final @Nullable RoomEvent<byte[]> stored;
        int reads;

        Event(@Nullable RoomEvent<byte[]> stored) {
            this.stored = stored;
        }
    }

    private final ProjectRooms rooms;
    private final LinkedHashMap<Long, Event> events = new LinkedHashMap<>(16, 0.75f, true);
    private final LinkedHashMap<Long, List<Found>> decoded = new LinkedHashMap<>(16, 0.75f, true);

    Fetcher(ProjectRooms rooms) {
        this.rooms = rooms;
    }

    /** Null if it was removed meanwhile. */
    @Nullable
    Found get(long place) {
        long offset = place / Documents.PLACES;
        int index = (int) (place % Documents.PLACES);
        List<Found> all = decoded.get(offset);
        if (all == null) {
            Event event = events.computeIfAbsent(offset, this::read);
            trim(events, EVENTS_MAX);
            if (event.stored == null) {
                return null;
            }
            if (++event.reads <= SINGLE_READS_MAX) {
                return RecordQuery.recordOf(rooms.project(), event.stored, index)
                        .orElse(null);
            }
            event.reads = 0;
            all = RecordQuery.recordsOf(rooms.project(), event.stored);
            decoded.put(offset, all);
            trim(decoded, DECODED_MAX);
        }
        return index < all.size() ? all.get(index) : null;
    }

    private static void trim(SequencedMap<Long, ?> cache, int size) {
        if (cache.size() > size) {
            cache.pollFirstEntry();
        }
    }

    private Event read(long offset) {
        try {
            return new Event(rooms.rooms().get(rooms.records(), offset));
        } catch (SynapClientException failed) {
            if (!failed.is(ErrorCode.EVENT_NOT_FOUND) && !failed.is(ErrorCode.ROOM_NOT_FOUND)) {
                throw failed;
            }
            return new Event(null);
        }
    }
}
