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
 * Tells one client which windows of a minute have changed. It keeps only positions, so a slow client gets the latest
 * metrics and leaves out those between. Confined to one thread at a time.
 */
public final class RequestMetricFeed {
    public static final int PROJECTS_MAX = 100;

    /** They stay on the heap while the client does not read. */
    private static final int ROWS_MAX = 100;

    /** The room of a project's open windows, and its last commit, at the start of a round. */
    private record Position(long epoch, long nextOffset, long commit) {
        static final Position NONE = new Position(0, 0, 0);
    }

    /** The series of a minute that a round still has to return. It returns them in the order of their ids. */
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

    /** Whether a round has further series, so that the next call of {@link #pollChanges} needs no pause. */
    public boolean hasMore() {
        return !pendingWindows.isEmpty();
    }

    /** Some of the series that have changed since they were returned; at first those of the present minute. It waits. */
    public List<EndpointMetricsRow> pollChanges(LogProjectStore store) {
        if (pendingWindows.isEmpty()) {
            startRound(store);
        }
        List<EndpointMetricsRow> rows = new ArrayList<>();
        while (!pendingWindows.isEmpty() && rows.size() < ROWS_MAX) {
            PendingWindow pending = pendingWindows.remove();
            RollupInterval interval = pending.interval();
            RollupStore rollupStore = new RollupStore(store, pending.project());
            rollupStore.windows(
                            rollupStore.snapshot(open -> open.span().equals(interval)),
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

    /** Starts a round with the minutes that have changed. A project without a commit needs no call of its own. */
    private void startRound(LogProjectStore store) {
        List<String> projects = checkProjectLimit(RollupQuery.projects(store, arguments, mayRead));
        positions.keySet().retainAll(Set.copyOf(projects));
        long earliestStartMillis = hasStarted ? 0 : RollupResolution.MINUTE.floor(store.nowMillis());
        hasStarted = true;
        RollupStore.openRooms(store, projects).forEach((project, room) -> {
            Position saved = positions.get(project);
            // Commits start again in a project that was created again.
            Position previous = saved == null || saved.epoch() != room.epoch() ? Position.NONE : saved;
            if (previous.nextOffset() != room.nextOffset()) {
                RollupCheckpoint checkpoint = new RollupStore(store, project).checkpoint();
                positions.put(project, new Position(room.epoch(), room.nextOffset(), checkpoint.commit()));
                checkpoint.open().stream()
                        .filter(open -> open.span().level() == RollupResolution.MINUTE)
                        .filter(open ->
                                open.commit() > previous.commit() && open.span().startMs() >= earliestStartMillis)
                        .forEach(open -> pendingWindows.add(new PendingWindow(project, open.span(), previous.commit(), "")));
            }
        });
    }
}
