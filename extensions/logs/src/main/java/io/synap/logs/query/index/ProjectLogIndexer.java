package io.synap.logs.query.index;

import io.synap.client.error.SynapClientException;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.logs.query.index.ProjectCoverage.RoomState;
import io.synap.logs.query.index.ProjectCoverage.Slice;
import io.synap.logs.query.index.ProjectCoverage.SurveyedDay;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogRecord;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Incrementally indexes one project's room, the stream of its log records. Confined to the thread of
 * {@link LogIndexer}.
 *
 * <p>A slice is the offset range that one daily Lucene partition has indexed. The tail is everything after the last
 * slice, and a gap is any other unindexed range. A mark is the checksum of an indexed event, used to detect that the
 * room was rolled back.
 *
 * <p>The newest day is indexed first, which leaves a gap if earlier days are missing. A survey then reads the time
 * ranges of the gap's events, which is much faster than indexing them; afterwards only searches for those times are
 * partial. Finally the gap is backfilled, newest day first.
 */
final class ProjectLogIndexer {
    private static final Logger LOG = LoggerFactory.getLogger(ProjectLogIndexer.class);

    static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    /** The priority of all work but backfills. */
    static final long URGENT = Long.MAX_VALUE;

    static final int EVENTS_PER_READ = 16;
    /** The time slice after which other projects get the indexer thread. */
    static final Duration TIME_SLICE = Duration.ofMillis(100);

    private static final Duration RETRY_PAUSE = Duration.ofMinutes(1);

    /** A tail of up to this many events that crosses midnight is indexed in order, so that it leaves no gap. */
    private static final int IN_ORDER_TAIL_EVENTS_MAX = 64;

    private final LogProjectStore store;
    private final LogProjectRooms rooms;
    private final String project;
    private final LogIndexCatalog catalog;

    /** Finds events that were removed from the middle of the room, and deletes their documents. */
    private final PurgedEventScan purgeScan;

    /** The room's state at the last step, if that step indexed the whole tail; otherwise null. */
    private @Nullable RoomInfo caughtUpRoom;
    /** The day that is backfilled next; {@link #URGENT} if the gaps are not surveyed; empty without gaps. */
    private Optional<Long> backfillDay = Optional.empty();

    private long timeSliceStartNanos;
    private long historyRetryNanos = System.nanoTime();

    ProjectLogIndexer(LogProjectStore store, String project, LogIndexCatalog catalog) {
        this.store = store;
        this.rooms = new LogProjectRooms(store.client(), project);
        this.project = project;
        this.catalog = catalog;
        this.purgeScan = new PurgedEventScan(rooms, catalog);
    }

    /** Makes the next step compare the index with the room, and look for purged events without delay. */
    void requestPurgeCheck() {
        caughtUpRoom = null;
        purgeScan.skipPause();
    }

    /** Whether the documents of all events that the room had purged at the last step are deleted. */
    boolean hasDeletedPurgedEvents() {
        return purgeScan.isComplete();
    }

    boolean hasWork(RoomInfo room) {
        return !room.equals(caughtUpRoom)
                || (isHistoryBackoffOver() && (purgeScan.hasWork() || backfillDay.isPresent()));
    }

    /**
     * Returns the scheduling priority; higher runs first. A backfill's priority is its day, so all projects backfill
     * the same partition together and share its writer.
     */
    long priority(RoomInfo room) {
        return !room.equals(caughtUpRoom) || purgeScan.hasWork() ? URGENT : backfillDay.orElse(Long.MIN_VALUE);
    }

    /**
     * Deletes the documents of removed events, and indexes for one time slice.
     *
     * @param hasDiskSpace false while the disk is nearly full
     * @param backfills false while another project may have a later day to backfill
     * @return the room's state at the start of the step
     */
    RoomInfo syncForOneTimeSlice(boolean hasDiskSpace, boolean backfills) throws IOException {
        RoomInfo room = rooms.records().info();
        RoomState state = RoomState.of(room);
        dropObsoleteIndexData(state, hasDiskSpace);
        truncateToCommonPrefix(state);
        runOrPostponeHistoryRead(() -> purgeScan.step(state));
        timeSliceStartNanos = System.nanoTime();
        if (hasDiskSpace && coverage().tailEventCount(room) > 0) {
            indexTail(room, state.first());
        }
        caughtUpRoom = coverage().tailEventCount(room) == 0 ? room : null;
        runOrPostponeHistoryRead(() -> {
            surveyGapTimeRanges(state.first());
            Optional<SurveyedDay> day = nextBackfill(state.first());
            if (hasDiskSpace && backfills && day.isPresent() && hasTimeLeft()) {
                indexRange(day.get().range().first(), day.get().range().next());
            }
        });
        if (coverage().gaps(state.first()).isEmpty()) {
            catalog.putCoverage(project, coverage().withSurveyed(List.of()));
            backfillDay = Optional.empty();
        } else {
            backfillDay = nextBackfill(state.first()).map(SurveyedDay::day).or(() -> Optional.of(URGENT));
        }
        return room;
    }

    /** Indexes the tail. Unreadable events are skipped and become a gap, which the backfill retries. */
    private void indexTail(RoomInfo room, long firstOffset) throws IOException {
        try {
            indexRange(chooseTailStartOffset(room, firstOffset), room.nextOffset());
        } catch (SynapClientException e) {
            if (!e.is(ErrorCode.HISTORY_UNREADABLE)) {
                throw e;
            }
            RoomEvent<byte[]> event = rooms.records()
                    .firstReadable(Math.max(coverage().next(), firstOffset))
                    .orElseThrow(() -> e);
            indexEvent(event, catalog.findOrCreateSlice(project, dayOf(event.streamId()), event.offset()));
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    /**
     * Runs work that reads old events from disk, and postpones it if they are unreadable, so that the tail and other
     * projects are still indexed.
     */
    private void runOrPostponeHistoryRead(Work work) throws IOException {
        try {
            if (isHistoryBackoffOver()) {
                work.run();
            }
        } catch (SynapClientException e) {
            if (!e.is(ErrorCode.HISTORY_UNREADABLE) && !e.is(ErrorCode.HISTORY_UNAVAILABLE)) {
                throw e;
            }
            LOG.warn("the search index cannot read earlier records of the project {}: {}", project, e.getMessage());
            historyRetryNanos = System.nanoTime() + RETRY_PAUSE.toNanos();
        }
    }

    private boolean isHistoryBackoffOver() {
        return System.nanoTime() - historyRetryNanos >= 0;
    }

    /**
     * Returns the project's current slices and gaps. Offset ranges are half-open: {@code first()} is inclusive and
     * {@code next()} exclusive.
     */
    private ProjectCoverage coverage() {
        return catalog.coverageOf(project);
    }

    private boolean hasTimeLeft() {
        return System.nanoTime() - timeSliceStartNanos < TIME_SLICE.toNanos();
    }

    /**
     * Removes index data for events that retention has deleted, or all data if the room was recreated. A partly expired
     * slice is normally trimmed only if its partition has an open writer.
     */
    private void dropObsoleteIndexData(RoomState room, boolean deletesDocuments) throws IOException {
        // The room was recreated, or a restore may have brought back purged events, so nothing indexed can be trusted.
        if (!coverage().room().canBecome(room)) {
            boolean hadSlices = !coverage().slices().isEmpty();
            catalog.removeProject(project);
            catalog.putCoverage(project, ProjectCoverage.NONE.with(room));
            if (hadSlices) {
                catalog.commit();
            }
        }
        long firstOffset = Math.max(room.first(), coverage().room().first());
        for (Slice each : coverage().slices()) {
            BatchRange range = each.range();
            if (range.next() <= firstOffset) {
                catalog.removeSlice(project, each.partition(), deletesDocuments);
            } else if (range.first() < firstOffset
                    && (firstOffset > room.first() || catalog.hasWriter(each.partition()))) {
                catalog.trimSlice(project, each, firstOffset);
            }
        }
    }

    /** Deletes the documents after the last event that the index and the room have in common. */
    private void truncateToCommonPrefix(RoomState room) throws IOException {
        long previousTailStart = coverage().next();
        while (!coverage().slices().isEmpty()) {
            Slice last = coverage().slices().getLast();
            LogIndexCheckpoint common = last.checkpoint();
            while (!common.marks().isEmpty()
                    && !roomHasMarkedEvent(common.marks().getLast())) {
                common = common.rollBackOneMark();
            }
            if (!common.marks().isEmpty()) {
                if (common.next() < last.range().next()) {
                    catalog.getOrOpenWriter(last.partition())
                            .delete(project, common.next(), last.range().next());
                    catalog.putSlice(project, last.with(common));
                }
                break;
            }
            catalog.removeSlice(project, last.partition(), /* deletesDocuments= */ true);
        }
        if (coverage().next() < previousTailStart) {
            catalog.putCoverage(project, coverage().withSurveyed(List.of()));
            purgeScan.cancel();
            // Commit before another partition can commit different events at these offsets.
            catalog.commit();
        }
        if (coverage().slices().isEmpty()) {
            catalog.putCoverage(project, coverage().with(room));
        }
    }

    /** Whether the room still has an event with the mark's offset and checksum. */
    private boolean roomHasMarkedEvent(LogIndexCheckpoint.Mark mark) {
        List<RoomEvent<byte[]>> events = StorageCalls.find(
                        ErrorCode.HISTORY_UNREADABLE, () -> read(From.offset(mark.offset()), 1))
                .orElse(List.of());
        return !events.isEmpty()
                && LogIndexCheckpoint.Mark.of(events.getFirst()).equals(mark);
    }

    /**
     * Returns the offset at which to continue indexing: the next unindexed one if the index is nearly current,
     * otherwise the first of the room's newest day.
     */
    private long chooseTailStartOffset(RoomInfo room, long firstOffset) {
        long next = Math.max(coverage().next(), firstOffset);
        long newestDay = dayOf(room.lastStreamId());
        // The index is nearly current if its last slice is from the newest day, or from the day before and the tail is
        // short.
        boolean isNearlyCurrent = coverage().slices().stream()
                .skip(Math.max(0, coverage().slices().size() - 1))
                .map(last -> newestDay - last.partition().day)
                .anyMatch(days -> days <= 0
                        || (days == 1
                                && EpochSequenceNumbers.count(next, room.nextOffset()) <= IN_ORDER_TAIL_EVENTS_MAX));
        if (isNearlyCurrent) {
            return next;
        }
        List<RoomEvent<byte[]>> oldest = read(From.offset(next), 1);
        if (oldest.isEmpty() || dayOf(oldest.getFirst().streamId()) == newestDay) {
            return next;
        }
        return read(From.streamId(newestDay * DAY_MILLIS + "-0"), 1).stream()
                .mapToLong(RoomEvent::offset)
                .filter(offset -> offset > next && offset < room.nextOffset())
                .findFirst()
                .orElse(next);
    }

    /**
     * Returns a stream id's epoch day, capped at today. Ids never decrease, so they lie in the future after the clock
     * is set back.
     */
    private long dayOf(String streamId) {
        return Math.max(0, Math.min(StreamIds.millis(streamId), store.nowMillis())) / DAY_MILLIS;
    }

    /** Indexes the events in [from, to) until the time slice ends. */
    private void indexRange(long from, long to) throws IOException {
        long next = from;
        do {
            List<RoomEvent<byte[]>> events = read(next, to);
            if (events.isEmpty()) {
                coverEmptyRange(next, to);
                return;
            }
            for (RoomEvent<byte[]> event : events) {
                indexEvent(event, catalog.findOrCreateSlice(project, dayOf(event.streamId()), next));
                next = event.offset() + 1;
            }
        } while (next < to && hasTimeLeft());
    }

    private void indexEvent(RoomEvent<byte[]> event, Slice slice) throws IOException {
        LogIndexWriter writer = catalog.getOrOpenWriter(slice.partition());
        List<Found> records = recordsOf(event);
        BatchRange times = slice.range();
        for (Found each : records) {
            writer.add(each, event.offset());
            times = times.withTime(each.timeNanos());
        }
        catalog.putSlice(project, slice.with(slice.checkpoint().after(event, times)));
        store.counters().indexed.add(records.size());
    }

    /** Extends an adjacent slice over a range of offsets that has no events. */
    private void coverEmptyRange(long from, long to) {
        for (Slice each : coverage().slices()) {
            BatchRange range = each.range();
            if (range.next() == from || range.first() == to) {
                LogIndexCheckpoint wider =
                        each.checkpoint().withOffsets(Math.min(range.first(), from), Math.max(range.next(), to));
                catalog.putSlice(project, each.with(wider));
                return;
            }
        }
    }

    private Optional<BatchRange> firstUnsurveyed(long firstOffset) {
        return coverage().gaps(firstOffset).stream()
                .flatMap(gap -> coverage().unsurveyed(gap).stream())
                .findFirst();
    }

    /** Records the ingestion day and record time range of the events in the gaps, until the time slice ends. */
    private void surveyGapTimeRanges(long firstOffset) {
        for (Optional<BatchRange> part = firstUnsurveyed(firstOffset);
                part.isPresent() && hasTimeLeft();
                part = firstUnsurveyed(firstOffset)) {
            long next = part.get().first();
            List<RoomEvent<byte[]>> events = read(next, part.get().next());
            if (events.isEmpty()) {
                // These offsets have no events. Record them with an empty time range and the placeholder day 0.
                addSurveyed(
                        0, BatchRange.emptyAt(next).withOffsets(next, part.get().next()));
            }
            for (RoomEvent<byte[]> event : events) {
                long[] minAndMaxMillis = LogRecord.timeRangeMillisOf(event);
                addSurveyed(
                        dayOf(event.streamId()),
                        new BatchRange(
                                next,
                                event.offset() + 1,
                                LogSearchCriteria.nanos(minAndMaxMillis[0], 0),
                                LogSearchCriteria.nanos(minAndMaxMillis[1], 1)));
                next = event.offset() + 1;
            }
        }
    }

    /** Records a surveyed range, joining it to the directly preceding range of the same day. */
    private void addSurveyed(long day, BatchRange range) {
        List<SurveyedDay> all = new ArrayList<>(coverage().surveyed());
        BatchRange joined = range;
        for (SurveyedDay each : coverage().surveyed()) {
            if (each.day() == day && each.range().next() == range.first()) {
                all.remove(each);
                joined = new BatchRange(
                        each.range().first(),
                        range.next(),
                        Math.min(each.range().earliestNanos(), range.earliestNanos()),
                        Math.max(each.range().latestNanos(), range.latestNanos()));
            }
        }
        all.add(new SurveyedDay(day, joined));
        all.sort(Comparator.comparingLong(each -> each.range().first()));
        catalog.putCoverage(project, coverage().withSurveyed(all));
    }

    /** The newest day of the newest gap; empty until all gaps are surveyed. */
    private Optional<SurveyedDay> nextBackfill(long firstOffset) {
        List<BatchRange> gaps = coverage().gaps(firstOffset);
        if (gaps.isEmpty() || firstUnsurveyed(firstOffset).isPresent()) {
            return Optional.empty();
        }
        BatchRange gap = gaps.getLast();
        return coverage().surveyed().reversed().stream()
                .filter(each -> each.range().overlapsOffsets(gap))
                .findFirst()
                .map(each -> new SurveyedDay(
                        each.day(),
                        gap.withOffsets(Math.max(gap.first(), each.range().first()), gap.next())));
    }

    private List<Found> recordsOf(RoomEvent<byte[]> event) {
        try {
            List<Found> records = LogRecordQuery.recordsOf(project, event);
            if (records.size() > LuceneDocumentBuilder.POSITIONS_PER_EVENT) {
                throw new IllegalArgumentException("it has too many records");
            }
            return records;
        } catch (RuntimeException e) {
            LOG.warn("the event {} is not indexed, because it cannot be read: {}", event.id(), e.toString());
            return List.of();
        }
    }

    private List<RoomEvent<byte[]>> read(From from, int events) {
        return rooms.records().read(ReadOptions.from(from).limit(events)).events();
    }

    private List<RoomEvent<byte[]>> read(long from, long to) {
        return readPage(rooms, from, to);
    }

    /** Reads the first page of events in [from, to). */
    static List<RoomEvent<byte[]>> readPage(LogProjectRooms rooms, long from, long to) {
        return rooms.records().read(ReadOptions.from(From.offset(from)).limit(EVENTS_PER_READ)).events().stream()
                .filter(event -> event.offset() < to)
                .toList();
    }
}
