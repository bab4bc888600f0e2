package io.synap.replication.backup;

import io.synap.protocol.oplog.Bytes;

/**
 * The next bytes of one file of a {@link BackupExport}. The chunks of a file are consecutive. Immutable.
 *
 * @param file the name of the file, or the id of a history file
 * @param content empty for a history file that the source has lost
 */
public record BackupChunk(String file, Bytes content) {
    static final int BYTES_MAX = 512 << 10;
}
