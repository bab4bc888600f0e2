package io.synap.cli.redis;

import io.synap.client.room.RoomInfo;
import io.synap.protocol.operation.BinaryNameEscaper;
import java.nio.charset.StandardCharsets;

/**
 * A key of the source. Immutable.
 *
 * @param deadline milliseconds since 1970; 0 for none
 */
@SuppressWarnings("ArrayRecordComponent") // Keys are not compared, and nothing changes the array.
record ImportedKey(long database, byte[] name, long deadline) {

    /** Whether a name is that of one of Synap's own rooms. */
    static boolean isInternal(byte[] name) {
        return RoomInfo.isInternal(new String(name, StandardCharsets.ISO_8859_1));
    }

    @Override
    public String toString() {
        return BinaryNameEscaper.of(name) + (database == 0 ? "" : " in database " + database);
    }
}
