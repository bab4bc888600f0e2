package io.synap.logs.store;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.transport.Durability;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Small items such as projects, sources and files: a compacted room, and a copy of it on the heap. Only the primary server writes it. Its
 * methods wait for the server. Thread-safe.
 */
public final class MetadataStore {
    public static final String ROOM = ReservedNames.PREFIX + "catalogue";

    /** Each takes some hundred bytes of heap. */
    public static final int ITEMS_MAX = 100_000;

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

    /** The id of a project in this metadata store is empty. */
    public static final Kind<LogProjectDefinition> PROJECTS = new Kind<>("project", LogProjectDefinition.class);

    private static final class Item {
        final long offset;
        /** The stored bytes, until it is read for the first time. */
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

    private final String roomName;
    private final BlockingRooms<byte[]> rooms;
    private final BlockingRooms<byte[]> durable;
    private final NavigableMap<String, Item> items = new TreeMap<>();
    private String lastStreamId = "";
    private long epoch;
    private long nextOffset;

    public MetadataStore(SynapClient client) {
        this(client, ROOM);
    }

    /** A further one, without projects, for items that change too often to share the lock of the first. */
    public MetadataStore(SynapClient client, String roomName) {
        this.roomName = roomName;
        this.rooms = client.rooms(Codec.bytes()).blocking();
        this.durable = client.durable(Durability.DISK).rooms(Codec.bytes()).blocking();
    }

    /** The ids of all projects, without a copy of the metadata store. */
    public static List<String> projectIds(SynapClient client) {
        List<String> ids = new ArrayList<>();
        ProjectRooms.unless(
                ErrorCode.ROOM_NOT_FOUND,
                () -> ProjectRooms.events(client.rooms(Codec.bytes()).blocking(), ROOM, From.first())
                        .filter(event -> event.type().orElse("").equals(PROJECTS.name()))
                        .forEach(event -> ids.add(event.key().orElseThrow().split("/", -1)[1])));
        return ids;
    }

    /** Runs several calls without other changes between them. */
    public synchronized <T> T exclusively(Supplier<T> calls) {
        return calls.get();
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
    public Stream<String> presentProjects() {
        return list(PROJECTS).stream()
                .filter(project -> project.deletedMillis() == 0)
                .map(LogProjectDefinition::id);
    }

    public synchronized <T> Optional<T> find(Kind<T> kind, String project, String id) {
        refresh();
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
            rooms.getOrCreate(roomName, RoomSettings.unchanged().compactByKey(true));
        }
        write(kind, key, value, "*");
    }

    /**
     * Changes an item, and returns it when it is on disk; empty if it does not exist. The room refuses the change if another leader
     * has written since the item was read.
     *
     * @throws SynapException OVERLOADED after that refusal
     */
    public synchronized <T> Optional<T> replace(Kind<T> kind, String project, String id, UnaryOperator<T> change) {
        Optional<T> after = find(kind, project, id).map(change);
        after.ifPresent(value -> {
            String next = ProjectRooms.part(lastStreamId, 0) + "-" + (ProjectRooms.part(lastStreamId, 1) + 1);
            if (!ProjectRooms.unless(
                    ErrorCode.EVENT_ID_TOO_SMALL, () -> write(kind, kind.key(project, id), value, next))) {
                throw new SynapException(ErrorCode.OVERLOADED, "the leader has changed; try again");
            }
        });
        return after;
    }

    private <T> void write(Kind<T> kind, String key, T value, String streamId) {
        long offset = durable.publish(
                        roomName,
                        NewEvent.of(SnakeCaseJson.write(value))
                                .type(kind.name())
                                .key(key)
                                .streamId(streamId))
                .offset();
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
        String own = PROJECTS.key(project, "");
        List.copyOf(items.keySet()).stream()
                .filter(key -> !key.equals(own) && key.startsWith(project + "/", key.indexOf('/') + 1))
                .forEach(this::removeKey);
        removeKey(own);
    }

    private void removeKey(String key) {
        Item item = items.get(key);
        if (item != null) {
            durable.remove(roomName, item.offset);
            items.remove(key);
        }
    }

    /** Reads the room again if it differs from the copy: on a replica, or after a write with an unknown outcome. */
    private void refresh() {
        RoomInfo room;
        try {
            room = rooms.info(roomName);
        } catch (SynapClientException failed) {
            if (!failed.is(ErrorCode.ROOM_NOT_FOUND)) {
                throw failed;
            }
            items.clear();
            epoch = 0;
            return;
        }
        lastStreamId = room.lastStreamId();
        if (room.epoch() != epoch || room.nextOffset() != nextOffset || room.length() != items.size()) {
            epoch = 0;
            items.clear();
            ProjectRooms.events(rooms, roomName, From.first())
                    .forEach(event -> items.put(event.key().orElse(""), new Item(event.offset(), event.value())));
            epoch = room.epoch();
            nextOffset = room.nextOffset();
        }
    }
}
