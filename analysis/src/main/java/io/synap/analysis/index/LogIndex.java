package io.synap.analysis.index;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
import io.synap.analysis.upload.StoredFile;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The index of a node, for all its projects. Its thread starts with the first search or with {@link #start}. A search first waits
 * up to 5 seconds for records that are not indexed yet, unless they are many. Thread-safe; its methods wait.
 *
 * <p>Times are nanoseconds since 1970. A range includes its start, and not its end. The methods throw PROJECT_NOT_FOUND.
 */
public final class LogIndex implements AutoCloseable {
    /** Of {@link #streams}; more make the result partial. */
    public static final int STREAMS_MAX = 10_000;

    private static final Duration WAIT_MAX = Duration.ofSeconds(5);
    /** Of compressed records; it takes about a second to index so many. */
    private static final long AWAITED_BYTES_MAX = 2 << 20;

    /** @param partial whether the time was over, a limit was reached, or the index is rebuilt or paused */
    public record Result<T>(T value, boolean partial, Lag lag) {}

    /** The records with the same labels; {@code bytes} are those of their bodies. */
    public record LogStream(SortedMap<String, String> labels, long lines, long bytes) {}

    /**
     * Records by their time and their stream.
     *
     * @param streams tests the labels
     * @param substrings texts that the bodies must contain. They are a hint: other records can be found too
     */
    public record Lines(
            String project,
            long fromNanos,
            long toNanos,
            Predicate<SortedMap<String, String>> streams,
            List<String> substrings) {
        private Criteria criteria() {
            List<Condition> all = new ArrayList<>(List.of(new Condition.Labels(streams)));
            substrings.forEach(each -> all.add(Phrase.hint(each)));
            return new Criteria(project, fromNanos, toNanos, new Condition.All(all));
        }
    }

    private final LogStore store;
    private final Feeder feeder;
    private @Nullable Demand demand;

    /** Starts nothing. */
    public LogIndex(LogStore store) {
        this.store = store;
        this.feeder = new Feeder(store);
    }

    /** Follows the rooms from here on. Further calls do nothing. */
    public void start() {
        var _ = demand();
    }

    private synchronized Demand demand() {
        if (demand == null) {
            demand = feeder.start();
        }
        return demand;
    }

    /** @param time after which the search returns what it has */
    public Search search(Criteria criteria, Duration time) {
        return search(criteria, time, WAIT_MAX);
    }

    private Search search(Criteria criteria, Duration time, Duration waitMax) {
        String project = criteria.project;
        ProjectRooms rooms = store.rooms(project);
        Set<String> hidden = StoredFile.deletedIds(store.catalogue(), project);
        RoomInfo room = rooms.rooms().info(rooms.records());
        Demand running = demand();
        View view = running.view(
                project, each -> each.of(project, room).has(room), each -> isFar(each, project, room), waitMax);
        try {
            Position position = view.of(project, room);
            Lag lag = new Lag(running.status(), position.behind(room), millisBehind(rooms, position, room));
            Position retained = position.withRange(Position.firstOf(room), position.next());
            Search.Scope scope = new Search.Scope(rooms, retained, hidden, lag);
            return new Search(criteria, running, view, scope, System.nanoTime() + time.toNanos());
        } catch (RuntimeException failed) {
            view.close();
            throw failed;
        }
    }

    /** An index that has not looked at the project yet can have all of it. */
    private static boolean isFar(View view, String project, RoomInfo room) {
        long bytes = view.of(project, room).behind(room) * (room.bytes() / Math.max(1, room.length()));
        return view.positions().containsKey(project) && bytes > AWAITED_BYTES_MAX;
    }

    private long millisBehind(ProjectRooms rooms, Position position, RoomInfo room) {
        if (position.behind(room) == 0) {
            return 0;
        }
        return rooms
                .rooms()
                .read(
                        rooms.records(),
                        ReadOptions.from(From.offset(position.next())).limit(1))
                .events()
                .stream()
                .mapToLong(event ->
                        Math.max(1, store.clock().millis() - event.timestamp().toEpochMilli()))
                .sum();
    }

    /** How far behind the index is at this moment. */
    public Lag lag(String project) {
        try (Search search =
                search(new Criteria(project, 0, 0, new Condition.All(List.of())), Duration.ZERO, Duration.ZERO)) {
            return search.lag();
        }
    }

    /** The streams that have records in a range, in no order. It reads no record. */
    public Result<List<LogStream>> streams(String project, long fromNanos, long toNanos, Duration time) {
        Map<SortedMap<String, String>, long[]> sums = new HashMap<>();
        long[] others = new long[2];
        Result<?> counted = count(new Lines(project, fromNanos, toNanos, labels -> true, List.of()), time, labels -> {
            long[] sum = sums.size() < STREAMS_MAX
                    ? sums.computeIfAbsent(labels, each -> new long[2])
                    : sums.getOrDefault(labels, others);
            return (timeNanos, bytes) -> {
                sum[0]++;
                sum[1] += bytes;
            };
        });
        List<LogStream> all = new ArrayList<>();
        sums.forEach((labels, sum) -> all.add(new LogStream(labels, sum[0], sum[1])));
        return new Result<>(all, counted.partial() || others[0] > 0, counted.lag());
    }

    /**
     * Gives the time and the size of each record to the counter of its stream, which can sum them by steps of time. It reads no
     * record. The value is their number.
     *
     * @param counters can be asked several times for a stream
     */
    public Result<Long> count(
            Lines lines, Duration time, Function<SortedMap<String, String>, Search.Counter> counters) {
        try (Search search = search(lines.criteria(), time)) {
            search.countByStream(counters);
            return new Result<>(search.count(), search.isPartial(), search.lag());
        }
    }

    /**
     * Gives the records in the order of their times. The value is their number.
     *
     * @param reader returns whether it wants more
     */
    public Result<Long> read(Lines lines, boolean newestFirst, Duration time, Predicate<Found> reader) {
        long[] count = {0};
        try (Search search = search(lines.criteria(), time)) {
            search.read(newestFirst, null, (record, hit) -> {
                count[0]++;
                return reader.test(record);
            });
            return new Result<>(count[0], search.isPartial(), search.lag());
        }
    }

    /**
     * The number of records that a search finds.
     *
     * @param arguments see {@link Criteria#of}, which also checks them without a search
     */
    public Result<Long> count(String project, ObjectNode arguments, Duration time) {
        try (Search search = search(Criteria.of(store, project, arguments), time)) {
            return new Result<>(search.count(), search.isPartial(), search.lag());
        }
    }

    @Override
    public void close() {
        feeder.close();
    }
}
