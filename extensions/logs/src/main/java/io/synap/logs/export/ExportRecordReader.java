package io.synap.logs.export;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.query.index.LogSearchCriteria;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log records that exist when an export starts, in ingestion order, and fails if any are removed before they
 * are read. Confined to one thread, which may block.
 *
 * <p>Records are stored in a room (an append-only stream), one batch per event. Retention removes events from the start
 * of the room. A purge, as after deleting an uploaded file, removes them from the middle.
 */
final class ExportRecordReader {
    interface Reader<E extends Exception> {
        void read(Found record) throws E;
    }

    private static final int PAGE_EVENTS = 4;
    private static final int START_ATTEMPTS_MAX = 10;
    private static final long UNLIMITED = Long.MAX_VALUE;

    private final LogProjectStore store;
    /** Used to skip days outside the time range. Null disables skipping. */
    private final @Nullable LogSearchIndex index;

    private final LogProjectRooms rooms;
    private final LogRecordQuery query;
    private final Predicate<Found> textFilter;

    /** Batches ingested after this time are skipped. */
    private final long receivedMillisMax;
    /** The analysis' record count; later records are not part of it. */
    private final long countMax;

    private ExportRecordReader(
            LogProjectStore store,
            @Nullable LogSearchIndex index,
            String project,
            ObjectNode filters,
            long receivedMillisMax,
            long countMax) {
        this.store = store;
        this.index = index;
        this.receivedMillisMax = receivedMillisMax;
        this.countMax = countMax;
        rooms = store.rooms(project);
        query = new LogRecordQuery(store, project, filters);
        textFilter = filters.has("q") ? LogSearchCriteria.textPredicate(store, project, filters) : _ -> true;
    }

    /** @param filters the record filters and {@code q}; other arguments are ignored */
    static ExportRecordReader of(LogProjectStore store, LogSearchIndex index, String project, ObjectNode filters) {
        return new ExportRecordReader(store, index, project, filters, UNLIMITED, UNLIMITED);
    }

    /** Creates a reader for the records that a file or range analysis has read. */
    static ExportRecordReader of(LogProjectStore store, CompletedAnalysis analysis) {
        ObjectNode filters = analysis.filters().deepCopy();
        boolean isOfFile = !analysis.file().isEmpty();
        return new ExportRecordReader(
                store,
                null,
                analysis.project(),
                isOfFile ? filters.put("source", analysis.file()) : filters,
                isOfFile ? UNLIMITED : analysis.endedMs(),
                analysis.report().summary().records());
    }

    /** The number of an analysis' records that are no longer stored; empty if the count was cancelled. */
    OptionalLong countMissing(BooleanSupplier shouldContinue) {
        RoomInfo room = rooms.records().info();
        // Nothing is missing if no event was ever removed and no file is deleted. The + 1 accounts for the marker event
        // that is appended and removed when the room is created.
        if (room.entriesAdded() <= room.length() + 1
                && UploadedFileMetadata.deletedIds(store.metadata(), rooms.project())
                        .isEmpty()) {
            return OptionalLong.of(0);
        }
        long storedCount = forEach(_ -> {}, shouldContinue);
        return storedCount < 0 ? OptionalLong.empty() : OptionalLong.of(countMax - storedCount);
    }

    /**
     * Returns the number of records read, or -1 if {@code shouldContinue} cancelled the scan.
     *
     * @throws SynapException RECORDS_EXPIRED
     */
    <E extends Exception> long forEach(Reader<E> reader, BooleanSupplier shouldContinue) throws E {
        RoomInfo room;
        LongUnaryOperator skip;
        long firstOffset;
        EventPage<byte[]> page;
        // If retention removes events between these calls, retry from the later start.
        int attempts = 0;
        do {
            room = rooms.records().info();
            skip = offsetSkipper(room);
            firstOffset = skip.applyAsLong(query.findScanStartOffset(rooms, room));
            page = readPage(firstOffset);
        } while (++attempts < START_ATTEMPTS_MAX
                && room.length() > 0
                && firstOffset < room.nextOffset()
                && (page.events().isEmpty() || page.events().getFirst().offset() != firstOffset));
        // Offsets jump after a crash, so missing events are detected by counting. EpochSequenceNumbers.count returns
        // the number of events between two offsets, without such jumps.
        long coveredEvents = 0;
        long recordCount = 0;
        while (shouldContinue.getAsBoolean()) {
            for (RoomEvent<byte[]> event : page.events()) {
                if (event.offset() < room.nextOffset()) {
                    coveredEvents++;
                    recordCount += read(event, countMax - recordCount, reader);
                }
            }
            if (!page.more() || page.nextOffset().orElseThrow() >= room.nextOffset()) {
                if (!isComplete(room, firstOffset, coveredEvents)) {
                    throw recordsExpiredError();
                }
                return recordCount;
            }
            long next = page.nextOffset().orElseThrow();
            long resumeOffset = skip.applyAsLong(next);
            coveredEvents += EpochSequenceNumbers.count(next, resumeOffset);
            page = readPage(resumeOffset);
        }
        return -1;
    }

    /**
     * Returns a function that skips offsets outside the time range. Disabled after a purge, because offsets then no
     * longer give the number of skipped events.
     */
    private LongUnaryOperator offsetSkipper(RoomInfo room) {
        return index == null || purgedCount(room) != 0
                ? LongUnaryOperator.identity()
                : index.skipping(rooms.project(), room, query.fromMillis(), query.toMillis());
    }

    /** Whether the scan covered every event that the room had from offset {@code first} on. */
    private boolean isComplete(RoomInfo before, long first, long coveredEvents) {
        RoomInfo after = rooms.records().info();
        // A different epoch means that the room was deleted and created again.
        if (after.epoch() != before.epoch()) {
            return false;
        } else if (first <= before.firstOffset()) {
            return coveredEvents == before.length();
        }
        // Earlier purges make the expected count unknown, so also accept a scan during which nothing was removed from
        // the range.
        return coveredEvents == EpochSequenceNumbers.count(first, before.nextOffset())
                || (after.length() > 0 && after.firstOffset() <= first && purgedCount(after) == purgedCount(before));
    }

    /** Returns the number of events removed from within the room's offset range, plus the gaps of recoveries. */
    private static long purgedCount(RoomInfo room) {
        return EpochSequenceNumbers.count(room.firstOffset(), room.nextOffset()) - room.length();
    }

    static SynapException recordsExpiredError() {
        return new SynapException(
                ErrorCode.RECORDS_EXPIRED,
                "records were removed during the export, by the retention or with their file; export again");
    }

    private EventPage<byte[]> readPage(long offset) {
        return rooms.records().read(ReadOptions.from(From.offset(offset)).limit(PAGE_EVENTS));
    }

    private <E extends Exception> long read(RoomEvent<byte[]> event, long recordsMax, Reader<E> reader) throws E {
        long count = 0;
        if (recordsMax > 0 && LogProjectRooms.receivedMillis(event) <= receivedMillisMax) {
            for (Found record : query.matchingRecords(event)) {
                if (count < recordsMax && textFilter.test(record)) {
                    reader.read(record);
                    count++;
                }
            }
        }
        return count;
    }
}
