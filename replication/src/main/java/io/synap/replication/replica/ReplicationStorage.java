package io.synap.replication.replica;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.snapshot.ManifestStore;
import io.synap.replication.snapshot.Snapshotter;
import io.synap.replication.tiering.FileRunStore;
import java.nio.file.Path;

/** The stored data of this server, which replicas copy, or which follows a primary. */
public record ReplicationStorage(
        Path directory,
        FileStore files,
        StateMachine machine,
        OperationLog log,
        Snapshotter snapshots,
        FileRunStore runs,
        ManifestStore manifest,
        long hashSeed) {
    /** The present position. Each shard is read by itself, so it is not the position of one moment. */
    public ShardSequenceVector sequences() {
        return ShardSequenceVector.of(machine::sequence);
    }
}
