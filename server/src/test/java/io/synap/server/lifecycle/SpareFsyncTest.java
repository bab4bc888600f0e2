package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.replication.log.OperationLog;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SpareFsyncTest {
    /** A spare has no Raft log, and its reads and deliveries wait for the fsync of its write-ahead log. */
    @Test
    void standbyNodeWithFsyncAlwaysHidesWritesFromReadersUntilTheyAreFsynced(@TempDir Path data) throws Exception {
        SynapConfig config = SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.dir=" + data,
                        "persistence.fsync=always",
                        "persistence.segment_bytes=8mb",
                        "cluster.enabled=true",
                        "cluster.nodes=[n1@127.0.0.1:1]"));
        try (NodeStorage joining = NodeStorage.open(config, ServerPlatform.ofMachine())) {
            joining.storeReplicaOfState(joining.replicaOfState().withPrimary("127.0.0.1:2", true));
        }
        try (NodeStorage spare = NodeStorage.open(config, ServerPlatform.ofMachine())) {
            assertThat(spare.replicatedLog()).isNull();
            OperationLog log = Objects.requireNonNull(spare.persistence()).log();
            // Stands for a replicated write.
            spare.node().changeRole(ReplicationRole.REPLICA);
            spare.node().changeRole(ReplicationRole.PRIMARY);
            OperationBatch batch = new OperationBatch();
            batch.add(new KvOperation.Increment(Bytes.utf8("n"), 1));
            ShardAccessor access = spare.node().newAccessor();
            access.refreshClockAndBudget();
            access.write(batch.operation(0), ShardAccessor.noSink());
            access.endBatch();
            Eventually.until(() -> log.written() == log.appended());

            assertThat(log.pollReadableEnd().isAfter(log.syncedFilePosition()))
                    .as("unsynced records are readable")
                    .isFalse();
        }
    }
}
