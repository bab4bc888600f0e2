package io.synap.engine.stream;

import io.synap.engine.image.Versioned;
import io.synap.engine.index.NameTable;

/** The rooms of one database in a shard. Confined to its shard's lock. */
final class RoomTable {
    final NameTable<Room> rooms;
    final Versioned<Integer> database;

    RoomTable(int database, long hashSeed) {
        this.rooms = new NameTable<>(hashSeed);
        this.database = new Versioned<>(database);
    }
}
