package io.synap.logs.store;

import io.synap.client.SynapClient;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.PublishedEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Stores small items such as projects, sources and files in a room (a stream) that is compacted by key, with a full
 * cache on the heap. Only the primary writes. Methods block on the server. Thread-safe.
 */
public final class ProjectMetadataStore {
    public static final String ROOM = ReservedNames.PREFIX + "catalogue";

    /** The item limit. Each item takes a few hundred bytes of heap. */
    public static final int ITEMS_MAX = 100_000;

    private static final int ITEMS_PER_WRITE = 1000;

    /**
     * A kind of item. Its key in the room is {@code name/project/id}.
     *
     * @param type a record
     */
    public record Kind<T>(String name, Class<T> type) {
        private String key(String project, String id) {
            return name + "/" + project + "/" + id;
        }
    }

    /** Project definitions, which are stored with an empty item id. */
    public static final Kind<LogProjectDefinition> PROJECTS = new Kind<>("project", LogProjectDefinition.class);

    private static final class Item {
        final long offset;
        /** The serialized bytes, replaced by the parsed value on first read. */
        Object value;

        Item(long offset, Object value) {
            this.offset = offset;
            this.value = value;
        }

        <T> T as(Kind<T> kind) {
            value = value instanceof byte[] stored ? SnakeCaseJson.read(stored, kind.type()) : value;
            return kind.type().cast(value);
        }
    }

    private final CompactedTable table;
    private final NavigableMap<String, Item> items = new TreeMap<>();
    private String lastStreamId = "";

    /**
     * The room's epoch when the cache was loaded, which changes if the room is recreated; 0 if the cache is not loaded
     * or the room does not exist.
     */
    private long epoch;

    private long nextOffset;

    public ProjectMetadataStore(SynapClient client) {
        this(client, ROOM);
    }

    /**
     * Creates a separate store without project definitions, for items that change too often to share the main store's
     * lock.
     */
    public ProjectMetadataStore(SynapClient client, String roomName) {
        this.table = new CompactedTable(client, roomName);
    }

    /** Reads the ids of all projects without building the cache. */
    public static List<String> projectIds(SynapClient client) {
        return new CompactedTable(client, ROOM)
                .scan()
                .filter(event -> event.type().orElse("").equals(PROJECTS.name()))
                .map(event -> event.key().orElseThrow().split("/", -1)[1])
                .toList();
    }

    /** Runs several calls under the store's lock, so that no other change interleaves. */
    public synchronized <T> T exclusively(Supplier<T> calls) {
        return calls.get();
    }

    /** Like {@link #exclusively}, for calls without a result. */
    public synchronized void runExclusively(Runnable calls) {
        calls.run();
    }

    /**
     * Creates rooms or items for a project, unless its deletion has started and would orphan them.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public synchronized void addToProject(String id, Runnable creation) {
        var _ = project(id);
        creation.run();
    }

    /** Whether a project exists and is not deleted. */
    public boolean isPresent(String id) {
        return find(PROJECTS, id, "")
                .filter(project -> project.deletedMillis() == 0)
                .isPresent();
    }

    /**
     * An item of a project that is not deleted.
     *
     * @throws SynapException PROJECT_NOT_FOUND, or the given error
     */
    public <T> T get(Kind<T> kind, String project, String id, ErrorCode missing) {
        return find(kind, project(project).id(), id)
                .orElseThrow(() -> new SynapException(missing, "the project has no " + kind.name() + " '" + id + "'"));
    }

    /**
     * A project that is not deleted.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public LogProjectDefinition project(String id) {
        return find(PROJECTS, id, "")
                .filter(project -> project.deletedMillis() == 0)
                .orElseThrow(
                        () -> new SynapException(ErrorCode.PROJECT_NOT_FOUND, "no project has the id '" + id + "'"));
    }

    /** The ids of the projects that are not deleted. */
    public Stream<String> activeProjectIds() {
        return list(PROJECTS).stream()
                .filter(project -> project.deletedMillis() == 0)
                .map(LogProjectDefinition::id);
    }

    public synchronized <T> Optional<T> find(Kind<T> kind, String project, String id) {
        refresh();
        return findCached(kind, project, id);
    }

    /** Like {@link #find}, but does not refresh a cache that is already loaded. */
    public synchronized <T> Optional<T> findCached(Kind<T> kind, String project, String id) {
        if (epoch == 0) {
            refresh();
        }
        return Optional.ofNullable(items.get(kind.key(project, id))).map(item -> item.as(kind));
    }

    /** The items of all projects, ordered by project and id. */
    public <T> List<T> list(Kind<T> kind) {
        return startingWith(kind, kind.name() + "/");
    }

    public <T> List<T> list(Kind<T> kind, String project) {
        return startingWith(kind, kind.key(project, ""));
    }

    private synchronized <T> List<T> startingWith(Kind<T> kind, String prefix) {
        refresh();
        return items.subMap(prefix, prefix + Character.MAX_VALUE).values().stream()
                .map(item -> item.as(kind))
                .toList();
    }

    /**
     * Adds or replaces an item, and returns when it is on disk.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public synchronized <T> void put(Kind<T> kind, String project, String id, T value) {
        refresh();
        String key = kind.key(project, id);
        if (items.size() >= ITEMS_MAX && !items.containsKey(key)) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "a server has at most " + ITEMS_MAX + " projects, sources and files");
        }
        if (epoch == 0) {
            table.create();
        }
        updateCache(key, value, table.durable().put(kind.name(), key, value));
    }

    /**
     * Updates an item durably and returns it; empty if it does not exist. The write is conditional, and fails if
     * another leader has written since the item was read.
     *
     * @throws SynapException OVERLOADED on such a conflict
     */
    public synchronized <T> Optional<T> replace(Kind<T> kind, String project, String id, UnaryOperator<T> change) {
        Optional<T> after = find(kind, project, id).map(change);
        after.ifPresent(value -> {
            String key = kind.key(project, id);
            NewEvent<byte[]> row = CompactedTable.row(key, value).type(kind.name());
            updateCache(key, value, table.durable().putAfter(lastStreamId, List.of(row)));
        });
        return after;
    }

    /**
     * Replaces the items that exist, by their ids, and returns when they are on disk. Up to {@link #ITEMS_PER_WRITE}
     * items are replaced atomically.
     */
    public synchronized <T> void replaceAll(Kind<T> kind, String project, Map<String, T> valuesById) {
        refresh();
        valuesById.entrySet().stream()
                .map(each -> Map.entry(kind.key(project, each.getKey()), each.getValue()))
                .filter(row -> items.containsKey(row.getKey()))
                .gather(Gatherers.windowFixed(ITEMS_PER_WRITE))
                .forEach(rows -> putRows(kind, rows));
    }

    private <T> void putRows(Kind<T> kind, List<Map.Entry<String, T>> rows) {
        List<PublishedEvent> stored = table.durable()
                .publishAll(rows.stream()
                        .map(row ->
                                CompactedTable.row(row.getKey(), row.getValue()).type(kind.name()))
                        .toList());
        for (int i = 0; i < rows.size(); i++) {
            updateCache(
                    rows.get(i).getKey(), rows.get(i).getValue(), stored.get(i).offset());
        }
    }

    private void updateCache(String key, Object value, long offset) {
        items.put(key, new Item(offset, value));
        nextOffset = offset + 1;
    }

    /** Removes an item if it exists. */
    public synchronized void remove(Kind<?> kind, String project, String id) {
        refresh();
        removeKey(kind.key(project, id));
    }

    /** Removes all items of a project, the project itself last. */
    public synchronized void removeAll(String project) {
        refresh();
        String projectKey = PROJECTS.key(project, "");
        List.copyOf(items.keySet()).stream()
                .filter(key -> !key.equals(projectKey) && key.startsWith(project + "/", key.indexOf('/') + 1))
                .forEach(this::removeKey);
        removeKey(projectKey);
    }

    private void removeKey(String key) {
        Item item = items.get(key);
        if (item != null) {
            table.durable().remove(item.offset);
            items.remove(key);
        }
    }

    /**
     * Reloads the cache if the room has diverged from it, as happens on a replica or after a write with an unknown
     * outcome.
     */
    private void refresh() {
        RoomInfo room = table.infoIfExists().orElse(null);
        if (room == null) {
            items.clear();
            epoch = 0;
            return;
        }
        lastStreamId = room.lastStreamId();
        if (room.epoch() != epoch || room.nextOffset() != nextOffset || room.length() != items.size()) {
            epoch = 0;
            items.clear();
            table.events(From.first())
                    .forEach(event -> items.put(event.key().orElse(""), new Item(event.offset(), event.value())));
            epoch = room.epoch();
            nextOffset = room.nextOffset();
        }
    }
}
