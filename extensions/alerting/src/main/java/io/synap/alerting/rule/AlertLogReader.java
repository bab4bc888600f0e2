package io.synap.alerting.rule;

import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogRecord;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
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

    /**
     * The result of a scan.
     *
     * @param watermarkMillis all lines received before this time are committed and were emitted
     * @param isComplete false if the time budget has ended the scan
     */
    record Scan(long watermarkMillis, boolean isComplete) {}

    private static final int PAGE_EVENTS = 200;

    private final LogProjectStore store;
    private final LogProjectRooms rooms;
    private final boolean isBacklogged;

    /** The stream id of the oldest unprocessed input event, or null if there is no backlog. */
    private final @Nullable String oldestInputId;

    private final RoomInfo records;
    private final long nowMillis;
    private final long watermarkMillis;

    AlertLogReader(LogProjectStore store, LogProjectRooms rooms) {
        this.store = store;
        this.rooms = rooms;
        // Read the input before the records, so that an event processed in between is not missed.
        nowMillis = store.nowMillis();
        RoomEvent<byte[]> oldestInput = rooms.input().first(From.first()).orElse(null);
        oldestInputId = oldestInput != null ? oldestInput.streamId() : null;
        watermarkMillis =
                oldestInput != null ? Math.min(nowMillis, LogProjectRooms.receivedMillis(oldestInput)) : nowMillis;
        isBacklogged = oldestInput != null
                && rooms.backlog().bytes() >= store.settings().backlogBytesMax() / 2;
        records = rooms.records().info();
    }

    /** Returns the time at which the reader was created. */
    long nowMillis() {
        return nowMillis;
    }

    /** Returns the watermark: all lines received before it are committed. */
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

    /** Returns the receipt time of the oldest readable record, or {@code Long.MAX_VALUE} if there is none. */
    long firstReceivedMillis() {
        return rooms.records()
                .firstReadable(records.firstOffset())
                .map(LogProjectRooms::receivedMillis)
                .orElse(Long.MAX_VALUE);
    }

    /** Returns an offset before which no record was received at this time or later. */
    long offsetAt(long millis) {
        From from = From.streamId(Math.max(0, millis) + "-0");
        return StorageCalls.find(
                        ErrorCode.HISTORY_UNREADABLE, () -> rooms.records().first(from))
                .map(first -> first.map(RoomEvent::offset).orElse(records.nextOffset()))
                .orElse(records.firstOffset());
    }

    /**
     * Emits at least one event, if any exists.
     *
     * @param onSkip receives the offset at which the scan continues after unreadable history files
     */
    Scan read(long fromOffset, Consumer<Event> consumer, LongConsumer onSkip, FilteredLogScan.Progress progress) {
        Scan complete = new Scan(watermarkMillis, true);
        if (fromOffset >= records.nextOffset()) {
            return complete;
        }
        LogRecordQuery query = new LogRecordQuery(store, rooms.project(), SnakeCaseJson.object());
        long next = fromOffset;
        for (List<RoomEvent<byte[]>> page = readPage(next, onSkip); !page.isEmpty(); page = readPage(next, onSkip)) {
            for (RoomEvent<byte[]> event : page) {
                long received = Math.min(LogProjectRooms.receivedMillis(event), store.nowMillis());
                if (event.offset() >= records.nextOffset()
                        || (oldestInputId != null && !StreamIds.isBefore(event.streamId(), oldestInputId))) {
                    return complete;
                }
                if (next > fromOffset && !progress.shouldContinue(0)) {
                    return new Scan(Math.min(watermarkMillis, received), false);
                }
                consumer.accept(decode(query, event, received));
                next = event.offset() + 1;
            }
        }
        return complete;
    }

    /** Skips corrupt history files, because one of them in a rule's window would stop all rules of the project. */
    private List<RoomEvent<byte[]>> readPage(long offset, LongConsumer onSkip) {
        if (offset >= records.nextOffset()) {
            return List.of();
        }
        ReadOptions options = ReadOptions.from(From.offset(offset)).limit(PAGE_EVENTS);
        return StorageCalls.find(
                        ErrorCode.HISTORY_UNREADABLE,
                        () -> rooms.records().read(options).events())
                .orElseGet(() -> skipUnreadable(offset, onSkip));
    }

    private List<RoomEvent<byte[]>> skipUnreadable(long offset, LongConsumer onSkip) {
        Optional<RoomEvent<byte[]>> readable = rooms.records().firstReadable(offset);
        long next = readable.map(RoomEvent::offset).orElse(records.nextOffset());
        if (next > offset) {
            LOG.warn(
                    "the alert rules of {} skip the offsets {} to {}, because their history files are unreadable",
                    rooms.project(),
                    offset,
                    next - 1);
            onSkip.accept(next);
        }
        return readable.stream().toList();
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
