package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.snapshot.SnapshotInfo;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the receiving side of a full sync. */
final class IncomingCopyTest {
    @Test
    void crashDuringFullSyncKeepsExistingData() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        SnapshotInfo announced;
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "key", new byte[1]);
            // The other server's snapshot can have the same name.
            announced = node.persistence().snapshots().requestSnapshot().join();
        }

        // It stays open, as that of a process that was killed.
        try (FullSyncReceiver fullSync = new FullSyncReceiver(files, TestNode.DIRECTORY, announced)) {
            fullSync.write(new byte[10], 0, 10);

            try (TestNode node = new TestNode(files, FsyncPolicy.OS, 2)) {
                assertThat(node.state().sequence(1)).isEqualTo(1);
                assertThat(node.persistence().recovery().snapshot()).isPresent();
            }
        }
    }
}
