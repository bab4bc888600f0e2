package io.synap.logs.mining.worker;

import io.synap.client.error.SynapClientException;
import io.synap.client.room.NewEvent;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.LogRecord;
import io.synap.protocol.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;

/**
 * Appends the records of input batches to a project's room, as one event for each batch. Small batches are collected in
 * one atomic write, so that they share an fsync. Confined to one thread at a time, and unusable after an exception.
 *
 * <p>The appends are not pipelined. If one failed and the next succeeded, its repetition would look like a duplicate.
 */
final class LogRecordAppender {
    private static final int PENDING_BYTES_MAX = 128 << 10;

    /**
     * The records of one input batch.
     *
     * @param streamId the stream id of the input batch, which makes the append idempotent
     * @param newPatternIndexes the indexes of the records that are their pattern's first occurrence, as text; empty
     *     if none
     */
    record Batch(
            String source, String streamId, long receivedMillis, List<LogRecord> records, String newPatternIndexes) {}

    private record Pending(Batch batch, boolean hasColumns, NewEvent<byte[]> event) {}

    private final RoomHandle room;
    private final List<Pending> pending = new ArrayList<>();
    private long pendingBytes;

    LogRecordAppender(RoomHandle room) {
        this.room = room;
    }

    /** Adds a batch, which is stored by {@link #flush} at the latest. */
    void add(Batch batch, boolean hasColumns) {
        byte[] data = encode(batch.records(), hasColumns);
        pending.add(new Pending(batch, hasColumns, event(batch, batch.records(), data)));
        pendingBytes += data.length;
        if (pendingBytes >= PENDING_BYTES_MAX) {
            flush();
        }
    }

    void flush() {
        if (pending.size() < 2 || !tryAppendTogether()) {
            pending.forEach(this::appendWithRawLineFallback);
        }
        pending.clear();
        pendingBytes = 0;
    }

    private boolean tryAppendTogether() {
        try {
            var _ = room.publishAll(pending.stream().map(Pending::event).toList());
            return true;
        } catch (SynapClientException e) {
            // Single appends skip stored batches and shrink large ones, and they report every other error.
            return false;
        }
    }

    private void appendWithRawLineFallback(Pending next) {
        try {
            appendOnce(next.event());
        } catch (SynapClientException e) {
            if (!e.is(ErrorCode.MESSAGE_TOO_LARGE)) {
                throw e;
            }
            // Fall back to the raw lines, which are known to fit because they came in one input event.
            List<LogRecord> rawLines = next.batch().records().stream()
                    .map(record ->
                            new LogRecord(ParsedLogEntry.unparsed(record.entry().body()), record.patternId(), ""))
                    .toList();
            appendOnce(event(next.batch(), rawLines, encode(rawLines, next.hasColumns())));
        }
    }

    private void appendOnce(NewEvent<byte[]> event) {
        // EVENT_ID_TOO_SMALL means that an earlier consumer already appended these records.
        StorageCalls.runIgnoring(ErrorCode.EVENT_ID_TOO_SMALL, () -> room.publish(event));
    }

    private static byte[] encode(List<LogRecord> records, boolean hasColumns) {
        return hasColumns ? LogRecord.encodeColumns(records) : LogRecord.encodeJsonLines(records);
    }

    private static NewEvent<byte[]> event(Batch batch, List<LogRecord> records, byte[] data) {
        NewEvent<byte[]> event = NewEvent.of(data)
                .type(LogRecord.EVENT_TYPE)
                .source(batch.source())
                .field(LogRecord.TIME_RANGE_FIELD, LogRecord.encodeTimeRange(records, batch.receivedMillis()))
                .streamId(batch.streamId());
        NewEvent<byte[]> timed = batch.receivedMillis() == StreamIds.millis(batch.streamId())
                ? event
                : event.field(LogRecord.RECEIVE_TIME_FIELD, Long.toString(batch.receivedMillis()));
        return batch.newPatternIndexes().isEmpty()
                ? timed
                : timed.field(LogRecord.FIRST_OCCURRENCES_FIELD, batch.newPatternIndexes());
    }
}
