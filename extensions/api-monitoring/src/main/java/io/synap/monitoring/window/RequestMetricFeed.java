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
    private record Seen(long epoch, long nextOffset, long commit) {
        static final Seen NONE = new Seen(0, 0, 0);
    }

    /** The series of a minute that a round still has to return. It returns them in the order of their ids. */
    private record Part(String project, RollupInterval span, long afterCommit, String afterId) {}

    private final ObjectNode arguments;
    private final Predicate<EndpointKey> filter;
    private final Predicate<String> mayRead;
    private final Map<String, Seen> seen = new HashMap<>();
    private final Deque<Part> round = new ArrayDeque<>();

    private boolean hasStarted;

    /** @throws SynapException INVALID_ARGUMENT */
    public RequestMetricFeed(ObjectNode arguments, Predicate<String> mayRead) {
        this.arguments = arguments;
        this.filter = EndpointKey.filter(arguments);
        this.mayRead = mayRead;
    }

    /** @throws SynapException TOO_MANY_SUBSCRIPTIONS */
    public static List<String> limited(List<String> projects) {
        if (projects.size() > PROJECTS_MAX) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "a stream covers at most " + PROJECTS_MAX + " projects; name some with project or project__in");
        }
        return projects;
    }

    /** Whether a round has further series, so that the next call of {@link #changes} needs no pause. */
    public boolean hasMore() {
        return !round.isEmpty();
    }

    /** Some of the series that have changed since they were returned; at first those of the present minute. It waits. */
    public List<EndpointMetricsRow> changes(LogProjectStore store) {
        if (round.isEmpty()) {
            plan(store);
        }
        List<EndpointMetricsRow> rows = new ArrayList<>();
        while (!round.isEmpty() && rows.size() < ROWS_MAX) {
            Part part = round.remove();
            RollupInterval span = part.span();
            RollupStore rooms = new RollupStore(store, part.project());
            rooms.windows(
                            rooms.snapshot(open -> open.span().equals(span)),
                            RollupResolution.MINUTE,
                            span.startMs(),
                            span.endMs())
                    .flatMap(window -> window.series().stream())
                    .filter(each -> each.commit() > part.afterCommit() && filter.test(each.endpoint()))
                    .map(each -> Map.entry(each.endpoint().id(), each))
                    .filter(each -> each.getKey().compareTo(part.afterId()) > 0)
                    .sorted(Map.Entry.comparingByKey())
                    .limit((long) ROWS_MAX - rows.size())
                    .forEachOrdered(each -> rows.add(EndpointMetricsRow.of(span, each.getValue())));
            if (rows.size() == ROWS_MAX) {
                String last = rows.getLast().endpoint().id();
                round.addFirst(new Part(part.project(), span, part.afterCommit(), last));
            }
        }
        return rows;
    }

    /** Starts a round with the minutes that have changed. A project without a commit needs no call of its own. */
    private void plan(LogProjectStore store) {
        List<String> projects = limited(RollupQuery.projects(store, arguments, mayRead));
        seen.keySet().retainAll(Set.copyOf(projects));
        long first = hasStarted ? 0 : RollupResolution.MINUTE.floor(store.nowMillis());
        hasStarted = true;
        RollupStore.openRooms(store, projects).forEach((project, room) -> {
            Seen known = seen.get(project);
            // Commits start again in a project that was created again.
            Seen before = known == null || known.epoch() != room.epoch() ? Seen.NONE : known;
            if (before.nextOffset() != room.nextOffset()) {
                RollupCheckpoint progress = new RollupStore(store, project).progress();
                seen.put(project, new Seen(room.epoch(), room.nextOffset(), progress.commit()));
                progress.open().stream()
                        .filter(open -> open.span().level() == RollupResolution.MINUTE)
                        .filter(open ->
                                open.commit() > before.commit() && open.span().startMs() >= first)
                        .forEach(open -> round.add(new Part(project, open.span(), before.commit(), "")));
            }
        });
    }
}
