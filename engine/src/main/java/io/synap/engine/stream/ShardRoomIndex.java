package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.HandleTable;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the rooms of a shard by database and name, by number, and by expiry time. Confined to its shard's lock,
 * except where noted.
 */
public final class ShardRoomIndex {
    final HandleTable<StreamRoom> numbers = new HandleTable<>();
    private final long hashSeed;
    private final CopyOnWriteUnitRegistry units;
    private final AtomicReferenceArray<@Nullable RoomTable> tables =
            new AtomicReferenceArray<>(EncodedOperation.DATABASES);
    /** The shared table of all databases that never had a room. */
    private final RoomTable empty;

    private final TreeSet<StreamRoom> expiring =
            new TreeSet<>(Comparator.comparingLong(StreamRoom::expiresAt).thenComparingLong(StreamRoom::epoch));
    private Predicate<byte[]> markFilter = name -> false;

    ShardRoomIndex(long hashSeed, CopyOnWriteUnitRegistry units) {
        this.hashSeed = hashSeed;
        this.units = units;
        this.empty = new RoomTable(0, hashSeed);
    }

    /** Returns the rooms of a database, for reading only. Thread-safe. */
    public RoomTable of(int database) {
        RoomTable table = tables.get(database);
        return table == null ? empty : table;
    }

    RoomTable getOrCreate(int database) {
        if (tables.get(database) == null) {
            tables.set(database, new RoomTable(database, hashSeed));
        }
        return of(database);
    }

    /** The rooms of all databases, by database and name. */
    public List<StreamRoom> all() {
        List<StreamRoom> all = new ArrayList<>();
        for (int database = 0; database < tables.length(); database++) {
            of(database).all().forEach(all::add);
        }
        return all;
    }

    /**
     * Sets the filter for the names that {@link RoomTable#marked} lists. The replicated state does not depend on it.
     */
    public void mark(Predicate<byte[]> filter) {
        markFilter = filter;
        all().forEach(this::mark);
    }

    private void mark(StreamRoom room) {
        if (markFilter.test(room.name())) {
            room.table().marked.add(Bytes.of(room.name()));
        }
    }

    /**
     * Returns the exclusive upper bound of room numbers. A room keeps its number while it exists, so that a scan does
     * not miss it.
     */
    public int numberEnd() {
        return numbers.end();
    }

    /** Null if no room of the database has this number. */
    public @Nullable StreamRoom byNumber(int database, long number) {
        StreamRoom room = numbers.get(number);
        return room != null && room.database() == database ? room : null;
    }

    /** The room with the earliest deadline in all databases; null if none has one. */
    public @Nullable StreamRoom firstToExpire() {
        return expiring.isEmpty() ? null : expiring.first();
    }

    void add(StreamRoom room) {
        room.table().rooms.add(room);
        room.table().count.add(1);
        mark(room);
        updateExpiryIndex(room, 1);
    }

    void remove(StreamRoom room) {
        room.table().rooms.remove(room);
        room.table().count.add(-1);
        room.table().marked.remove(Bytes.of(room.name()));
        updateExpiryIndex(room, -1);
    }

    /** @param deadline 0 for none */
    void expireAt(StreamRoom room, long deadline) {
        updateExpiryIndex(room, -1);
        room.expiresAt = deadline;
        updateExpiryIndex(room, 1);
    }

    private void updateExpiryIndex(StreamRoom room, int change) {
        if (room.expiresAt != 0) {
            room.table().expiringCount.add(change);
            var _ = change > 0 ? expiring.add(room) : expiring.remove(room);
        }
    }

    void move(StreamRoom room, int database, byte[] name) {
        remove(room);
        room.setDatabaseAndName(getOrCreate(database), name);
        add(room);
    }

    /** Exchanges two databases, except for the rooms with these names. */
    void swap(int firstDatabase, int secondDatabase, List<Bytes> excludedNames) {
        RoomTable first = getOrCreate(firstDatabase);
        RoomTable second = getOrCreate(secondDatabase);
        List<StreamRoom> excludedRooms = Stream.of(first, second)
                .flatMap(table -> excludedNames.stream().map(table::find))
                .filter(Objects::nonNull)
                .toList();
        excludedRooms.forEach(this::remove);
        tables.set(firstDatabase, second);
        tables.set(secondDatabase, first);
        first.database.set(secondDatabase, units);
        second.database.set(firstDatabase, units);
        for (StreamRoom room : excludedRooms) {
            room.setDatabaseAndName(room.database() == firstDatabase ? first : second, room.name());
            add(room);
        }
    }

    void clear() {
        for (int database = 0; database < tables.length(); database++) {
            tables.set(database, null);
        }
        numbers.clear();
        expiring.clear();
    }
}
