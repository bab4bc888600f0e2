package io.synap.engine.stream;

import io.synap.engine.family.Tally;
import io.synap.engine.image.Versioned;
import io.synap.engine.index.NameTable;
import io.synap.protocol.operation.Bytes;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The rooms of one database in a shard. Confined to its shard's lock, except the counts and the marked names. */
public final class RoomTable {
    final NameTable<Room> rooms;
    final Versioned<Integer> database;
    final Tally count = new Tally();
    final Tally expiringCount = new Tally();
    final Set<Bytes> marked = ConcurrentHashMap.newKeySet();

    RoomTable(int database, long hashSeed) {
        this.rooms = new NameTable<>(hashSeed);
        this.database = new Versioned<>(database);
    }

    /** The number of rooms, including expired ones that are not removed yet. */
    public long count() {
        return count.get();
    }

    /** The number of rooms with a deadline. */
    public long expiringCount() {
        return expiringCount.get();
    }

    /** See {@link RoomTables#mark}. */
    public Iterable<Bytes> marked() {
        return marked;
    }

    /** The room with this name, even if it is expired; null if there is none. */
    public @Nullable Room find(Bytes name) {
        return rooms.find(name.toArray());
    }

    /** In the unsigned order of their names. */
    public Iterable<Room> all() {
        return rooms.all();
    }
}
