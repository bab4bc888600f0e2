package io.synap.monitoring.window;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.Trim;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectRooms;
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
 * The rooms with the windows of a project. Its methods wait for the server. Immutable, thread-safe.
 *
 * <p>A compacted room has the open windows and, as its last event, the {@link RollupCheckpoint}. Each level has a room with its sealed
 * windows, whose stream ids are their starts.
 */
final class RollupStore {
    private static final String PROGRESS = "progress";

    /** A field of a sealed window: the end of the one before it. */
    private static final String AFTER = "after";

    /** A window can have 1 MB. */
    private static final int PAGE_EVENTS = 4;

    /** A read starts again if a commit has replaced one of its events. */
    private static final int ATTEMPTS_MAX = 100;

    /** The open windows of one moment. */
    record Snapshot(RollupCheckpoint progress, List<RollupWindow> open) {}

    private final LogProjectStore store;
    private final BlockingRooms<byte[]> rooms;
    private final String project;
    private final String openRoom;

    RollupStore(LogProjectStore store, String project) {
        this.store = store;
        this.rooms = store.client().rooms(Codec.bytes()).blocking();
        this.project = project;
        this.openRoom = ProjectRooms.windows("open", project);
    }

    /** By project, the rooms of the open windows that exist. One call serves all. */
    static Map<String, RoomInfo> openRooms(LogProjectStore store, List<String> projects) {
        String prefix = ProjectRooms.windows("open", "");
        Stream<RoomInfo> found = projects.size() == 1
                ? new RollupStore(store, projects.getFirst()).info(prefix + projects.getFirst()).stream()
                : store.client().rooms().blocking().list(prefix);
        Map<String, RoomInfo> all = new HashMap<>();
        found.forEach(room -> all.put(room.room().substring(prefix.length()), room));
        all.keySet().retainAll(Set.copyOf(projects));
        return all;
    }

    private String room(RollupResolution level) {
        return ProjectRooms.windows(level.text(), project);
    }

    private Optional<RoomInfo> info(String room) {
        List<RoomInfo> found = new ArrayList<>();
        ProjectRooms.unless(ErrorCode.ROOM_NOT_FOUND, () -> found.add(rooms.info(room)));
        return found.stream().findAny();
    }

    /** The room of the records. */
    Optional<RoomInfo> input() {
        return info(ProjectRooms.REQUESTS + project);
    }

    RollupCheckpoint progress() {
        return snapshot(_ -> false).progress();
    }

    Snapshot snapshot(Predicate<RollupCheckpoint.Open> wanted) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            if (info(openRoom).filter(room -> room.entriesAdded() > 0).isEmpty()) {
                return new Snapshot(RollupCheckpoint.NONE, List.of());
            }
            try {
                List<RoomEvent<byte[]>> last = rooms.read(
                                openRoom, ReadOptions.from(From.last()).limit(1))
                        .events();
                if (last.isEmpty() || !last.getFirst().type().orElse("").equals(PROGRESS)) {
                    continue;
                }
                RollupCheckpoint progress = SnakeCaseJson.read(last.getFirst().value(), RollupCheckpoint.class)
                        .at(last.getFirst().offset());
                return new Snapshot(
                        progress,
                        progress.open().stream().filter(wanted).map(this::read).toList());
            } catch (SynapClientException failed) {
                if (!failed.is(ErrorCode.EVENT_NOT_FOUND) && !failed.is(ErrorCode.ROOM_NOT_FOUND)) {
                    throw failed;
                }
            }
        }
        throw new SynapException(ErrorCode.OVERLOADED, "the open windows of " + project + " cannot be read; try again");
    }

    RollupWindow read(RollupCheckpoint.Open open) {
        return RollupWindow.decode(
                project, open.span(), rooms.get(openRoom, open.offset()).value());
    }

    /**
     * Appends the changed windows and the progress, all or none. Their stream ids follow from the progress before, so of
     * two writers that have read the same one, the second fails with EVENT_ID_TOO_SMALL.
     *
     * @param changed in the order of the offsets that {@code after} has for them
     */
    void commit(RollupCheckpoint before, Collection<RollupWindow> changed, RollupCheckpoint after) {
        if (before.commit() == 0) {
            create(openRoom, RoomSettings.unchanged().compactByKey(true));
        }
        List<NewEvent<byte[]>> events = new ArrayList<>();
        for (RollupWindow each : changed) {
            String key = each.span().level().text() + "/" + each.span().startMs();
            events.add(NewEvent.of(each.encode()).type("window").key(key));
        }
        events.add(NewEvent.of(SnakeCaseJson.write(after)).type(PROGRESS).key(PROGRESS));
        for (int i = 0; i < events.size(); i++) {
            events.set(i, events.get(i).streamId(after.commit() + "-" + i));
        }
        long offset = rooms.publishAll(openRoom, events).getLast().offset();
        if (after.sealedMs() != before.sealedMs()) {
            removeSealed(before, after.at(offset), offset);
        }
    }

    private void removeSealed(RollupCheckpoint before, RollupCheckpoint after, long offset) {
        for (RollupCheckpoint.Open each : before.open()) {
            if (each.span().endMs() <= after.sealedMs()) {
                ProjectRooms.unless(ErrorCode.EVENT_NOT_FOUND, () -> rooms.remove(openRoom, each.offset()));
            }
        }
        // For those that a crash has left.
        long first = after.open().stream()
                .mapToLong(RollupCheckpoint.Open::offset)
                .min()
                .orElse(offset);
        var _ = rooms.trim(openRoom, new Trim.BeforeOffset(first));
    }

    /** Stores a window that no longer changes, unless a writer has done that before a crash. */
    void seal(RollupWindow window, RollupSettings settings) {
        RollupResolution level = window.span().level();
        create(room(level), retention(level, settings));
        NewEvent<byte[]> event = NewEvent.of(window.encode())
                .type("window")
                .field(AFTER, Long.toString(endMillis(level, rooms.info(room(level)))))
                .streamId(window.span().startMs() + "-1");
        ProjectRooms.unless(ErrorCode.EVENT_ID_TOO_SMALL, () -> rooms.publish(room(level), event));
    }

    private static long endMillis(RollupResolution level, RoomInfo room) {
        return room.entriesAdded() == 0 ? 0 : ProjectRooms.part(room.lastStreamId(), 0) + level.millis;
    }

    private RoomSettings retention(RollupResolution level, RollupSettings settings) {
        RollupSettings.WindowRetention kept = level.kept(settings);
        return RoomSettings.unchanged().keepFor(kept.age()).keepBytes(kept.bytes());
    }

    /** Under the lock, so that no room is created for a project that is being removed. */
    private void create(String room, RoomSettings settings) {
        store.catalogue().exclusively(() -> {
            var _ = store.catalogue().project(project);
            return rooms.getOrCreate(room, settings);
        });
    }

    /**
     * Applies the present settings, and removes the windows that have ended too long ago. The room itself only knows when
     * they were sealed. Returns how many it has removed.
     */
    long retain(RollupResolution level, RollupSettings settings) {
        if (info(room(level)).isEmpty()) {
            return 0;
        }
        create(room(level), retention(level, settings));
        long age = level.kept(settings).age().toMillis();
        long start = Math.max(0, store.clock().millis() - age - level.millis);
        return rooms.trim(room(level), new Trim.BeforeStreamId(start + "-0"));
    }

    /** The retention has removed no window of this level from this time on. */
    long keptFromMillis(RollupResolution level) {
        return info(room(level))
                .filter(room -> room.length() < room.entriesAdded())
                .map(room -> rooms
                        .read(room.room(), ReadOptions.from(From.first()).limit(1))
                        .events()
                        .stream()
                        .map(first -> Long.parseLong(first.fields().getOrDefault(AFTER, "0")))
                        .findAny()
                        .orElse(endMillis(level, room)))
                .orElse(0L);
    }

    /** The windows of a level that start in a range, the newest first. Each has all its requests up to the snapshot. */
    Stream<RollupWindow> windows(Snapshot snapshot, RollupResolution level, long fromMillis, long toMillis) {
        NavigableMap<Long, RollupWindow> open = new TreeMap<>();
        for (RollupWindow each : snapshot.open()) {
            WindowInterval span = each.span().in(level);
            if (each.span().level().compareTo(level) <= 0
                    && span.startMs() >= fromMillis
                    && span.startMs() < toMillis) {
                each.series().forEach(open.computeIfAbsent(span.startMs(), _ -> new RollupWindow(project, span))::add);
            }
        }
        // What was sealed after the snapshot is among its open windows.
        long end = Math.min(toMillis, level.floor(snapshot.progress().sealedMs()));
        return Stream.concat(
                open.descendingMap().values().stream(),
                end <= fromMillis ? Stream.of() : sealed(level, fromMillis, end));
    }

    private Stream<RollupWindow> sealed(RollupResolution level, long fromMillis, long toMillis) {
        return Stream.iterate(
                        before(level, toMillis),
                        page -> !page.isEmpty() && start(page.getFirst()) >= fromMillis,
                        page -> before(level, start(page.getLast())))
                .flatMap(List::stream)
                .filter(event -> start(event) >= fromMillis)
                .map(event -> RollupWindow.decode(project, new WindowInterval(level, start(event)), event.value()));
    }

    private List<RoomEvent<byte[]>> before(RollupResolution level, long millis) {
        List<RoomEvent<byte[]>> page = new ArrayList<>();
        ReadOptions options =
                ReadOptions.backwardsFrom(From.streamId(millis + "-0")).limit(PAGE_EVENTS);
        ProjectRooms.unless(
                ErrorCode.ROOM_NOT_FOUND,
                () -> page.addAll(rooms.read(room(level), options).events()));
        page.removeIf(event -> start(event) >= millis);
        return page;
    }

    private static long start(RoomEvent<byte[]> sealed) {
        return ProjectRooms.part(sealed.streamId(), 0);
    }
}
