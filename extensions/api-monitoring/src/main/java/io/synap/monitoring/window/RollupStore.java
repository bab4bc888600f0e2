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
    private final String project;
    private final CompactedTable openRoom;

    RollupStore(LogProjectStore store, String project) {
        this.store = store;
        this.project = project;
        this.openRoom = new CompactedTable(store.client(), LogProjectRooms.windows("open", project));
    }

    /** By project, the rooms of the open windows that exist. One call serves all. */
    static Map<String, RoomInfo> openRooms(LogProjectStore store, List<String> projects) {
        String prefix = LogProjectRooms.windows("open", "");
        Stream<RoomInfo> found = projects.size() == 1
                ? new RollupStore(store, projects.getFirst()).openRoom.infoIfExists().stream()
                : store.client().rooms().blocking().list(prefix);
        Map<String, RoomInfo> all = new HashMap<>();
        found.forEach(room -> all.put(room.room().substring(prefix.length()), room));
        all.keySet().retainAll(Set.copyOf(projects));
        return all;
    }

    private RoomHandle room(RollupResolution level) {
        return new RoomHandle(store.client(), LogProjectRooms.windows(level.text(), project));
    }

    /** The room of the records. */
    Optional<RoomInfo> input() {
        return new RoomHandle(store.client(), LogProjectRooms.REQUESTS + project).infoIfExists();
    }

    RollupCheckpoint progress() {
        return snapshot(_ -> false).progress();
    }

    Snapshot snapshot(Predicate<RollupCheckpoint.Open> wanted) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            if (openRoom.infoIfExists().filter(room -> room.entriesAdded() > 0).isEmpty()) {
                return new Snapshot(RollupCheckpoint.NONE, List.of());
            }
            try {
                RoomEvent<byte[]> last = openRoom.first(From.last()).orElse(null);
                if (last == null || !last.type().orElse("").equals(PROGRESS)) {
                    continue;
                }
                RollupCheckpoint progress =
                        SnakeCaseJson.read(last.value(), RollupCheckpoint.class).at(last.offset());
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
                project, open.span(), openRoom.get(open.offset()).value());
    }

    /**
     * Appends the changed windows and the progress, all or none. Their stream ids follow from the progress before, so of
     * two writers that have read the same one, the second fails with EVENT_ID_TOO_SMALL.
     *
     * @param changed in the order of the offsets that {@code after} has for them
     */
    void commit(RollupCheckpoint before, Collection<RollupWindow> changed, RollupCheckpoint after) {
        if (before.commit() == 0) {
            store.metadata().addToProject(project, openRoom::create);
        }
        List<NewEvent<byte[]>> events = new ArrayList<>();
        for (RollupWindow each : changed) {
            String key = each.span().level().text() + "/" + each.span().startMs();
            events.add(NewEvent.of(each.encode()).type("window").key(key));
        }
        events.add(CompactedTable.row(PROGRESS, after).type(PROGRESS));
        for (int i = 0; i < events.size(); i++) {
            events.set(i, events.get(i).streamId(after.commit() + "-" + i));
        }
        long offset = openRoom.publishAll(events).getLast().offset();
        if (after.sealedMs() != before.sealedMs()) {
            removeSealed(before, after.at(offset), offset);
        }
    }

    private void removeSealed(RollupCheckpoint before, RollupCheckpoint after, long offset) {
        for (RollupCheckpoint.Open each : before.open()) {
            if (each.span().endMs() <= after.sealedMs()) {
                openRoom.removeIfPresent(each.offset());
            }
        }
        // For those that a crash has left.
        long first = after.open().stream()
                .mapToLong(RollupCheckpoint.Open::offset)
                .min()
                .orElse(offset);
        var _ = openRoom.trim(new Trim.BeforeOffset(first));
    }

    /** Stores a window that no longer changes, unless a writer has done that before a crash. */
    void seal(RollupWindow window, RollupSettings settings) {
        RollupResolution level = window.span().level();
        create(level, settings);
        NewEvent<byte[]> event = NewEvent.of(window.encode())
                .type("window")
                .field(AFTER, Long.toString(endMillis(level, room(level).info())))
                .streamId(window.span().startMs() + "-1");
        StorageCalls.unless(ErrorCode.EVENT_ID_TOO_SMALL, () -> room(level).publish(event));
    }

    private static long endMillis(RollupResolution level, RoomInfo room) {
        return room.entriesAdded() == 0 ? 0 : StreamIds.millis(room.lastStreamId()) + level.millis;
    }

    private void create(RollupResolution level, RollupSettings settings) {
        RollupSettings.WindowRetention kept = level.kept(settings);
        RoomSettings retention = RoomSettings.unchanged().keepFor(kept.age()).keepBytes(kept.bytes());
        store.metadata().addToProject(project, () -> room(level).getOrCreate(retention));
    }

    /**
     * Applies the present settings, and removes the windows that have ended too long ago. The room itself only knows when
     * they were sealed. Returns how many it has removed.
     */
    long retain(RollupResolution level, RollupSettings settings) {
        if (room(level).infoIfExists().isEmpty()) {
            return 0;
        }
        create(level, settings);
        long age = level.kept(settings).age().toMillis();
        long start = Math.max(0, store.nowMillis() - age - level.millis);
        return room(level).trim(new Trim.BeforeStreamId(start + "-0"));
    }

    /** The retention has removed no window of this level from this time on. */
    long keptFromMillis(RollupResolution level) {
        return room(level)
                .infoIfExists()
                .filter(room -> room.length() < room.entriesAdded())
                .map(room -> room(level)
                        .first(From.first())
                        .map(first -> Long.parseLong(first.fields().getOrDefault(AFTER, "0")))
                        .orElse(endMillis(level, room)))
                .orElse(0L);
    }

    /** The windows of a level that start in a range, the newest first. Each has all its requests up to the snapshot. */
    Stream<RollupWindow> windows(Snapshot snapshot, RollupResolution level, long fromMillis, long toMillis) {
        NavigableMap<Long, RollupWindow> open = new TreeMap<>();
        for (RollupWindow each : snapshot.open()) {
            RollupInterval span = each.span().in(level);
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
                .map(event -> RollupWindow.decode(project, new RollupInterval(level, start(event)), event.value()));
    }

    private List<RoomEvent<byte[]>> before(RollupResolution level, long millis) {
        ReadOptions options =
                ReadOptions.backwardsFrom(From.streamId(millis + "-0")).limit(PAGE_EVENTS);
        return room(level).readIfExists(options).events().stream()
                .filter(event -> start(event) < millis)
                .toList();
    }

    private static long start(RoomEvent<byte[]> sealed) {
        return StreamIds.millis(sealed.streamId());
    }
}
