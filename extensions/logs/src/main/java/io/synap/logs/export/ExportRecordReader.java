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
import io.synap.protocol.operation.EpochSequenceNumbers;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records that are stored when an export's scan starts, in ingestion order. Unlike a selection for a
 * calculation, it notices if any is removed before it is read. Confined to one thread, which may wait.
 */
final class ExportRecordReader {
    interface Reader<E extends Exception> {
        void read(Found record) throws E;
    }

    private static final int PAGE_EVENTS = 4;
    private static final int STARTS_MAX = 10;
    private static final long ALL = Long.MAX_VALUE;

    private final LogProjectStore store;
    /** Null to read all days. */
    private final @Nullable LogSearchIndex index;

    private final LogProjectRooms rooms;
    private final LogRecordQuery query;
    private final Predicate<Found> text;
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
        text = filters.has("q") ? LogSearchCriteria.testOfText(store, project, filters) : _ -> true;
    }

    /** @param filters with {@code q}; other arguments are ignored */
    static ExportRecordReader of(LogProjectStore store, LogSearchIndex index, String project, ObjectNode filters) {
        return new ExportRecordReader(store, index, project, filters, ALL, ALL);
    }

    /** Those that an analysis of a file or a range has read. */
    static ExportRecordReader of(LogProjectStore store, CompletedAnalysis analysis) {
        ObjectNode filters = analysis.filters().deepCopy();
        boolean isOfFile = !analysis.file().isEmpty();
        return new ExportRecordReader(
                store,
                null,
                analysis.project(),
                isOfFile ? filters.put("source", analysis.file()) : filters,
                isOfFile ? ALL : analysis.endedMs(),
                analysis.report().summary().records());
    }

    /** The number of an analysis' records that are no longer stored; empty if the count was cancelled. */
    OptionalLong missing(BooleanSupplier goesOn) {
        RoomInfo room = rooms.records().info();
        // A room of records starts with a mark, which is removed at once.
        if (room.entriesAdded() <= room.length() + 1
                && UploadedFileMetadata.deletedIds(store.metadata(), rooms.project())
                        .isEmpty()) {
            return OptionalLong.of(0);
        }
        long found = forEach(_ -> {}, goesOn);
        return found < 0 ? OptionalLong.empty() : OptionalLong.of(countMax - found);
    }

    /**
     * Returns how many it has read, or -1 if {@code goesOn} has ended the reading.
     *
     * @throws SynapException RECORDS_EXPIRED
     */
    <E extends Exception> long forEach(Reader<E> reader, BooleanSupplier goesOn) throws E {
        RoomInfo room;
        LongUnaryOperator skip;
        long first;
        EventPage<byte[]> page;
        // What the retention removes between these calls is no loss: the export starts after that.
        int starts = 0;
        do {
            room = rooms.records().info();
            skip = skipping(room);
            first = skip.applyAsLong(query.firstOffset(rooms, room));
            page = page(first);
        } while (++starts < STARTS_MAX
                && room.length() > 0
                && first < room.nextOffset()
                && (page.events().isEmpty() || page.events().getFirst().offset() != first));
        // Offsets jump after a crash, so only the number of events tells whether one is missing.
        long events = 0;
        long count = 0;
        while (goesOn.getAsBoolean()) {
            for (RoomEvent<byte[]> event : page.events()) {
                if (event.offset() < room.nextOffset()) {
                    events++;
                    count += read(event, countMax - count, reader);
                }
            }
            if (!page.more() || page.nextOffset().orElseThrow() >= room.nextOffset()) {
                if (!isComplete(room, first, events)) {
                    throw removed();
                }
                return count;
            }
            long next = page.nextOffset().orElseThrow();
            long wanted = skip.applyAsLong(next);
            events += EpochSequenceNumbers.count(next, wanted);
            page = page(wanted);
        }
        return -1;
    }

    /** After a purge nothing is skipped, because the offsets do not tell how many events that would be. */
    private LongUnaryOperator skipping(RoomInfo room) {
        return index == null || purged(room) != 0
                ? LongUnaryOperator.identity()
                : index.skipping(rooms.project(), room, query.fromMillis(), query.toMillis());
    }

    /** Whether these are all events that the room had from an offset on. */
    private boolean isComplete(RoomInfo before, long first, long events) {
        RoomInfo after = rooms.records().info();
        if (after.epoch() != before.epoch()) {
            return false;
        } else if (first <= before.firstOffset()) {
            return events == before.length();
        }
        // It is not known how many earlier purges were after the offset.
        return events == EpochSequenceNumbers.count(first, before.nextOffset())
                || (after.length() > 0 && after.firstOffset() <= first && purged(after) == purged(before));
    }

    /** The number of removed events after the first one. */
    private static long purged(RoomInfo room) {
        return EpochSequenceNumbers.count(room.firstOffset(), room.nextOffset()) - room.length();
    }

    static SynapException removed() {
        return new SynapException(
                ErrorCode.RECORDS_EXPIRED,
                "records were removed during the export, by the retention or with their file; export again");
    }

    private EventPage<byte[]> page(long offset) {
        return rooms.records().read(ReadOptions.from(From.offset(offset)).limit(PAGE_EVENTS));
    }

    private <E extends Exception> long read(RoomEvent<byte[]> event, long wanted, Reader<E> reader) throws E {
        long count = 0;
        if (wanted > 0 && LogProjectRooms.receivedMillis(event) <= receivedMillisMax) {
            for (Found record : query.matching(event)) {
                if (count < wanted && text.test(record)) {
                    reader.read(record);
                    count++;
                }
            }
        }
        return count;
    }
}
