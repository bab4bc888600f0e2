package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.snapshot.ManifestFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the replication histories in the manifest stay consistent with those in the WAL. */
final class HistoryBranchingTest {
    private static final Path DIRECTORY = TestNode.DIRECTORY;
    private final SimulatedFileStore files = new SimulatedFileStore();

    private DataDirectoryDoctor doctor() {
        return new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
    }

    /** The kills create more histories than the manifest keeps, while the WAL still contains all of them. */
    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void serverRecoversAllDataAfterHundredKills(FsyncPolicy policy) throws IOException {
        for (int stop = 0; stop < 100; stop++) {
            TestNode node = new TestNode(files, policy, stop);
            assertThat(node.state().operations(3)).isEqualTo(stop);
            node.awaitSynced(node.set(3, "a" + stop, new byte[1]));
            files.killProcess();
            node.abandon();
        }
        assertThat(doctor().examine(DIRECTORY).isDamaged()).isFalse();
        try (TestNode node = new TestNode(files, policy, 100)) {
            assertThat(node.state().operations(3)).isEqualTo(100);
        }
    }

    @ParameterizedTest
    @CsvSource({"EVERYSEC, ALWAYS, true", "OS, ALWAYS, true", "ALWAYS, EVERYSEC, false", "ALWAYS, ALWAYS, false"})
    void thePolicyOfTheCrashedRunDecidesWhetherNumbersAreSkipped(
            FsyncPolicy crashed, FsyncPolicy restarted, boolean skips) throws IOException {
        try (TestNode earlier = new TestNode(files, restarted, 1)) {
            earlier.set(3, "a", new byte[1]);
        }
        TestNode node = new TestNode(files, crashed, 2);
        node.awaitSynced(node.set(3, "b", new byte[1]));
        files.killProcess();
        node.abandon();
        try (TestNode after = new TestNode(files, restarted, 3)) {
            assertThat(after.state().sequence(3) > 1L << 32).isEqualTo(skips);
        }
    }

    /** This keeps histories without any operations out of the manifest. */
    @Test
    void repeatedlyInterruptedCrashRecoveryCreatesOnlyOneNewReplicationId() throws IOException {
        TestNode node = new TestNode(files, FsyncPolicy.EVERYSEC, 1);
        node.awaitSynced(node.set(3, "a", new byte[1]));
        files.killProcess();
        node.abandon();
        ReplicationHistoryId started = ReplicationHistoryId.NONE;
        for (int seed = 2; seed < 5; seed++) {
            files.failSyncs(path -> path.toString().endsWith("2.preparing"));
            long random = seed;
            assertThatThrownBy(() -> new TestNode(files, FsyncPolicy.EVERYSEC, random))
                    .hasMessageContaining("simulated");
            ReplicationHistoryId present =
                    ManifestFile.read(files, DIRECTORY).history().id();
            assertThat(started).isIn(ReplicationHistoryId.NONE, present);
            started = present;
        }
        files.failSyncs(path -> false);
        try (TestNode after = new TestNode(files, FsyncPolicy.EVERYSEC, 9)) {
            assertThat(after.persistence().history().id()).isEqualTo(started);
            assertThat(after.state().sequence(3)).as("numbers were skipped").isGreaterThan(1L << 32);
        }
    }

    @Test
    void startupFailsUntilRepairIfTheManifestWasCopiedFromAnotherServer() throws IOException {
        Path other = Path.of("/other");
        for (Path each : List.of(DIRECTORY, other)) {
            try (TestNode node = new TestNode(each, files, TestNode.options(FsyncPolicy.OS), each.hashCode())) {
                node.set(3, "a", new byte[1]);
            }
        }
        files.delete(DIRECTORY.resolve(ManifestFile.NAME));
        FileCopy.copy(files, other.resolve(ManifestFile.NAME), DIRECTORY.resolve(ManifestFile.NAME), Long.MAX_VALUE);
        assertThatThrownBy(() -> new TestNode(files, FsyncPolicy.OS, 2)).hasMessageContaining("does not list");
        assertThat(doctor().repair(DIRECTORY).describe()).contains("which the manifest does not list");
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 3)) {
            assertThat(node.state().operations(3)).isEqualTo(1);
        }
    }
}
