package io.synap.monitoring.window;

import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.request.RequestRecordDecoder;
import io.synap.monitoring.request.RequestRecordStore;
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
 * One commit to the windows of a project: it seals the windows that the commit before has closed, and aggregates some
 * batches. Nothing stays on the heap between two steps. Confined to one thread, and used once.
 *
 * <p>A window is closed by one commit and sealed by the next. So a step that is repeated after a crash seals the same
 * content.
 */
final class RollupTransaction {
    /** The clock of a service may be so far ahead. */
    static final long AHEAD_MILLIS_MAX = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(RollupTransaction.class);

    /** Then other projects have their turn. */
    private static final int BATCH_BYTES_MAX = 16 << 20;

    private static final int BATCHES_MAX = 4096;

    /** The heap for what was aggregated; one batch can exceed it. */
    private static final int HEAP_BYTES_MAX = 8 << 20;

    /** With its overflow it must fit into an event. */
    private static final long WINDOW_BYTES_MAX = 900 << 10;

    /** All open minutes must fit into one command. */
    private static final long OPEN_MINUTES_BYTES_MAX = 6 << 20;

    private final RollupCounters counters;
    private final LogProjectStore store;
    private final RollupStore rooms;
    private final String project;
    private final RollupSettings settings;
    private final long graceMillis;
    private final long nowMillis;
    private final RollupCheckpoint before;

    private final Map<RollupInterval, RollupCheckpoint.Open> unchanged = new HashMap<>();
    private final Map<RollupInterval, RollupWindow> changed = new LinkedHashMap<>();
    private final Map<Long, Map<EndpointKey, RequestAggregate>> minutes = new HashMap<>();

    private long epoch;
    private long offset;
    private long heapBytes;
    private long folded;
    private long late;
    private long future;
    private long lostBatches;
    private long sealed;

    /**
     * @param sealed how many windows were sealed
     * @param isBehind whether batches are left
     * @param dueMillis when the next step has work without a further batch: 0 for at once, Long.MAX_VALUE for never
     */
    record Outcome(long folded, long sealed, boolean isBehind, long dueMillis) {
        static final Outcome NONE = new Outcome(0, 0, false, Long.MAX_VALUE);
    }

    /** @param nowMillis see {@link RollupWatermark} */
    RollupTransaction(
            LogProjectStore store, RollupSettings settings, RollupCounters counters, String project, long nowMillis) {
        this.settings = settings;
        this.counters = counters;
        this.store = store;
        this.project = project;
        rooms = new RollupStore(store, project);
        graceMillis = settings.grace().toMillis();
        this.nowMillis = nowMillis;
        before = rooms.progress();
        before.open().forEach(each -> unchanged.put(each.span(), each));
        epoch = before.epoch();
        offset = before.offset();
    }

    Outcome run() {
        Stream.of(RollupResolution.values()).forEach(this::seal);
        OptionalLong waiting = rooms.input().map(this::fold).orElse(OptionalLong.empty());
        minutes.forEach((start, series) -> {
            RollupWindow window = change(new RollupInterval(RollupResolution.MINUTE, start));
            series.forEach((endpoint, totals) -> window.add(new RollupWindow.Series(endpoint, stamp(), totals)));
            series.clear();
            limit(window);
        });
        LongSummaryStatistics ends = spans().mapToLong(RollupInterval::endMs).summaryStatistics();
        // Not beyond the last window, so that a clock that is wrong for a moment closes little.
        long closed = Math.max(
                before.closedMs(),
                Math.min(
                        RollupResolution.MINUTE.floor(Math.min(waiting.orElse(nowMillis), nowMillis) - graceMillis),
                        ends.getMax()));
        boolean closes = ends.getMin() <= closed;
        if (closes || sealed > 0 || offset != before.offset()) {
            commit(closed);
        }
        long due = ends.getCount() == 0 ? Long.MAX_VALUE : ends.getMin() + graceMillis;
        return new Outcome(folded, sealed, waiting.isPresent(), closes || waiting.isPresent() ? 0 : due);
    }

    /** The number of this commit. */
    private long stamp() {
        return before.commit() + 1;
    }

    private Stream<RollupInterval> spans() {
        return Stream.concat(unchanged.keySet().stream(), changed.keySet().stream());
    }

    private RollupWindow change(RollupInterval span) {
        RollupCheckpoint.Open stored = unchanged.remove(span);
        return changed.computeIfAbsent(
                span, _ -> stored == null ? new RollupWindow(project, span) : rooms.read(stored));
    }

    private void limit(RollupWindow window) {
        long minutesMax = settings.grace().toMinutes() + 3;
        long bytesMax = window.span().level() == RollupResolution.MINUTE
                ? Math.min(WINDOW_BYTES_MAX, OPEN_MINUTES_BYTES_MAX / minutesMax)
                : WINDOW_BYTES_MAX;
        window.limit(settings.endpointsMax(), bytesMax, stamp());
    }

    private void seal(RollupResolution level) {
        List<RollupInterval> due = spans().filter(span -> span.level() == level && span.endMs() <= before.closedMs())
                .sorted(Comparator.comparingLong(RollupInterval::startMs))
                .toList();
        for (RollupInterval span : due) {
            RollupWindow window = change(span);
            changed.remove(span);
            rooms.seal(window, settings);
            sealed++;
            if (level != RollupResolution.DAY) {
                RollupWindow next = change(span.in(level.coarser()));
                window.series().forEach(next::add);
                limit(next);
            }
        }
    }

    /** Returns when the first batch that it has left was received. */
    private OptionalLong fold(RoomInfo input) {
        if (input.epoch() != epoch) {
            epoch = input.epoch();
            offset = 0;
        }
        RequestRecordStore room = new RequestRecordStore(store, project);
        long firstMillis = Long.MAX_VALUE;
        long bytes = 0;
        for (int batches = 0; offset < input.nextOffset(); ) {
            List<RoomEvent<byte[]>> page = room.read(From.offset(offset));
            if (page.isEmpty()) {
                skipTo(input.nextOffset());
            }
            for (RoomEvent<byte[]> event : page) {
                // Stream ids stand still after the clock was set back.
                long received = Math.min(LogProjectRooms.receivedMillis(event), store.nowMillis());
                firstMillis = Math.min(firstMillis, received);
                // The batches of one minute bound the number of open windows.
                if (received - firstMillis > RollupResolution.MINUTE.millis
                        || ++batches > BATCHES_MAX
                        || bytes > BATCH_BYTES_MAX
                        || heapBytes > HEAP_BYTES_MAX) {
                    return OptionalLong.of(received);
                }
                skipTo(event.offset());
                fold(event, received);
                bytes += event.data().map(data -> data.length).orElse(0);
                offset++;
            }
        }
        return OptionalLong.empty();
    }

    private void skipTo(long next) {
        // Offsets skip multiples of 2^32 after a crash.
        lostBatches += Integer.toUnsignedLong((int) (next - offset));
        offset = next;
    }

    /** The receipt decides what is late, so a backlog does not make records late. */
    private void fold(RoomEvent<byte[]> event, long receivedMillis) {
        long earliest = Math.max(before.closedMs(), receivedMillis - graceMillis);
        try {
            RequestRecordDecoder.summaries(event, record -> {
                if (record.timeMillis() < earliest) {
                    late++;
                } else if (record.timeMillis() > receivedMillis + AHEAD_MILLIS_MAX) {
                    future++;
                } else {
                    add(record);
                }
            });
        } catch (IllegalArgumentException damaged) {
            LOG.warn("the request rollup skips the rest of a batch: {}", damaged.getMessage());
            lostBatches++;
        }
    }

    private void add(HttpRequestRecord record) {
        Map<EndpointKey, RequestAggregate> series =
                minutes.computeIfAbsent(RollupResolution.MINUTE.floor(record.timeMillis()), _ -> new LinkedHashMap<>());
        EndpointKey endpoint = new EndpointKey(project, record.service(), record.method(), record.endpoint());
        RequestAggregate totals = series.computeIfAbsent(endpoint, _ -> new RequestAggregate());
        heapBytes -= totals.count() == 0 ? -2L * record.endpoint().length() : totals.bytes();
        totals.add(record);
        heapBytes += totals.bytes();
        folded++;
    }

    private void commit(long closedMillis) {
        List<RollupCheckpoint.Open> open = new ArrayList<>(unchanged.values());
        long distance = changed.size();
        for (RollupInterval span : changed.keySet()) {
            open.add(new RollupCheckpoint.Open(span, stamp(), -distance--));
        }
        RollupCheckpoint.Counts counts =
                before.counts().plus(new RollupCheckpoint.Counts(folded, late, future, lostBatches));
        rooms.commit(
                before,
                changed.values(),
                new RollupCheckpoint(stamp(), epoch, offset, closedMillis, before.closedMs(), open, counts));
        counters.folded.add(folded);
        counters.late.add(late);
        counters.future.add(future);
        counters.lostBatches.add(lostBatches);
    }
}
