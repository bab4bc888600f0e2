package io.synap.replication.snapshot;

import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.nio.file.Path;

/**
 * The metadata of a complete snapshot.
 *
 * @param number an increasing number, which is part of the file's name
 * @param takenMillis the start time of the snapshot, in epoch milliseconds
 */
public record SnapshotInfo(
        long number, ReplicationHistoryId history, long takenMillis, long bytes, ShardSequenceVector sequences) {
    public String fileName() {
        return fileNameOf(number);
    }

    static String fileNameOf(long number) {
        return "snapshot-%016d.snapshot".formatted(number);
    }

    public Path path(Path directory) {
        return directory.resolve(fileName());
    }
}
