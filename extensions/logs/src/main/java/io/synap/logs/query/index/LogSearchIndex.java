package io.synap.logs.query.index;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomInfo;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.store.LogIndexSettings;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The index of a node, for all its projects. Its thread starts with the first search or with {@link #start}. A search first waits
 * up to 5 seconds for records that are not indexed yet, unless they are many. Thread-safe; its methods wait.
 *
 * <p>Times are nanoseconds since 1970. A range includes its start, and not its end. The methods throw PROJECT_NOT_FOUND.
 */
public final class LogSearchIndex implements AutoCloseable {

    private static final Duration WAIT_MAX = Duration.ofSeconds(5);
    /** Of compressed records; it takes about a second to index so many. */
    private static final long AWAITED_BYTES_MAX = 2 << 20;

    /** @param partial whether the time was over, a limit was reached, or the index is rebuilt or paused */
    public record Result<T>(T value, boolean partial, LogIndexLag lag) {}

    private final LogProjectStore store;
    private final LogIndexer indexer;
    private @Nullable IndexRefreshCoordinator refreshCoordinator;

    /** Starts nothing. */
    public LogSearchIndex(LogProjectStore store) {
        this(store, store.settings().index());
    }

    /** An index with other settings than those of the store. */
    public LogSearchIndex(LogProjectStore store, LogIndexSettings settings) {
        this.store = store;
        this.indexer = new LogIndexer(store, settings);
    }

    /** Follows the rooms from here on. Further calls do nothing. */
    public void start() {
        var _ = refreshCoordinator();
    }

    private synchronized IndexRefreshCoordinator refreshCoordinator() {
        if (refreshCoordinator == null) {
            refreshCoordinator = indexer.start();
        }
        return refreshCoordinator;
    }

    /** @param time after which the search returns what it has */
    public LogIndexSearch search(LogSearchCriteria criteria, Duration time) {
        return search(criteria, time, WAIT_MAX);
    }

    /** Does not wait for the index. It sees all that an earlier search has seen. */
    public LogIndexSearch searchAtOnce(LogSearchCriteria criteria, Duration time) {
        return search(criteria, time, Duration.ZERO);
    }

    private LogIndexSearch search(LogSearchCriteria criteria, Duration time, Duration waitMax) {
        String project = criteria.project;
        LogProjectRooms rooms = store.rooms(project);
        Set<String> hidden = UploadedFileMetadata.deletedIds(store.metadata(), project);
        RoomInfo room = rooms.records().info();
        IndexRefreshCoordinator running = refreshCoordinator();
        LogIndexView view = running.view(
                project, each -> each.of(project, room).has(room), each -> isFar(each, project, room), waitMax);
        ProjectCoverage coverage = view.of(project, room);
        LogIndexStatus status = running.status();
        boolean isReady = status.state() == LogIndexStatus.State.READY;
        boolean isIncomplete = (coverage.tail(room) > 0 && (!isReady || coverage.equals(ProjectCoverage.NONE)))
                || coverage.hasGapAt(room, criteria.fromNanos, criteria.toNanos)
                || (coverage.hasRemoved(room) && !waitMax.isZero());
        if (isReady && coverage.behind(room) > coverage.tail(room)) {
            status = status.with(LogIndexStatus.State.REBUILDING, "earlier days are being indexed");
        }
        LogIndexLag lag = new LogIndexLag(status, coverage.behind(room), millisBehind(rooms, coverage, room));
        long first = ProjectCoverage.RoomState.of(room).first();
        return new LogIndexSearch(
                new SliceSearcher.Filter(criteria, first, hidden, System.nanoTime() + time.toNanos()),
                new LogIndexSearch.Scope(rooms, coverage, lag, isIncomplete),
                running);
    }

    /** An index that has not looked at the project yet can have all of it. The tail is indexed before the gaps. */
    private static boolean isFar(LogIndexView view, String project, RoomInfo room) {
        ProjectCoverage coverage = view.of(project, room);
        long events = coverage.tail(room) > 0 ? coverage.tail(room) : coverage.behind(room);
        return view.projects().containsKey(project)
                && events * (room.bytes() / Math.max(1, room.length())) > AWAITED_BYTES_MAX;
    }

    private long millisBehind(LogProjectRooms rooms, ProjectCoverage coverage, RoomInfo room) {
        if (coverage.tail(room) == 0) {
            return 0;
        }
        return rooms
                .records()
                .read(ReadOptions.from(From.offset(coverage.next())).limit(1))
                .events()
                .stream()
                .mapToLong(event ->
                        Math.max(1, store.nowMillis() - event.timestamp().toEpochMilli()))
                .sum();
    }

    /**
     * Maps an offset of a project's room to the first one from there on that can have records of a range of milliseconds. It skips whole
     * days of ingestion, and only those that are indexed. It neither starts the index nor waits for it.
     */
    public synchronized LongUnaryOperator skipping(String project, RoomInfo room, long fromMillis, long toMillis) {
        ProjectCoverage coverage = refreshCoordinator == null
                ? ProjectCoverage.NONE
                : refreshCoordinator.view().of(project, room);
        long from = LogSearchCriteria.nanos(fromMillis, 0);
        long to = LogSearchCriteria.nanos(toMillis, 0);
        return offset -> Math.min(coverage.skip(offset, from, to), room.nextOffset());
    }

    /** The current indexing lag. */
    public LogIndexLag lag(String project) {
        return lag(project, Duration.ZERO);
    }

    /** The indexing lag after the wait of a search. */
    public LogIndexLag awaitedLag(String project) {
        return lag(project, WAIT_MAX);
    }

    private LogIndexLag lag(String project, Duration waitMax) {
        try (LogIndexSearch search = search(
                new LogSearchCriteria(project, 0, 0, new SearchPredicate.All(List.of())), Duration.ZERO, waitMax)) {
            return search.lag();
        }
    }

    /**
     * The number of records that a search finds.
     *
     * @param arguments see {@link LogSearchCriteria#of}, which also checks them without a search
     */
    public Result<Long> count(String project, ObjectNode arguments, Duration time) {
        try (LogIndexSearch search = search(LogSearchCriteria.of(store, project, arguments), time)) {
            return new Result<>(search.count(), search.isPartial(), search.lag());
        }
    }

    @Override
    public void close() {
        indexer.close();
    }
}
