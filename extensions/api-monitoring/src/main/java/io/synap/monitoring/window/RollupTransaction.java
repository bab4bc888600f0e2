package io.synap.monitoring.window;

import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.request.RequestBackfill;
import io.synap.monitoring.request.RequestRecordDecoder;
import io.synap.monitoring.request.RequestRecordStore;
import io.synap.protocol.oplog.Incarnations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One commit to a project's rollup, which aggregates HTTP request records into minute, hour and day windows. No state
 * stays on the heap between transactions. Confined to one thread and used once.
 *
 * <p>A window is <em>closed</em>, and accepts no more records, once the watermark has passed its end by the grace
 * period. The next transaction <em>seals</em> it: stores it as final and merges it into the next coarser window.
 * Because these are separate commits, a retry after a crash seals identical content.
 */
final class RollupTransaction {
    /** The maximum clock skew by which a sender may be ahead of the server. */
    static final long CLOCK_SKEW_MILLIS_MAX = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(RollupTransaction.class);

    /** Limits the input per transaction, so that other projects are not starved. */
    private static final int INPUT_BYTES_MAX = 16 << 20;

    private static final int BATCHES_MAX = 4096;

    /** Backfilled records are stored together, because each commit rewrites their index. Checked between batches. */
    private static final int PENDING_BACKFILLS_MAX = 5000;

    /** The soft heap limit for aggregates, checked between batches. */
    private static final int HEAP_BYTES_MAX = 8 << 20;

    /** A window must fit into one event, including the overflow series into which excess endpoints are merged. */
    private static final long WINDOW_BYTES_MAX = 900 << 10;

    /** All open minute windows must fit into the single publish command that commits them. */
    private static final long OPEN_MINUTES_BYTES_MAX = 6 << 20;

    private final RollupCounters counters;
    private final LogProjectStore store;
    private final RollupStore rollupStore;
    private final String project;
    private final RollupSettings settings;
    private final long graceMillis;
    private final long watermarkMillis;
    private final RollupCheckpoint previousCheckpoint;

    private final Map<RollupInterval, RollupCheckpoint.Open> unchangedWindows = new HashMap<>();
    private final Map<RollupInterval, RollupWindow> changedWindows = new LinkedHashMap<>();
    private final Map<Long, Map<EndpointKey, RequestAggregate>> aggregatesByMinute = new HashMap<>();
    private final List<BackfillWindows.Request> pendingBackfills = new ArrayList<>();

    /**
     * Identifies the incarnation of the request record stream. If the stream is recreated, reading restarts at offset
     * 0.
     */
    private long inputEpoch;

    /** The offset of the next batch to read from the request record stream. */
    private long inputOffset;

    private long heapBytes;
    private long aggregatedRecords;
    private long lateRecords;
    private long backfilledRecords;
    private long futureRecords;
    private long lostBatches;
    private long sealedWindows;

    /**
     * @param sealedWindows the number of windows sealed
     * @param hasBacklog whether unaggregated batches remain
     * @param dueMillis when the next transaction is due even without new input: 0 for immediately, Long.MAX_VALUE
     *     for never
     */
    record Outcome(long aggregatedRecords, long sealedWindows, boolean hasBacklog, long dueMillis) {
        static final Outcome NONE = new Outcome(
                /* aggregatedRecords= */ 0, /* sealedWindows= */ 0, /* hasBacklog= */ false, Long.MAX_VALUE);
    }

    /**
     * Reads the project's last checkpoint.
     *
     * @param watermarkMillis the current time according to {@link RollupWatermark}, which guards against clock
     *     jumps
     */
    RollupTransaction(
            LogProjectStore store,
            RollupSettings settings,
            RollupCounters counters,
            String project,
            long watermarkMillis) {
        this.settings = settings;
        this.counters = counters;
        this.store = store;
        this.project = project;
        rollupStore = new RollupStore(store, project);
        graceMillis = settings.grace().toMillis();
        this.watermarkMillis = watermarkMillis;
        previousCheckpoint = rollupStore.readCheckpoint();
        previousCheckpoint.open().forEach(openWindow -> unchangedWindows.put(openWindow.span(), openWindow));
        inputEpoch = previousCheckpoint.epoch();
        inputOffset = previousCheckpoint.offset();
    }

    /**
     * Seals the windows that the previous commit closed, aggregates pending records, and commits if anything changed.
     */
    Outcome run() {
        Stream.of(RollupResolution.values()).forEach(this::sealClosedWindows);
        OptionalLong backlogStartMillis =
                rollupStore.requestRoomInfo().map(this::aggregateBatches).orElse(OptionalLong.empty());
        storeBackfills();
        aggregatesByMinute.forEach((start, series) -> {
            RollupWindow window = windowForUpdate(new RollupInterval(RollupResolution.MINUTE, start));
            series.forEach(
                    (endpoint, aggregate) -> window.add(new RollupWindow.Series(endpoint, commitNumber(), aggregate)));
            series.clear();
            applyLimits(window);
        });
        LongSummaryStatistics windowEnds =
                openIntervals().mapToLong(RollupInterval::endMs).summaryStatistics();
        // Close windows up to the watermark or the oldest unread batch, whichever is earlier, minus the grace period.
        // The result never decreases. It is capped at the end of the last open window, to limit the effect of a
        // temporary clock jump.
        long closedUntilMillis = Math.max(
                previousCheckpoint.closedMs(),
                Math.min(
                        RollupResolution.MINUTE.floor(
                                Math.min(backlogStartMillis.orElse(watermarkMillis), watermarkMillis) - graceMillis),
                        windowEnds.getMax()));
        boolean closesWindow = windowEnds.getMin() <= closedUntilMillis;
        if (closesWindow || sealedWindows > 0 || inputOffset != previousCheckpoint.offset()) {
            commit(closedUntilMillis);
        }
        long due = windowEnds.getCount() == 0 ? Long.MAX_VALUE : windowEnds.getMin() + graceMillis;
        return new Outcome(
                aggregatedRecords,
                sealedWindows,
                backlogStartMillis.isPresent(),
                closesWindow || backlogStartMillis.isPresent() ? 0 : due);
    }

    /** The number of this commit. */
    private long commitNumber() {
        return previousCheckpoint.commit() + 1;
    }

    private Stream<RollupInterval> openIntervals() {
        return Stream.concat(unchangedWindows.keySet().stream(), changedWindows.keySet().stream());
    }

    /** Loads or creates the open window and marks it as changed, so that the commit writes it. */
    private RollupWindow windowForUpdate(RollupInterval interval) {
        RollupCheckpoint.Open stored = unchangedWindows.remove(interval);
        return changedWindows.computeIfAbsent(
                interval,
                _ -> stored == null ? new RollupWindow(project, interval) : rollupStore.readOpenWindow(stored));
    }

    private void applyLimits(RollupWindow window) {
        // The open minutes share one size limit. They span the grace period plus a margin for the current minute, clock
        // skew and sealing.
        long minutesMax = settings.grace().toMinutes() + 3;
        long bytesMax = window.interval().level() == RollupResolution.MINUTE
                ? Math.min(WINDOW_BYTES_MAX, OPEN_MINUTES_BYTES_MAX / minutesMax)
                : WINDOW_BYTES_MAX;
        window.limit(settings.endpointsMax(), bytesMax, commitNumber());
    }

    private void sealClosedWindows(RollupResolution resolution) {
        List<RollupInterval> due = openIntervals()
                .filter(interval -> interval.level() == resolution && interval.endMs() <= previousCheckpoint.closedMs())
                .sorted(Comparator.comparingLong(RollupInterval::startMs))
                .toList();
        for (RollupInterval interval : due) {
            RollupWindow window = windowForUpdate(interval);
            changedWindows.remove(interval);
            rollupStore.storeSealedWindow(window, settings);
            sealedWindows++;
            if (resolution != RollupResolution.DAY) {
                RollupWindow next = windowForUpdate(interval.enclosing(resolution.coarser()));
                window.series().forEach(next::add);
                applyLimits(next);
            }
        }
    }

    /**
     * Aggregates batches up to the limits. Returns the ingestion time of the first remaining batch, or empty if there
     * is no backlog.
     */
    private OptionalLong aggregateBatches(RoomInfo input) {
        if (input.epoch() != inputEpoch) {
            inputEpoch = input.epoch();
            inputOffset = 0;
        }
        RequestRecordStore recordStore = new RequestRecordStore(store, project);
        long firstMillis = Long.MAX_VALUE;
        long bytes = 0;
        for (int batches = 0; inputOffset < input.nextOffset(); ) {
            List<RoomEvent<byte[]>> page = recordStore.read(From.offset(inputOffset));
            if (page.isEmpty()) {
                skipLostBatches(input.nextOffset());
            }
            for (RoomEvent<byte[]> event : page) {
                // Stream ids can be in the future after the clock was set back.
                long receivedMillis = Math.min(LogProjectRooms.receivedMillis(event), store.nowMillis());
                firstMillis = Math.min(firstMillis, receivedMillis);
                // Reading at most one minute of input bounds the number of open windows.
                if (receivedMillis - firstMillis > RollupResolution.MINUTE.millis
                        || ++batches > BATCHES_MAX
                        || bytes > INPUT_BYTES_MAX
                        || heapBytes > HEAP_BYTES_MAX) {
                    return OptionalLong.of(receivedMillis);
                }
                skipLostBatches(event.offset());
                aggregateBatch(event, receivedMillis);
                bytes += event.data().map(data -> data.length).orElse(0);
                inputOffset++;
            }
        }
        return OptionalLong.empty();
    }

    private void skipLostBatches(long next) {
        // After a crash, a room's offsets jump by a multiple of 2^32. Only the low 32 bits of the gap are therefore
        // lost batches. The gap of a recovery gives no count.
        lostBatches +=
                Incarnations.liesBetween(inputOffset, next) ? 0 : Integer.toUnsignedLong((int) (next - inputOffset));
        inputOffset = next;
    }

    /**
     * Counts each record in the window of its start, or else of its end, or else in the nearest open window. Lateness is
     * measured against ingestion time, so a processing backlog does not make records late.
     */
    private void aggregateBatch(RoomEvent<byte[]> event, long receivedMillis) {
        long earliest = Math.max(previousCheckpoint.closedMs(), receivedMillis - graceMillis);
        List<HttpRequestRecord> backfilled = new ArrayList<>();
        try {
            RequestRecordDecoder.forEachSummary(event, record -> {
                long millis = record.timeMillis();
                if (millis < earliest) {
                    millis = Math.min(RequestBackfill.endMillis(record), receivedMillis);
                    if (RequestBackfill.includes(millis, receivedMillis, settings.grace())) {
                        backfilled.add(record);
                        return;
                    }
                    lateRecords += millis < earliest ? 1 : 0;
                } else if (millis > receivedMillis + CLOCK_SKEW_MILLIS_MAX) {
                    millis = receivedMillis;
                    futureRecords++;
                }
                aggregateRecord(record, Math.max(millis, earliest));
            });
        } catch (IllegalArgumentException e) {
            LOG.warn("the request rollup skips the rest of a batch: {}", e.getMessage());
            lostBatches++;
        }
        for (int i = 0; i < backfilled.size(); i++) {
            BackfillWindows.Position position = new BackfillWindows.Position(inputEpoch, event.offset(), i + 1);
            pendingBackfills.add(new BackfillWindows.Request(position, backfilled.get(i)));
        }
        if (pendingBackfills.size() >= PENDING_BACKFILLS_MAX) {
            storeBackfills();
        }
    }

    private void storeBackfills() {
        if (!pendingBackfills.isEmpty()) {
            rollupStore.backfills().add(pendingBackfills, settings);
            backfilledRecords += pendingBackfills.size();
            pendingBackfills.clear();
        }
    }

    private void aggregateRecord(HttpRequestRecord record, long windowMillis) {
        Map<EndpointKey, RequestAggregate> series = aggregatesByMinute.computeIfAbsent(
                RollupResolution.MINUTE.floor(windowMillis), _ -> new LinkedHashMap<>());
        EndpointKey endpoint = new EndpointKey(project, record.service(), record.method(), record.endpoint());
        RequestAggregate aggregate = series.computeIfAbsent(endpoint, _ -> new RequestAggregate());
        // For an endpoint's first record, add the size of its route string. Otherwise subtract the aggregate's old
        // size, which is replaced below.
        heapBytes -= aggregate.count() == 0 ? -2L * record.endpoint().length() : aggregate.heapBytes();
        aggregate.add(record);
        heapBytes += aggregate.heapBytes();
        aggregatedRecords++;
    }

    private void commit(long closedUntilMillis) {
        List<RollupCheckpoint.Open> open = new ArrayList<>(unchangedWindows.values());
        // The changed windows are appended directly before the checkpoint, which refers to them by negative relative
        // offsets.
        long distance = changedWindows.size();
        for (RollupInterval interval : changedWindows.keySet()) {
            open.add(new RollupCheckpoint.Open(interval, commitNumber(), -distance--));
        }
        RollupCheckpoint.Counts counts = previousCheckpoint
                .counts()
                .plus(new RollupCheckpoint.Counts(
                        aggregatedRecords, lateRecords + backfilledRecords, futureRecords, lostBatches));
        rollupStore.commit(
                previousCheckpoint,
                changedWindows.values(),
                new RollupCheckpoint(
                        commitNumber(),
                        inputEpoch,
                        inputOffset,
                        closedUntilMillis,
                        previousCheckpoint.closedMs(),
                        open,
                        counts));
        counters.aggregated.add(aggregatedRecords - lateRecords - futureRecords);
        counters.late.add(lateRecords + backfilledRecords);
        counters.future.add(futureRecords);
        counters.lostBatches.add(lostBatches);
    }
}
