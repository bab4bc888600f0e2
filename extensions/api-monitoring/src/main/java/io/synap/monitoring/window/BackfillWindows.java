package io.synap.monitoring.window;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.request.RequestBackfill;
import io.synap.protocol.error.ErrorCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The windows of a project's {@linkplain RequestBackfill backfilled} records. The sealed windows of their time are
 * final, so queries add these to them. Methods block. Immutable, thread-safe.
 *
 * <p>A compacted room holds the windows, with their {@link Index} as its last event. The index also has the position of
 * the last counted record, so a rollup transaction that is repeated counts none twice.
 */
final class BackfillWindows {
    /** Keeps the index within one event. */
    private static final int WINDOWS_PER_RESOLUTION_MAX = 6000;

    /** These limits of a commit are checked between records. */
    private static final int CHANGED_WINDOWS_MAX = 900;

    private static final long CHANGED_BYTES_MAX = 3 << 20;
    private static final long WINDOW_BYTES_MAX = 900 << 10;
    private static final String INDEX_KEY = "index";

    /** @param offset negative means relative to the index event, because a commit does not know its own offsets */
    @JsonFormat(shape = JsonFormat.Shape.ARRAY)
    record Entry(long offset, long bytes) {}

    /** The windows of one resolution by their start. It is mutable until it is committed. */
    record Level(long retainedFromMs, TreeMap<Long, Entry> windows) {}

    /** A place in the request room: the backfilled records of one batch that are counted. */
    record Position(long epoch, long offset, int records) {
        boolean includes(Position other) {
            return epoch == other.epoch && (offset == other.offset ? records >= other.records : offset > other.offset);
        }
    }

    /** @param position the place in the request room after this record */
    record Request(Position position, HttpRequestRecord record) {}

    record Index(Position counted, Map<RollupResolution, Level> levels) {
        Level level(RollupResolution resolution) {
            return levels.computeIfAbsent(resolution, _ -> new Level(0, new TreeMap<>()));
        }
    }

    /** @param streamId the stream id of the index event, which fences the next commit */
    private record Loaded(Index index, String streamId) {}

    private final LogProjectStore store;
    private final String project;
    private final CompactedTable room;

    BackfillWindows(LogProjectStore store, String project) {
        this.store = store;
        this.project = project;
        this.room = new CompactedTable(store.client(), LogProjectRooms.metricWindowsRoomName("backfill", project));
    }

    private Loaded load() {
        return room.readIfExists(ReadOptions.backwardsFrom(From.last()).limit(1)).events().stream()
                .findFirst()
                .map(BackfillWindows::decodeIndex)
                .orElseGet(() -> new Loaded(new Index(new Position(0, -1, 0), new HashMap<>()), "0-0"));
    }

    private static Loaded decodeIndex(RoomEvent<byte[]> event) {
        Index index = SnakeCaseJson.read(event.value(), Index.class);
        for (Level level : index.levels().values()) {
            level.windows()
                    .replaceAll((_, entry) ->
                            entry.offset() < 0 ? new Entry(event.offset() + entry.offset(), entry.bytes()) : entry);
        }
        return new Loaded(index, event.streamId());
    }

    /** Counts these records, which are in the order of their room, except those that an earlier attempt has counted. */
    void add(List<Request> requests, RollupSettings settings) {
        while (true) {
            Loaded loaded = load();
            List<Request> remaining = requests.stream()
                    .dropWhile(each -> loaded.index().counted().includes(each.position()))
                    .toList();
            if (remaining.isEmpty()) {
                return;
            }
            Map<RollupInterval, RollupWindow> changed = new LinkedHashMap<>();
            int count = aggregate(loaded.index(), remaining, changed);
            store.metadata().addToProject(project, room::create);
            Index index = new Index(
                    remaining.get(count - 1).position(), loaded.index().levels());
            var _ = commit(new Loaded(index, loaded.streamId()), changed, settings);
        }
    }

    /** Adds as many records to their windows as one commit can take, and returns their number. */
    private int aggregate(Index index, List<Request> records, Map<RollupInterval, RollupWindow> changed) {
        IdentityHashMap<RollupWindow, Map<EndpointKey, RequestAggregate>> added = new IdentityHashMap<>();
        long bytes = 0;
        int count = 0;
        for (; count < records.size() && bytes < CHANGED_BYTES_MAX && changed.size() < CHANGED_WINDOWS_MAX; count++) {
            HttpRequestRecord record = records.get(count).record();
            EndpointKey endpoint = new EndpointKey(project, record.service(), record.method(), record.endpoint());
            for (RollupResolution resolution : RollupResolution.values()) {
                RollupInterval interval = new RollupInterval(resolution, resolution.floor(record.timeMillis()));
                Entry stored = index.level(resolution).windows().get(interval.startMs());
                bytes += stored == null || changed.containsKey(interval) ? 0 : stored.bytes();
                RollupWindow window = changed.computeIfAbsent(interval, _ -> read(interval, stored));
                RequestAggregate aggregate = added.computeIfAbsent(window, _ -> new LinkedHashMap<>())
                        .computeIfAbsent(endpoint, _ -> new RequestAggregate());
                bytes -= aggregate.count() == 0 ? -endpoint.heapBytes() : aggregate.heapBytes();
                aggregate.add(record);
                bytes += aggregate.heapBytes();
            }
        }
        added.forEach((window, series) -> series.forEach(
                (endpoint, aggregate) -> window.add(new RollupWindow.Series(endpoint, /* commit= */ 0, aggregate))));
        return count;
    }

    /** Returns an empty window if there is no entry, or if the retention has removed its event. */
    private RollupWindow read(RollupInterval interval, @Nullable Entry entry) {
        if (entry == null) {
            return new RollupWindow(project, interval);
        }
        return StorageCalls.find(ErrorCode.EVENT_NOT_FOUND, () -> room.get(entry.offset()))
                .map(event -> RollupWindow.decode(project, interval, event.value()))
                .orElseGet(() -> {
                    // A commit may have replaced the window since the index was read.
                    Entry latest =
                            load().index().level(interval.level()).windows().get(interval.startMs());
                    return read(interval, entry.equals(latest) ? null : latest);
                });
    }

    /** Applies the retention, stores what has changed, and returns the number of removed windows. */
    private long commit(Loaded loaded, Map<RollupInterval, RollupWindow> changed, RollupSettings settings) {
        Index index = loaded.index();
        List<Long> obsolete = new ArrayList<>();
        Map<RollupInterval, byte[]> encoded = new LinkedHashMap<>();
        changed.forEach((interval, window) -> {
            window.limit(settings.endpointsMax(), WINDOW_BYTES_MAX, /* commit= */ 0);
            byte[] data = window.encode();
            encoded.put(interval, data);
            index.level(interval.level())
                    .windows()
                    .compute(interval.startMs(), (_, old) -> new Entry(old == null ? -1 : old.offset(), data.length));
        });
        for (RollupResolution resolution : RollupResolution.values()) {
            removeOldest(index, resolution, resolution.retention(settings), obsolete);
        }
        if (changed.isEmpty() && obsolete.isEmpty()) {
            return 0;
        }
        encoded.keySet().removeIf(each -> !index.level(each.level()).windows().containsKey(each.startMs()));
        List<NewEvent<byte[]>> events = new ArrayList<>();
        encoded.forEach((interval, data) -> {
            long relativeOffset = (long) events.size() - encoded.size();
            index.level(interval.level()).windows().put(interval.startMs(), new Entry(relativeOffset, data.length));
            events.add(NewEvent.of(data).type("window").key(interval.level().text() + "/" + interval.startMs()));
        });
        events.add(CompactedTable.row(INDEX_KEY, index).type(INDEX_KEY));
        // The removal comes first, so that a crash leaves no window that the index does not list.
        var _ = room.removeAllPresent(obsolete.stream());
        var _ = room.putAfter(loaded.streamId(), events);
        return obsolete.size();
    }

    private void removeOldest(
            Index index, RollupResolution resolution, RollupSettings.WindowRetention limits, List<Long> obsolete) {
        TreeMap<Long, Entry> windows = index.level(resolution).windows();
        long retainedFrom = index.level(resolution).retainedFromMs();
        long expiredUntil =
                Math.max(retainedFrom, store.nowMillis() - limits.age().toMillis());
        long bytes = windows.values().stream().mapToLong(Entry::bytes).sum();
        while (!windows.isEmpty()
                && (windows.firstKey() + resolution.millis <= expiredUntil
                        || bytes > limits.bytes()
                        || windows.size() > WINDOWS_PER_RESOLUTION_MAX)) {
            Map.Entry<Long, Entry> oldest = windows.pollFirstEntry();
            bytes -= oldest.getValue().bytes();
            retainedFrom = Math.max(retainedFrom, oldest.getKey() + resolution.millis);
            if (oldest.getValue().offset() >= 0) {
                obsolete.add(oldest.getValue().offset());
            }
        }
        index.levels().put(resolution, new Level(retainedFrom, windows));
    }

    /** Returns the number of removed windows. */
    long applyRetention(RollupSettings settings) {
        return commit(load(), Map.of(), settings);
    }

    /** Returns the end of the last removed window, or 0 if none was removed. */
    long retainedFromMillis(RollupResolution resolution) {
        return load().index().level(resolution).retainedFromMs();
    }

    /** Adds the windows that start in the range to other windows of the range. Both are ordered newest first. */
    Stream<RollupWindow> addTo(Stream<RollupWindow> others, RollupResolution resolution, long from, long to) {
        NavigableMap<Long, Entry> remaining =
                load().index().level(resolution).windows().subMap(from, true, Math.max(from, to), false);
        if (remaining.isEmpty()) {
            return others;
        }
        Stream<RollupWindow> merged = others.flatMap(window -> {
            long start = window.interval().startMs();
            read(window.interval(), remaining.remove(start)).series().forEach(window::add);
            return Stream.concat(take(resolution, remaining.tailMap(start, false)), Stream.of(window));
        });
        return Stream.concat(merged, Stream.of(remaining).flatMap(oldest -> take(resolution, oldest)));
    }

    /** Removes the entries from their map, and reads their windows lazily, newest first. */
    private Stream<RollupWindow> take(RollupResolution resolution, NavigableMap<Long, Entry> entries) {
        NavigableMap<Long, Entry> taken = new TreeMap<>(entries);
        entries.clear();
        return taken.descendingMap().entrySet().stream()
                .map(each -> read(new RollupInterval(resolution, each.getKey()), each.getValue()));
    }
}
