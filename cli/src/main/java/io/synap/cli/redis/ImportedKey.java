package io.synap.cli.redis;

import io.synap.protocol.operation.BinaryNameEscaper;

/**
 * A key of the source. Immutable.
 *
 * @param deadline milliseconds since 1970; 0 for none
 */
@SuppressWarnings("ArrayRecordComponent") // Keys are not compared, and nothing changes the array.
record ImportedKey(long database, byte[] name, long deadline) {

    @Override
    public String toString() {
        return BinaryNameEscaper.of(name) + (database == 0 ? "" : " in database " + database);
    }
}
