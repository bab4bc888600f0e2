package io.synap.cli.redis;

import io.synap.protocol.oplog.BinaryNameEscaper;

/**
 * A key of the import source. Immutable.
 *
 * @param deadline the expiry time in epoch milliseconds; 0 for none
 */
@SuppressWarnings("ArrayRecordComponent") // Keys are not compared, and nothing changes the array.
record ImportedKey(long database, byte[] name, long deadline) {

    @Override
    public String toString() {
        return BinaryNameEscaper.escape(name) + (database == 0 ? "" : " in database " + database);
    }
}
