package io.synap.monitoring.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.request.RequestRecordStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** One query over the windows of some projects, with time and heap limits. Confined to one thread, which may wait. */
public final class RollupQuery {
    private static final Duration TIME_MAX = Duration.ofSeconds(10);

    /** Of the sums of all groups. */
    private static final long HEAP_BYTES_MAX = 16 << 20;

    private final LogProjectStore store;
    private final List<String> projects;
    private final Predicate<EndpointKey> filter;
    private final long deadlineNanos = System.nanoTime() + TIME_MAX.toNanos();
    private boolean isPartial;

    public RollupQuery(LogProjectStore store, List<String> projects, Predicate<EndpointKey> filter) {
        this.store = store;
        this.projects = projects;
        this.filter = filter;
    }

    /**
     * The project that these arguments name, or else those with requests that the caller may read.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    static List<String> projects(LogProjectStore store, ObjectNode arguments, Predicate<String> mayRead) {
        if (arguments.hasNonNull("project")) {
            return List.of(
                    store.metadata().project(arguments.get("project").asText()).id());
        }
        Set<String> withRequests = Set.copyOf(RequestRecordStore.projects(store.client()));
        return store.metadata()
                .presentProjects()
                .filter(withRequests::contains)
                .filter(mayRead)
                .filter(LogRecordQuery.projects(arguments))
                .sorted()
                .toList();
    }

    /** For how long the oldest batch of a project that is not aggregated has waited; 0 if there is none. */
    public static long lagMillis(LogProjectStore store, String project) {
        return new RequestRecordStore(store, project)
                .read(From.offset(new RollupStore(store, project).progress().offset())).stream()
                        .mapToLong(event -> Math.max(0, store.nowMillis() - LogProjectRooms.receivedMillis(event)))
                        .findFirst()
                        .orElse(0);
    }

    /** Whether a limit has left something out. */
    boolean isPartial() {
        return isPartial;
    }

    /** The retention has removed no window of this level from this time on. */
    long keptFromMillis(RollupResolution level) {
        return projects.stream()
                .mapToLong(project -> new RollupStore(store, project).keptFromMillis(level))
                .max()
                .orElse(0);
    }

    /** This time, or the start of its hour or its day if the finer windows are no longer kept there. */
    public long widened(long fromMillis) {
        return new QueryTimeRange(fromMillis, fromMillis, RollupResolution.MINUTE)
                .widened(this, RollupResolution.DAY)
                .fromMillis();
    }

    /**
     * The metrics of each group, from one whole minute to another. Groups beyond the limit count together in
     * {@code rest}.
     */
    public <G> Map<G, RequestStatistics> statistics(
            long fromMillis, long toMillis, Function<EndpointKey, G> group, G rest) {
        Map<G, RequestStatistics> all = new LinkedHashMap<>();
        sums(fromMillis, toMillis, RollupResolution.DAY, (_, endpoint) -> group.apply(endpoint), _ -> rest)
                .forEach((key, totals) -> all.put(key, totals.statistics()));
        return all;
    }

    /**
     * Adds up the series of a range, without their countries.
     *
     * @param rest gives the group that takes the place of a further one when the heap is used up
     */
    <G> Map<G, RequestAggregate> sums(
            long fromMillis,
            long toMillis,
            RollupResolution coarsest,
            BiFunction<RollupInterval, EndpointKey, G> group,
            UnaryOperator<G> rest) {
        Map<G, RequestAggregate> sums = new LinkedHashMap<>();
        long[] bytes = {0};
        read(fromMillis, toMillis, coarsest, (span, series) -> {
            G own = group.apply(span, series.endpoint());
            G key = bytes[0] < HEAP_BYTES_MAX || sums.containsKey(own) ? own : rest.apply(own);
            isPartial |= !key.equals(own);
            RequestAggregate totals = sums.computeIfAbsent(key, _ -> new RequestAggregate());
            bytes[0] -= totals.count() == 0 ? -series.endpoint().bytes() : totals.bytes();
            bytes[0] += totals.add(series.totals(), false).bytes();
        });
        return sums;
    }

    /** Emits the series of a range, from the coarsest windows that fit into it. */
    void read(
            long fromMillis,
            long toMillis,
            RollupResolution coarsest,
            BiConsumer<RollupInterval, RollupWindow.Series> taker) {
        for (String project : projects) {
            RollupStore rooms = new RollupStore(store, project);
            cover(rooms, snapshot(rooms, fromMillis, toMillis), coarsest, fromMillis, toMillis)
                    .forEach(window -> series(window).forEach(series -> taker.accept(window.span(), series)));
        }
    }

    private static RollupStore.Snapshot snapshot(RollupStore rooms, long fromMillis, long toMillis) {
        return rooms.snapshot(
                open -> open.span().endMs() > fromMillis && open.span().startMs() < toMillis);
    }

    private static Stream<RollupWindow> cover(
            RollupStore rooms, RollupStore.Snapshot snapshot, RollupResolution level, long from, long to) {
        long first = level.ceiling(from);
        long end = level.floor(to);
        if (from >= to || level == RollupResolution.MINUTE) {
            return rooms.windows(snapshot, level, from, to);
        }
        if (first >= end) {
            return cover(rooms, snapshot, level.finer(), from, to);
        }
        return Stream.concat(
                rooms.windows(snapshot, level, first, end),
                Stream.concat(
                        cover(rooms, snapshot, level.finer(), from, first),
                        cover(rooms, snapshot, level.finer(), end, to)));
    }

    private Stream<RollupWindow.Series> series(RollupWindow window) {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the windows cannot be read in " + TIME_MAX.toSeconds() + " s; name a project or a shorter range");
        }
        return window.series().stream().filter(each -> filter.test(each.endpoint()));
    }

    /** The newest rows that are wanted. The projects share {@code rowsMax} equally. */
    List<EndpointMetricsRow> rows(
            RollupResolution level, long fromMillis, long toMillis, Predicate<EndpointMetricsRow> wanted, int rowsMax) {
        List<EndpointMetricsRow> rows = new ArrayList<>();
        for (int i = 0; i < projects.size(); i++) {
            RollupStore rooms = new RollupStore(store, projects.get(i));
            int end = rows.size() + (rowsMax - rows.size()) / (projects.size() - i);
            isPartial |= rooms.windows(snapshot(rooms, fromMillis, toMillis), level, fromMillis, toMillis)
                    .flatMap(window -> series(window).map(series -> EndpointMetricsRow.of(window.span(), series)))
                    .filter(wanted)
                    .anyMatch(row -> rows.size() == end || !rows.add(row));
        }
        return rows;
    }
}
