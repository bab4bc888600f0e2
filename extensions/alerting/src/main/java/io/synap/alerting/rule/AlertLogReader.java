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

/** Reads a project's records that the worker has committed at one moment. Confined to one thread, which may wait. */
final class AlertLogReader {
    private static final Logger LOG = LoggerFactory.getLogger(AlertLogReader.class);

    /**
     * @param receivedMillis its receipt, but not in the future: stream ids stand still after the clock was set back
     * @param firstOfPatterns those of the records with which a pattern has started
     */
    record Event(long offset, long receivedMillis, List<Found> records, List<Found> firstOfPatterns) {}

    private final LogProjectStore store;
    private final LogProjectRooms rooms;
    private final boolean isBacklogged;

    /** The stream id of the oldest input; null if there is none. */
    private final @Nullable String oldestInputId;

    private final RoomInfo records;
    private long watermarkMillis;

    AlertLogReader(LogProjectStore store, LogProjectRooms rooms) {
        this.store = store;
        this.rooms = rooms;
        // In this order: what has left the input is among the records.
        long now = store.nowMillis();
        RoomEvent<byte[]> oldestInput = rooms.input().first(From.first()).orElse(null);
        oldestInputId = oldestInput != null ? oldestInput.streamId() : null;
        watermarkMillis = oldestInput != null ? Math.min(now, LogProjectRooms.receivedMillis(oldestInput)) : now;
        isBacklogged =
                oldestInput != null && rooms.backlog().bytes() >= store.settings().backlogBytesMax() / 2;
        records = rooms.records().info();
    }

    /** All lines that were received before this time are committed, and {@link #read} has passed them on. */
    long watermarkMillis() {
        return watermarkMillis;
    }

    /** Whether the backlog is so large that senders may have been refused. */
    boolean isBacklogged() {
        return isBacklogged;
    }

    /** The retention has removed the records before it. */
    long firstOffset() {
        return records.firstOffset();
    }

    long endOffset() {
        return records.nextOffset();
    }

    /** Emits at least one event if there is one. Returns false if {@code progress} has ended the reading. */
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
            List<Found> found = query.matching(event).stream()
                    .filter(record -> !record.entry().continuation())
                    .toList();
            Set<Integer> firstIndexes = LogRecord.firstOfPatterns(event);
            return new Event(
                    event.offset(),
                    receivedMillis,
                    found,
                    found.stream().filter(record -> firstIndexes.contains(record.index())).toList());
        } catch (RuntimeException e) {
            LOG.warn("alert rules skip the event {}, because it cannot be read: {}", event.id(), e.toString());
            return new Event(event.offset(), receivedMillis, List.of(), List.of());
        }
    }
}
