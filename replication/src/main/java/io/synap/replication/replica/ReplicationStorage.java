package io.synap.replication.replica;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.FullSyncHold;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.snapshot.ManifestStore;
import io.synap.replication.snapshot.Snapshotter;
import io.synap.replication.tiering.FileRunStore;
import java.io.IOException;
import java.nio.file.Path;

/** The stored data of this server, which replicas copy, or which follows a primary. */
public record ReplicationStorage(
        Path directory,
        FileStore files,
        StateMachine machine,
        OperationLog log,
        Snapshotter snapshots,
        FileRunStore runs,
        FullSyncHold fullSyncHold,
        ManifestStore manifest,
        long hashSeed) {
    private static final long DISK_RESERVE_BYTES = 64 << 20;

    /** Fails unless the disk has space for something that another server sends, and for the log beside it. */
    void ensureSpace(String what, long bytes) throws IOException {
        if (files.freeBytes(directory) < bytes + DISK_RESERVE_BYTES) {
            throw new RunReceiver.NoSpaceException(what, bytes);
        }
    }

    /** The present position. Each shard is read by itself, so it is not the position of one moment. */
    public ShardSequenceVector sequences() {
        return ShardSequenceVector.of(machine::sequence);
    }
}
