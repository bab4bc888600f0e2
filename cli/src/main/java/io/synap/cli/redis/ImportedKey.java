package io.synap.cli.redis;

import io.synap.protocol.oplog.BinaryNameEscaper;

/**
 * A key of the import source. Immutable.
 *
 * @param deadline the expiry time in epoch milliseconds; 0 for none
 * @param memoryBytes the {@code memory_bytes} of an exported room; 0 for none
 */
@SuppressWarnings("ArrayRecordComponent") // Keys are not compared, and nothing changes the array.
record ImportedKey(long database, byte[] name, long deadline, long memoryBytes) {

    ImportedKey(long database, byte[] name, long deadline) {
        this(database, name, deadline, 0);
    }

    @Override
    public String toString() {
        return BinaryNameEscaper.escape(name) + (database == 0 ? "" : " in database " + database);
    }
}
