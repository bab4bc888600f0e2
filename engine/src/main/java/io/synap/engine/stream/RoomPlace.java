package io.synap.engine.stream;

/** The database and the name of a room. Immutable. */
final class RoomPlace {
    final RoomTable table;
    final byte[] name;

    RoomPlace(RoomTable table, byte[] name) {
        this.table = table;
        this.name = name;
    }
}
