package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.HandleTable;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rooms of a shard as keys: by database, by number and by deadline. Confined to its shard's lock, except where noted. */
public final class ShardRoomIndex {
    final HandleTable<StreamRoom> numbers = new HandleTable<>();
    private final long hashSeed;
    private final CopyOnWriteUnitRegistry units;
    private final AtomicReferenceArray<@Nullable RoomTable> tables =
            new AtomicReferenceArray<>(EncodedOperation.DATABASES);
    /** Stands for the databases that never had a room. */
    private final RoomTable empty;

    private final TreeSet<StreamRoom> expiring =
            new TreeSet<>(Comparator.comparingLong(StreamRoom::expiresAt).thenComparingLong(StreamRoom::epoch));
    private Predicate<byte[]> marks = name -> false;

    ShardRoomIndex(long hashSeed, CopyOnWriteUnitRegistry units) {
        this.hashSeed = hashSeed;
        this.units = units;
        this.empty = new RoomTable(0, hashSeed);
    }

    /** The rooms of a database, to be read. From any thread. */
    public RoomTable of(int database) {
        RoomTable table = tables.get(database);
        return table == null ? empty : table;
    }

    RoomTable make(int database) {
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

    /** Chooses the names that {@link RoomTable#marked} lists. The state does not depend on it. */
    public void mark(Predicate<byte[]> test) {
        marks = test;
        all().forEach(this::mark);
    }

    private void mark(StreamRoom room) {
        if (marks.test(room.name())) {
            room.table().marked.add(Bytes.of(room.name()));
        }
    }

    /** Every room has a number below this one. It keeps its number while it exists, so that a scan does not miss it. */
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
        countDeadline(room, 1);
    }

    void remove(StreamRoom room) {
        room.table().rooms.remove(room);
        room.table().count.add(-1);
        room.table().marked.remove(Bytes.of(room.name()));
        countDeadline(room, -1);
    }

    /** @param deadline 0 for none */
    void expireAt(StreamRoom room, long deadline) {
        countDeadline(room, -1);
        room.expiresAt = deadline;
        countDeadline(room, 1);
    }

    private void countDeadline(StreamRoom room, int change) {
        if (room.expiresAt != 0) {
            room.table().expiringCount.add(change);
            var _ = change > 0 ? expiring.add(room) : expiring.remove(room);
        }
    }

    void move(StreamRoom room, int database, byte[] name) {
        remove(room);
        room.moveTo(make(database), name);
        add(room);
    }

    /** Exchanges two databases, except for the rooms with these names. */
    void swap(int one, int other, List<Bytes> staying) {
        RoomTable first = make(one);
        RoomTable second = make(other);
        List<StreamRoom> back = Stream.of(first, second)
                .flatMap(table -> staying.stream().map(table::find))
                .filter(Objects::nonNull)
                .toList();
        back.forEach(this::remove);
        tables.set(one, second);
        tables.set(other, first);
        first.database.set(other, units);
        second.database.set(one, units);
        for (StreamRoom room : back) {
            room.moveTo(room.database() == one ? first : second, room.name());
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
