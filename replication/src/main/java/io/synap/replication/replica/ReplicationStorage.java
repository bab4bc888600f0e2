package io.synap.replication.replica;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.FullSyncHold;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.snapshot.ManifestStore;
import io.synap.replication.snapshot.Snapshotter;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.nio.file.Path;

/** The storage components that replication reads on a primary and writes on a replica. */
public record ReplicationStorage(
        Path directory,
        FileStore files,
        StateMachine machine,
        OperationLog log,
        Snapshotter snapshots,
        DiskHistoryFileStore historyFiles,
        FullSyncHold fullSyncHold,
        ManifestStore manifest,
        long hashSeed) {
    private static final long DISK_RESERVE_BYTES = 64 << 20;

    /** Fails unless the disk has space for an incoming transfer, plus a reserve for the log. */
    void ensureSpace(String description, long bytes) throws IOException {
        if (files.freeBytes(directory) < bytes + DISK_RESERVE_BYTES) {
            throw new HistoryFileReceiver.NoSpaceException(description, bytes);
        }
    }

    /** Returns the current sequences. Shards are read one by one, so the result is not an atomic snapshot. */
    public ShardSequenceVector sequences() {
        return ShardSequenceVector.of(machine::sequence);
    }
}
