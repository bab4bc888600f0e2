package io.synap.monitoring.window;

import io.synap.client.error.SynapClientException;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.Trim;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Stores a project's rollup windows, which are its request metrics per minute, hour and day. Methods block. Immutable,
 * thread-safe.
 *
 * <p>A compacted room (stream) holds the open windows, which can still change, with the {@link RollupCheckpoint} as its
 * last event. Each resolution has a room of sealed (final) windows. Their stream ids are {@code startMillis-1}, so
 * {@code startMillis-0} is the position just before a window.
 */
final class RollupStore {
    private static final String CHECKPOINT_TYPE = "progress";

    /** The event field of a sealed window that holds the end time of the preceding window. */
    private static final String PREVIOUS_END_FIELD = "after";

    /** A small page size, because a window can be 1 MB. */
    private static final int PAGE_EVENTS = 4;

    /** A snapshot read is retried if a concurrent commit replaces one of its events. */
    private static final int ATTEMPTS_MAX = 100;

    /** A consistent view of the checkpoint and its open windows. */
    record Snapshot(RollupCheckpoint checkpoint, List<RollupWindow> open) {}

    private final LogProjectStore store;
    private final String project;
    private final CompactedTable openWindowRoom;
    private final BackfillWindows backfills;

    RollupStore(LogProjectStore store, String project) {
        this.store = store;
        this.project = project;
        this.backfills = new BackfillWindows(store, project);
        this.openWindowRoom =
                new CompactedTable(store.client(), LogProjectRooms.metricWindowsRoomName("open", project));
    }

    /** Returns the existing open-window rooms by project, using a single server call. */
    static Map<String, RoomInfo> listOpenWindowRooms(LogProjectStore store, List<String> projects) {
        String prefix = LogProjectRooms.metricWindowsRoomName("open", "");
        Stream<RoomInfo> roomInfos = projects.size() == 1
                ? new RollupStore(store, projects.getFirst()).openWindowRoom.infoIfExists().stream()
                : store.client().rooms().blocking().list(prefix);
        Map<String, RoomInfo> roomsByProject = new HashMap<>();
        roomInfos.forEach(room -> roomsByProject.put(room.room().substring(prefix.length()), room));
        roomsByProject.keySet().retainAll(Set.copyOf(projects));
        return roomsByProject;
    }

    BackfillWindows backfills() {
        return backfills;
    }

    private RoomHandle sealedWindowRoom(RollupResolution resolution) {
        return new RoomHandle(store.client(), LogProjectRooms.metricWindowsRoomName(resolution.text(), project));
    }

    /** Returns the info of the request record room, if it exists. */
    Optional<RoomInfo> requestRoomInfo() {
        return new RoomHandle(store.client(), LogProjectRooms.REQUESTS + project).infoIfExists();
    }

    /** Returns the rollup's progress: its input offset, its commit number and the offsets of the open windows. */
    RollupCheckpoint readCheckpoint() {
        return readSnapshot(_ -> false).checkpoint();
    }

    /** Reads the latest checkpoint and those of its open windows that match the filter. */
    Snapshot readSnapshot(Predicate<RollupCheckpoint.Open> filter) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            if (openWindowRoom
                    .infoIfExists()
                    .filter(room -> room.entriesAdded() > 0)
                    .isEmpty()) {
                return new Snapshot(RollupCheckpoint.NONE, List.of());
            }
            try {
                RoomEvent<byte[]> last = openWindowRoom.first(From.last()).orElse(null);
                if (last == null || !last.type().orElse("").equals(CHECKPOINT_TYPE)) {
                    continue;
                }
                RollupCheckpoint checkpoint =
                        SnakeCaseJson.read(last.value(), RollupCheckpoint.class).withAbsoluteOffsets(last.offset());
                return new Snapshot(
                        checkpoint,
                        checkpoint.open().stream()
                                .filter(filter)
                                .map(this::readOpenWindow)
                                .toList());
            } catch (SynapClientException e) {
                if (!e.is(ErrorCode.EVENT_NOT_FOUND) && !e.is(ErrorCode.ROOM_NOT_FOUND)) {
                    throw e;
                }
            }
        }
        throw new SynapException(ErrorCode.OVERLOADED, "the open windows of " + project + " cannot be read; try again");
    }

    RollupWindow readOpenWindow(RollupCheckpoint.Open open) {
        return RollupWindow.decode(
                project, open.span(), openWindowRoom.get(open.offset()).value());
    }

    /**
     * Appends the changed windows and the checkpoint atomically. Stream ids derive from the commit number, which fences
     * writers: of two that read the same checkpoint, the second fails with EVENT_ID_TOO_SMALL.
     *
     * @param changed the windows, ordered by their offsets in {@code next}
     */
    void commit(RollupCheckpoint previous, Collection<RollupWindow> changed, RollupCheckpoint next) {
        if (previous.commit() == 0) {
            store.metadata().addToProject(project, openWindowRoom::create);
        }
        List<NewEvent<byte[]>> events = new ArrayList<>();
        for (RollupWindow window : changed) {
            String key =
                    window.interval().level().text() + "/" + window.interval().startMs();
            events.add(NewEvent.of(window.encode()).type("window").key(key));
        }
        events.add(CompactedTable.row(CHECKPOINT_TYPE, next).type(CHECKPOINT_TYPE));
        for (int i = 0; i < events.size(); i++) {
            events.set(i, events.get(i).streamId(next.commit() + "-" + i));
        }
        long checkpointOffset = openWindowRoom.publishAll(events).getLast().offset();
        if (next.sealedMs() != previous.sealedMs()) {
            removeSealed(previous, next.withAbsoluteOffsets(checkpointOffset), checkpointOffset);
        }
    }

    /** Removes the windows that this commit has sealed from the room of open windows. */
    private void removeSealed(RollupCheckpoint previous, RollupCheckpoint next, long checkpointOffset) {
        openWindowRoom.removeAllPresent(previous.open().stream()
                .filter(window -> window.span().endMs() <= next.sealedMs())
                .map(RollupCheckpoint.Open::offset));
        // Also trim sealed windows left behind by a crash.
        long first = next.open().stream()
                .mapToLong(RollupCheckpoint.Open::offset)
                .min()
                .orElse(checkpointOffset);
        var _ = openWindowRoom.trim(new Trim.BeforeOffset(first));
    }

    /** Stores a final window. Idempotent, so it can be repeated after a crash. */
    void storeSealedWindow(RollupWindow window, RollupSettings settings) {
        RollupResolution resolution = window.interval().level();
        ensureRoom(resolution, settings);
        NewEvent<byte[]> event = NewEvent.of(window.encode())
                .type("window")
                .field(
                        PREVIOUS_END_FIELD,
                        Long.toString(lastWindowEndMillis(
                                resolution, sealedWindowRoom(resolution).info())))
                .streamId(window.interval().startMs() + "-1");
        StorageCalls.runIgnoring(
                ErrorCode.EVENT_ID_TOO_SMALL, () -> sealedWindowRoom(resolution).publish(event));
    }

    private static long lastWindowEndMillis(RollupResolution resolution, RoomInfo room) {
        return room.entriesAdded() == 0 ? 0 : StreamIds.millis(room.lastStreamId()) + resolution.millis;
    }

    private void ensureRoom(RollupResolution resolution, RollupSettings settings) {
        RollupSettings.WindowRetention limits = resolution.retention(settings);
        RoomSettings retention = RoomSettings.unchanged().keepFor(limits.age()).keepBytes(limits.bytes());
        store.metadata()
                .addToProject(project, () -> sealedWindowRoom(resolution).getOrCreate(retention));
    }

    /**
     * Applies the current retention settings and returns the number of removed windows. Trims by window end time,
     * because the room's own retention only knows when a window was sealed.
     */
    long applyRetention(RollupResolution resolution, RollupSettings settings) {
        if (sealedWindowRoom(resolution).infoIfExists().isEmpty()) {
            return 0;
        }
        ensureRoom(resolution, settings);
        long age = resolution.retention(settings).age().toMillis();
        long startMillis = Math.max(0, store.nowMillis() - age - resolution.millis);
        return sealedWindowRoom(resolution).trim(new Trim.BeforeStreamId(startMillis + "-0"));
    }

    /**
     * Returns the time from which all windows of this resolution are still retained: the end of the last removed
     * window, or 0 if none was removed.
     */
    long retainedFromMillis(RollupResolution resolution) {
        return Math.max(sealedRetainedFromMillis(resolution), backfills.retainedFromMillis(resolution));
    }

    private long sealedRetainedFromMillis(RollupResolution resolution) {
        return sealedWindowRoom(resolution)
                .infoIfExists()
                .filter(room -> room.length() < room.entriesAdded())
                .map(room -> sealedWindowRoom(resolution)
                        .first(From.first())
                        .map(first -> Long.parseLong(first.fields().getOrDefault(PREVIOUS_END_FIELD, "0")))
                        .orElse(lastWindowEndMillis(resolution, room)))
                .orElse(0L);
    }

    /** Returns the windows of a resolution that start in the range, newest first, as of the snapshot. */
    Stream<RollupWindow> windows(Snapshot snapshot, RollupResolution resolution, long fromMillis, long toMillis) {
        NavigableMap<Long, RollupWindow> open = new TreeMap<>();
        // An open hour or day contains only its sealed parts, so merge the finer open windows into it.
        for (RollupWindow window : snapshot.open()) {
            RollupInterval interval = window.interval().enclosing(resolution);
            if (window.interval().level().compareTo(resolution) <= 0
                    && interval.startMs() >= fromMillis
                    && interval.startMs() < toMillis) {
                window.series()
                        .forEach(
                                open.computeIfAbsent(interval.startMs(), _ -> new RollupWindow(project, interval))
                                        ::add);
            }
        }
        // Skip windows sealed after the snapshot, which already contains them as open windows.
        long end = Math.min(toMillis, resolution.floor(snapshot.checkpoint().sealedMs()));
        Stream<RollupWindow> windows = Stream.concat(
                open.descendingMap().values().stream(),
                end <= fromMillis ? Stream.of() : readSealed(resolution, fromMillis, end));
        return backfills.addTo(windows, resolution, fromMillis, toMillis);
    }

    private Stream<RollupWindow> readSealed(RollupResolution resolution, long fromMillis, long toMillis) {
        return Stream.iterate(
                        readPageBefore(resolution, toMillis),
                        page -> !page.isEmpty() && startMillis(page.getFirst()) >= fromMillis,
                        page -> readPageBefore(resolution, startMillis(page.getLast())))
                .flatMap(List::stream)
                .filter(event -> startMillis(event) >= fromMillis)
                .map(event -> RollupWindow.decode(
                        project, new RollupInterval(resolution, startMillis(event)), event.value()));
    }

    private List<RoomEvent<byte[]>> readPageBefore(RollupResolution resolution, long millis) {
        ReadOptions options =
                ReadOptions.backwardsFrom(From.streamId(millis + "-0")).limit(PAGE_EVENTS);
        return sealedWindowRoom(resolution).readIfExists(options).events().stream()
                .filter(event -> startMillis(event) < millis)
                .toList();
    }

    private static long startMillis(RoomEvent<byte[]> sealed) {
        return StreamIds.millis(sealed.streamId());
    }
}
