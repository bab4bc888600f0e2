package io.synap.monitoring.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A change feed of one-minute windows for one subscriber. It stores only positions, so a slow subscriber skips
 * intermediate updates and receives the latest metrics. Confined to one thread at a time.
 */
public final class RequestMetricFeed {
    public static final int PROJECTS_MAX = 100;

    /** Bounds the rows per poll, which stay on the heap until the subscriber reads them. */
    private static final int ROWS_MAX = 100;

    /** The position of a project's open-window room and its last commit number, at the start of a polling round. */
    private record Position(long epoch, long nextOffset, long commit) {
        static final Position NONE = new Position(/* epoch= */ 0, /* nextOffset= */ 0, /* commit= */ 0);
    }

    /** A cursor over the changed series of one minute, which are returned in id order. */
    private record PendingWindow(String project, RollupInterval interval, long afterCommit, String afterId) {}

    private final ObjectNode arguments;
    private final Predicate<EndpointKey> filter;
    private final Predicate<String> mayRead;
    private final Map<String, Position> positions = new HashMap<>();
    private final Deque<PendingWindow> pendingWindows = new ArrayDeque<>();

    private boolean hasStarted;

    /** @throws SynapException INVALID_ARGUMENT */
    public RequestMetricFeed(ObjectNode arguments, Predicate<String> mayRead) {
        this.arguments = arguments;
        this.filter = EndpointKey.filter(arguments);
        this.mayRead = mayRead;
    }

    /** @throws SynapException TOO_MANY_SUBSCRIPTIONS */
    public static List<String> checkProjectLimit(List<String> projects) {
        if (projects.size() > PROJECTS_MAX) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "a stream covers at most " + PROJECTS_MAX + " projects; name some with project or project__in");
        }
        return projects;
    }

    /** Whether the current round has more series, so that {@link #pollChanges} can be called again without delay. */
    public boolean hasMore() {
        return !pendingWindows.isEmpty();
    }

    /**
     * Returns the next page of series that changed since they were last returned, starting with the current minute.
     * Blocks on storage reads.
     */
    public List<EndpointMetricsRow> pollChanges(LogProjectStore store) {
        if (pendingWindows.isEmpty()) {
            startRound(store);
        }
        List<EndpointMetricsRow> rows = new ArrayList<>();
        while (!pendingWindows.isEmpty() && rows.size() < ROWS_MAX) {
            PendingWindow pending = pendingWindows.remove();
            RollupInterval interval = pending.interval();
            RollupStore rollupStore = new RollupStore(store, pending.project());
            rollupStore
                    .windows(
                            rollupStore.readSnapshot(open -> open.span().equals(interval)),
                            RollupResolution.MINUTE,
                            interval.startMs(),
                            interval.endMs())
                    .flatMap(window -> window.series().stream())
                    .filter(series -> series.commit() > pending.afterCommit() && filter.test(series.endpoint()))
                    .map(series -> Map.entry(series.endpoint().id(), series))
                    .filter(series -> series.getKey().compareTo(pending.afterId()) > 0)
                    .sorted(Map.Entry.comparingByKey())
                    .limit((long) ROWS_MAX - rows.size())
                    .forEachOrdered(series -> rows.add(EndpointMetricsRow.of(interval, series.getValue())));
            if (rows.size() == ROWS_MAX) {
                String lastId = rows.getLast().endpoint().id();
                pendingWindows.addFirst(new PendingWindow(pending.project(), interval, pending.afterCommit(), lastId));
            }
        }
        return rows;
    }

    /** Queues the changed minutes. A project's checkpoint is read only if it has a new commit. */
    private void startRound(LogProjectStore store) {
        List<String> projects = checkProjectLimit(RollupQuery.projects(store, arguments, mayRead));
        positions.keySet().retainAll(Set.copyOf(projects));
        long earliestStartMillis = hasStarted ? 0 : RollupResolution.MINUTE.floor(store.nowMillis());
        hasStarted = true;
        RollupStore.listOpenWindowRooms(store, projects).forEach((project, room) -> {
            Position saved = positions.get(project);
            // Commit numbers restart when a project is recreated.
            Position previous = saved == null || saved.epoch() != room.epoch() ? Position.NONE : saved;
            if (previous.nextOffset() != room.nextOffset()) {
                RollupCheckpoint checkpoint = new RollupStore(store, project).readCheckpoint();
                positions.put(project, new Position(room.epoch(), room.nextOffset(), checkpoint.commit()));
                checkpoint.open().stream()
                        .filter(open -> open.span().level() == RollupResolution.MINUTE)
                        .filter(open ->
                                open.commit() > previous.commit() && open.span().startMs() >= earliestStartMillis)
                        .forEach(open ->
                                pendingWindows.add(new PendingWindow(project, open.span(), previous.commit(), "")));
            }
        });
    }
}
