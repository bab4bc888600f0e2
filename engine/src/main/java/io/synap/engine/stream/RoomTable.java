package io.synap.engine.stream;

import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.ImageVersionedValue;
import io.synap.engine.index.NameTable;
import io.synap.protocol.oplog.Bytes;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The rooms of one database in a shard. Confined to its shard's lock, except the counts and the marked names. */
public final class RoomTable {
    final NameTable<StreamRoom> rooms;
    final ImageVersionedValue<Integer> database;
    final SingleWriterCounter count = new SingleWriterCounter();
    final SingleWriterCounter expiringCount = new SingleWriterCounter();
    final Set<Bytes> marked = ConcurrentHashMap.newKeySet();

    RoomTable(int database, long hashSeed) {
        this.rooms = new NameTable<>(hashSeed);
        this.database = new ImageVersionedValue<>(database);
    }

    /** The number of rooms, including expired ones that are not removed yet. */
    public long count() {
        return count.get();
    }

    /** The number of rooms with a deadline. */
    public long expiringCount() {
        return expiringCount.get();
    }

    /** Returns the room names that match the filter set by {@link ShardRoomIndex#mark}. */
    public Iterable<Bytes> marked() {
        return marked;
    }

    /** The number of {@link #marked} names. From any thread. */
    public int markedCount() {
        return marked.size();
    }

    /** The room with this name, even if it is expired; null if there is none. */
    public @Nullable StreamRoom find(Bytes name) {
        return rooms.find(name.toArray());
    }

    /** Returns all rooms, in the unsigned order of their names. */
    public Iterable<StreamRoom> all() {
        return rooms.all();
    }
}
