package io.synap.alerting.rule;

import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogRecord;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the log records of a project that were committed when the reader was created. Confined to one thread, which may
 * block.
 */
final class AlertLogReader {
    private static final Logger LOG = LoggerFactory.getLogger(AlertLogReader.class);

    /**
     * A decoded batch of log records.
     *
     * @param receivedMillis the ingestion time, capped at the current time because stream ids do not follow a clock
     *     that is set back
     * @param firstOfPatterns the records that are the first occurrence of their pattern
     */
    record Event(long offset, long receivedMillis, List<Found> records, List<Found> firstOfPatterns) {}

    private final LogProjectStore store;
    private final LogProjectRooms rooms;
    private final boolean isBacklogged;

    /** The stream id of the oldest unprocessed input event, or null if there is no backlog. */
    private final @Nullable String oldestInputId;

    private final RoomInfo records;
    private long watermarkMillis;

    AlertLogReader(LogProjectStore store, LogProjectRooms rooms) {
        this.store = store;
        this.rooms = rooms;
        // Read the input before the records, so that an event processed in between is not missed.
        long now = store.nowMillis();
        RoomEvent<byte[]> oldestInput = rooms.input().first(From.first()).orElse(null);
        oldestInputId = oldestInput != null ? oldestInput.streamId() : null;
        watermarkMillis = oldestInput != null ? Math.min(now, LogProjectRooms.receivedMillis(oldestInput)) : now;
        isBacklogged = oldestInput != null
                && rooms.backlog().bytes() >= store.settings().backlogBytesMax() / 2;
        records = rooms.records().info();
    }

    /** Returns the watermark: all lines received before it are committed and were emitted by {@link #read}. */
    long watermarkMillis() {
        return watermarkMillis;
    }

    /** Whether the backlog is large enough that backpressure may have rejected senders. */
    boolean isBacklogged() {
        return isBacklogged;
    }

    /** Returns the earliest offset that retention has not removed. */
    long firstOffset() {
        return records.firstOffset();
    }

    long endOffset() {
        return records.nextOffset();
    }

    /** Emits at least one event, if any exists. Returns false if {@code progress} stopped the scan early. */
    boolean read(From from, Consumer<Event> consumer, FilteredLogScan.Progress progress) {
        LogRecordQuery query = new LogRecordQuery(store, rooms.project(), SnakeCaseJson.object());
        Iterator<RoomEvent<byte[]>> events = rooms.records().events(from).iterator();
        for (boolean isFirst = true; events.hasNext(); isFirst = false) {
            RoomEvent<byte[]> event = events.next();
            long received = Math.min(LogProjectRooms.receivedMillis(event), store.nowMillis());
            if (event.offset() >= endOffset()
                    || (oldestInputId != null && !StreamIds.isBefore(event.streamId(), oldestInputId))) {
                break;
            }
            if (!isFirst && !progress.shouldContinue(0)) {
                watermarkMillis = Math.min(watermarkMillis, received);
                return false;
            }
            consumer.accept(decode(query, event, received));
        }
        return true;
    }

    private static Event decode(LogRecordQuery query, RoomEvent<byte[]> event, long receivedMillis) {
        try {
            List<Found> decodedRecords = query.matchingRecords(event).stream()
                    .filter(record -> !record.entry().continuation())
                    .toList();
            Set<Integer> firstIndexes = LogRecord.firstOccurrenceIndexes(event);
            return new Event(
                    event.offset(),
                    receivedMillis,
                    decodedRecords,
                    decodedRecords.stream()
                            .filter(record -> firstIndexes.contains(record.index()))
                            .toList());
        } catch (RuntimeException e) {
            LOG.warn("alert rules skip the event {}, because it cannot be read: {}", event.id(), e.toString());
            return new Event(event.offset(), receivedMillis, List.of(), List.of());
        }
    }
}
