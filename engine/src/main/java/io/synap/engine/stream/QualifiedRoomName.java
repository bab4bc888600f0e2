package io.synap.engine.stream;

/** The database and the name of a room. Immutable. */
final class QualifiedRoomName {
    final RoomTable table;
    final byte[] name;

    QualifiedRoomName(RoomTable table, byte[] name) {
        this.table = table;
        this.name = name;
    }
}
