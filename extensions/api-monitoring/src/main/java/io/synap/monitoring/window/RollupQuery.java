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

/**
 * One query over the rollup windows of one or more projects, with time and heap limits. A window covers a minute, hour
 * or day (its resolution) and holds one series of request metrics per endpoint. Confined to one thread, which may
 * block.
 */
public final class RollupQuery {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The heap limit for the aggregates of all groups. */
    private static final long HEAP_BYTES_MAX = 16 << 20;

    private final LogProjectStore store;
    private final List<String> projects;
    private final Predicate<EndpointKey> filter;
    private final long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    private boolean isPartial;

    public RollupQuery(LogProjectStore store, List<String> projects, Predicate<EndpointKey> filter) {
        this.store = store;
        this.projects = projects;
        this.filter = filter;
    }

    /**
     * Returns the project named in the arguments, or else all readable projects that have request records.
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
                .activeProjectIds()
                .filter(withRequests::contains)
                .filter(mayRead)
                .filter(LogRecordQuery.compileProjectFilter(arguments))
                .sorted()
                .toList();
    }

    /** Returns the age of the project's oldest unaggregated batch, or 0 if there is none. */
    public static long lagMillis(LogProjectStore store, String project) {
        return new RequestRecordStore(store, project)
                        .read(From.offset(
                                new RollupStore(store, project).readCheckpoint().offset()))
                        .stream()
                        .mapToLong(event -> Math.max(0, store.nowMillis() - LogProjectRooms.receivedMillis(event)))
                        .findFirst()
                        .orElse(0);
    }

    /** Whether a limit truncated the result. */
    boolean isPartial() {
        return isPartial;
    }

    /** Returns the time from which all windows of this resolution are still retained. */
    long retainedFromMillis(RollupResolution resolution) {
        return projects.stream()
                .mapToLong(project -> new RollupStore(store, project).retainedFromMillis(resolution))
                .max()
                .orElse(0);
    }

    /** Rounds the time down to its hour or day if retention has removed the finer windows. */
    public long widenToRetained(long fromMillis) {
        return new QueryTimeRange(fromMillis, fromMillis, RollupResolution.MINUTE)
                .widenToRetained(this, RollupResolution.DAY)
                .fromMillis();
    }

    /**
     * Returns the statistics per group for a minute-aligned range. Groups beyond the heap limit are merged into
     * {@code overflowGroup}.
     */
    public <G> Map<G, RequestStatistics> statistics(
            long fromMillis, long toMillis, Function<EndpointKey, G> groupOf, G overflowGroup) {
        Map<G, RequestStatistics> statistics = new LinkedHashMap<>();
        aggregateByGroup(
                        fromMillis,
                        toMillis,
                        RollupResolution.DAY,
                        (_, endpoint) -> groupOf.apply(endpoint),
                        _ -> overflowGroup)
                .forEach((key, aggregate) -> statistics.put(key, aggregate.statistics()));
        return statistics;
    }

    /**
     * Aggregates the series of a range by group, without counts per country.
     *
     * @param overflowGroup maps an additional group to its catch-all group once the heap limit is reached
     */
    <G> Map<G, RequestAggregate> aggregateByGroup(
            long fromMillis,
            long toMillis,
            RollupResolution coarsest,
            BiFunction<RollupInterval, EndpointKey, G> groupOf,
            UnaryOperator<G> overflowGroup) {
        Map<G, RequestAggregate> sums = new LinkedHashMap<>();
        long[] heapBytes = {0};
        read(fromMillis, toMillis, coarsest, (interval, series) -> {
            G ownGroup = groupOf.apply(interval, series.endpoint());
            G key = heapBytes[0] < HEAP_BYTES_MAX || sums.containsKey(ownGroup)
                    ? ownGroup
                    : overflowGroup.apply(ownGroup);
            isPartial |= !key.equals(ownGroup);
            RequestAggregate aggregate = sums.computeIfAbsent(key, _ -> new RequestAggregate());
            // For a group's first series, add the size of its key. Otherwise subtract the aggregate's old size; the
            // next line adds its size after the merge.
            heapBytes[0] -= aggregate.count() == 0 ? -series.endpoint().heapBytes() : aggregate.heapBytes();
            heapBytes[0] +=
                    aggregate.add(series.totals(), /* withCountries= */ false).heapBytes();
        });
        return sums;
    }

    /** Emits the series of a range, from the coarsest windows that fit into it. */
    void read(
            long fromMillis,
            long toMillis,
            RollupResolution coarsest,
            BiConsumer<RollupInterval, RollupWindow.Series> consumer) {
        for (String project : projects) {
            RollupStore rollupStore = new RollupStore(store, project);
            coveringWindows(rollupStore, snapshot(rollupStore, fromMillis, toMillis), coarsest, fromMillis, toMillis)
                    .forEach(window -> series(window).forEach(series -> consumer.accept(window.interval(), series)));
        }
    }

    /** Reads a consistent view of the windows that overlap the range and are not final yet. */
    private static RollupStore.Snapshot snapshot(RollupStore rollupStore, long fromMillis, long toMillis) {
        return rollupStore.readSnapshot(
                open -> open.span().endMs() > fromMillis && open.span().startMs() < toMillis);
    }

    /**
     * Covers the range with whole windows of this resolution, and the remainders at both ends recursively with finer
     * windows.
     */
    private static Stream<RollupWindow> coveringWindows(
            RollupStore rollupStore, RollupStore.Snapshot snapshot, RollupResolution resolution, long from, long to) {
        long first = resolution.ceiling(from);
        long end = resolution.floor(to);
        if (from >= to || resolution == RollupResolution.MINUTE) {
            return rollupStore.windows(snapshot, resolution, from, to);
        }
        if (first >= end) {
            return coveringWindows(rollupStore, snapshot, resolution.finer(), from, to);
        }
        return Stream.concat(
                rollupStore.windows(snapshot, resolution, first, end),
                Stream.concat(
                        coveringWindows(rollupStore, snapshot, resolution.finer(), from, first),
                        coveringWindows(rollupStore, snapshot, resolution.finer(), end, to)));
    }

    /**
     * Returns the window's series that match the endpoint filter. Throws LIMIT_REACHED once the query has timed out.
     */
    private Stream<RollupWindow.Series> series(RollupWindow window) {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the windows cannot be read in " + TIMEOUT.toSeconds() + " s; name a project or a shorter range");
        }
        return window.series().stream().filter(candidate -> filter.test(candidate.endpoint()));
    }

    /** Returns the newest rows that match the filter. The projects share {@code rowsMax} equally. */
    List<EndpointMetricsRow> rows(
            RollupResolution resolution,
            long fromMillis,
            long toMillis,
            Predicate<EndpointMetricsRow> rowFilter,
            int rowsMax) {
        List<EndpointMetricsRow> rows = new ArrayList<>();
        for (int i = 0; i < projects.size(); i++) {
            RollupStore rollupStore = new RollupStore(store, projects.get(i));
            int rowLimit = rows.size() + (rowsMax - rows.size()) / (projects.size() - i);
            // anyMatch collects rows as a side effect, and stops with true at the first row beyond this project's
            // share.
            isPartial |= rollupStore
                    .windows(snapshot(rollupStore, fromMillis, toMillis), resolution, fromMillis, toMillis)
                    .flatMap(window -> series(window).map(series -> EndpointMetricsRow.of(window.interval(), series)))
                    .filter(rowFilter)
                    .anyMatch(row -> rows.size() == rowLimit || !rows.add(row));
        }
        return rows;
    }
}
