package io.synap.replication;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.doctor.BackupInventoryFile;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of a running and of a stopped server, and restoring them. */
final class BackupTest {
    private static final Path TARGET = Path.of("/backup");
    private static final Path RESTORED = Path.of("/restored");
    private final SimulatedFileStore files = new SimulatedFileStore();

    private BackupReport restore() throws IOException {
        return BackupRestorer.restore(TARGET, RESTORED, files, Clock.systemUTC(), new Random(5));
    }

    @Test
    void onlineBackupIsRestoredWithNewReplicationHistoryId() throws IOException {
        ReplicationHistory original;
        try (TestNode node = new TestNode(files, FsyncPolicy.EVERYSEC, 1)) {
            for (int i = 0; i < 100; i++) {
                node.setBoth(i % 4, 9, "key" + i, new byte[200]);
            }
            BackupReport report = BackupCreator.create(node.persistence(), files, TARGET);
            assertThat(report.sequences().total()).isEqualTo(200);
            node.set(1, "after the backup", new byte[5]);
            original = node.persistence().history();
        }
        assertThat(restore().sequences().total()).isEqualTo(200);
        try (TestNode node = new TestNode(RESTORED, files, TestNode.options(FsyncPolicy.EVERYSEC), 2)) {
            assertThat(node.state().operations(9)).isEqualTo(100);
            assertThat(node.persistence().history().id()).isNotEqualTo(original.id());
            assertThat(node.persistence().manifest().manifest().histories()).contains(original);
        }
    }

    /** Whether a log segment of the backup has this text. */
    private boolean backupLogContains(String text) throws IOException {
        for (long segment : WalSegmentNames.list(files, TARGET)) {
            try (FileHandle file = files.openForReading(WalSegmentNames.path(TARGET, segment));
                    FileIoBuffer buffer = new FileIoBuffer(file.size())) {
                int count = (int) file.read(0, buffer.address(), file.size());
                if (new String(RawMemory.toArray(buffer.address(), count), ISO_8859_1).contains(text)) {
                    return true;
                }
            }
        }
        return false;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void backupHasNoLogFromBeforeItsSnapshot(boolean isOnline) throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.setBoth(1, 9, "before the snapshot", new byte[5]);
            var _ = node.persistence().snapshots().requestSnapshot().join();
            node.setBoth(1, 9, "after the snapshot", new byte[5]);
            if (isOnline) {
                var _ = BackupCreator.create(node.persistence(), files, TARGET);
            }
        }
        if (!isOnline) {
            var _ = BackupCreator.create(TestNode.DIRECTORY, files, TARGET);
        }

        assertThat(backupLogContains("before the snapshot")).isFalse();
        assertThat(backupLogContains("after the snapshot")).isEqualTo(!isOnline);
        assertThat(restore().describe()).endsWith("verified");
        try (TestNode node = new TestNode(RESTORED, files, TestNode.options(FsyncPolicy.OS), 2)) {
            assertThat(node.state().operations(9)).isEqualTo(2);
        }
    }

    /** The command line copies the backup that a running server has made. */
    @Test
    void backupTakenWithoutALeaderWarnsThatItContainsOnlyAppliedWrites() throws IOException {
        Path online = Path.of("/online");
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "key", new byte[5]);
            assertThat(BackupCreator.create(
                                    node.persistence(), files, online, BackupCreator.HISTORY_FILE_TIMEOUT, () -> true)
                            .describe())
                    .endsWith("intact; only applied writes");
        }

        assertThat(BackupCreator.create(online, files, TARGET).describe()).endsWith("intact; only applied writes");
        assertThat(restore().withScope("").describe()).endsWith("intact; only applied writes");
    }

    private ShardSequenceVector storeAndBackUp(Path target) throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            for (int i = 0; i < 3; i++) {
                node.set(1, "key" + i, new byte[200]);
            }
        }
        return BackupCreator.create(TestNode.DIRECTORY, files, target).sequences();
    }

    private void truncateLog(int bytes) throws IOException {
        try (FileHandle log = files.open(
                WalSegmentNames.path(TARGET, WalSegmentNames.list(files, TARGET).getLast()))) {
            log.setSize(log.size() - bytes);
        }
    }

    /** One of these lengths ends between two records, where the log itself shows no damage. */
    @Test
    void restoreRejectsABackupWhoseWalIsTruncated() throws IOException {
        storeAndBackUp(TARGET);
        DataDirectoryDoctor doctor = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
        while (doctor.examine(TARGET).plan().keptSequences().total() == 3) {
            truncateLog(16);
        }
        for (int cut = 0; cut < 300; cut++) {
            truncateLog(1);
            assertThatThrownBy(this::restore).hasMessageContaining("has lost its last operations");
        }
    }

    @Test
    void restoreDetectsATruncatedWalEvenInALegacyBackupWithoutAFileInventory() throws IOException {
        storeAndBackUp(TARGET);
        files.delete(TARGET.resolve(BackupInventoryFile.NAME));
        truncateLog(100);

        assertThatThrownBy(this::restore).hasMessageContaining("the end of the log is lost");
    }

    @Test
    void backupOfReplicaDuringFullSyncIsMarkedIncompleteAndNotRestorable() throws IOException {
        ShardSequenceVector stored = storeAndBackUp(Path.of("/complete"));
        new ReplicaOfState("primary:15600", "", false, ShardSequenceVector.of(shard -> stored.get(shard) + 1))
                .write(files, TestNode.DIRECTORY);

        assertThat(BackupCreator.create(TestNode.DIRECTORY, files, TARGET).describe())
                .endsWith("INCOMPLETE");

        assertThat(ReplicaOfState.wasReplica(files, TARGET)).isFalse();
        assertThatThrownBy(this::restore).hasMessageContaining("had not completed its full sync");
    }

    @Test
    void offlineBackupThatFillsItsDiskIsDeleted() throws IOException {
        var _ = storeAndBackUp(Path.of("/complete"));
        files.fillUpFor(path -> path.startsWith(TARGET) && path.toString().contains("MANIFEST"));

        assertThatThrownBy(() -> BackupCreator.create(TestNode.DIRECTORY, files, TARGET))
                .hasMessageContaining("No space left");

        assertThat(files.list(TARGET)).containsExactly(DataDirectory.UNFINISHED);
    }

    @Test
    void offlineBackupRestoresAllOperations() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            for (int i = 0; i < 50; i++) {
                node.set(i % 4, "key" + i, new byte[200]);
            }
        }
        assertThat(BackupCreator.create(TestNode.DIRECTORY, files, TARGET)
                        .sequences()
                        .total())
                .isEqualTo(50);
        restore();
        try (TestNode node = new TestNode(RESTORED, files, TestNode.options(FsyncPolicy.OS), 2)) {
            assertThat(node.persistence().recovery().sequences().total()).isEqualTo(50);
        }
    }

    /** If a backup is copied and both copies are used by servers, their histories are different. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void serversStartedFromSameBackupGetDistinctReplicationIds(boolean running) throws IOException {
        ReplicationHistory original;
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "a", new byte[200]);
            original = node.persistence().history();
            if (running) {
                BackupCreator.create(node.persistence(), files, TARGET);
            }
        }
        if (!running) {
            BackupCreator.create(TestNode.DIRECTORY, files, TARGET);
        }
        Set<ReplicationHistoryId> ids = new HashSet<>(Set.of(original.id(), ReplicationHistoryId.NONE));
        for (int seed = 2; seed < 4; seed++) {
            try (TestNode node = new TestNode(TARGET, files.copy(), TestNode.options(FsyncPolicy.OS), seed)) {
                ReplicationHistory started = node.persistence().history();
                assertThat(ids.add(started.id())).isTrue();
                ShardSequenceVector copied = node.persistence().recovery().sequences();
                assertThat(node.persistence().manifest().manifest().continues(original.id(), copied))
                        .isTrue();
            }
        }
    }

    @Test
    void savedServerClockStateSurvivesBackupAndRestore() throws IOException {
        PersistedClock time = new PersistedClock("boot", 70, -30);
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            time.write(files, TestNode.DIRECTORY);
            node.set(1, "a", new byte[200]);
            BackupCreator.create(node.persistence(), files, TARGET);
        }
        restore();
        assertThat(PersistedClock.read(files, RESTORED)).isEqualTo(time);
        files.flip(RESTORED.resolve(PersistedClock.NAME), 20);
        assertThat(PersistedClock.read(files, RESTORED)).isEqualTo(PersistedClock.NONE);
    }

    @Test
    void restoringABackupWithACorruptSnapshotFailsAndLeavesTheTargetEmpty() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "a", new byte[200]);
            BackupCreator.create(node.persistence(), files, TARGET);
        }
        files.flip(TARGET.resolve("snapshot-0000000000000001.snapshot"), 700);
        assertThatThrownBy(this::restore).hasMessageContaining("is damaged");
        assertThat(files.list(RESTORED)).isEmpty();
    }

    /** If an incomplete copy were accepted, the missing operations would be lost without notice. */
    @Test
    void interruptedBackupIsUnusableButCanBeRetried() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "a", new byte[200]);
        }
        Path log = TARGET.resolve("log-0000000000000001.segment");
        files.fillUpFor(log::equals);
        assertThatThrownBy(() -> BackupCreator.create(TestNode.DIRECTORY, files, TARGET))
                .hasMessageContaining("No space left");
        DataDirectoryDoctor doctor = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
        for (ThrowingCallable use : List.<ThrowingCallable>of(
                () -> new TestNode(TARGET, files, TestNode.options(FsyncPolicy.OS), 2),
                () -> doctor.examine(TARGET),
                () -> doctor.repair(TARGET),
                () -> BackupCreator.create(TARGET, files, Path.of("/another")),
                this::restore)) {
            assertThatThrownBy(use)
                    .isInstanceOf(UnusableDataDirectoryException.class)
                    .hasMessageContaining("interrupted");
        }
        files.fillUpFor(path -> false);
        BackupCreator.create(TestNode.DIRECTORY, files, TARGET);
        assertThat(restore().sequences().total()).isEqualTo(1);
    }

    /** The server writes its backups to its own disk, and would refuse writes for as long as that is full. */
    @Test
    void onlineBackupThatRunsOutOfDiskSpaceDeletesItsPartialDataAndCanBeRetried() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "a", new byte[200]);
            files.fillUpFor(TARGET.resolve("log-0000000000000001.segment")::equals);
            assertThatThrownBy(() -> BackupCreator.create(node.persistence(), files, TARGET))
                    .hasMessageContaining("No space left");
            assertThat(files.list(TARGET)).containsExactly(DataDirectory.UNFINISHED);

            files.fillUpFor(path -> false);
            BackupCreator.create(node.persistence(), files, TARGET);
        }
        assertThat(restore().sequences().total()).isEqualTo(1);
    }

    @Test
    void backupOfCorruptLogFailsAndCanBeRetriedAfterRepair() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, 1)) {
            node.awaitSynced(node.set(1, "a", new byte[200]));
            Path log = TestNode.DIRECTORY.resolve("log-0000000000000001.segment");
            files.flip(log, 1100 * 8);
            assertThatThrownBy(() -> BackupCreator.create(node.persistence(), files, TARGET))
                    .hasMessageContaining("is damaged");
            assertThatThrownBy(this::restore).hasMessageContaining("interrupted");
            files.flip(log, 1100 * 8);
            BackupCreator.create(node.persistence(), files, TARGET);
        }
        assertThat(restore().sequences().total()).isEqualTo(1);
    }

    /** Without -r, rm leaves folders. The next start would apply their content to the restored data. */
    @ParameterizedTest
    @ValueSource(strings = {"incoming/COMPLETE", "consensus/log"})
    void restoreRejectsDirectoryWithLeftoverData(String rest, @TempDir Path folder) throws IOException {
        DiskFileStore disk = new DiskFileStore();
        Path data = folder.resolve("data");
        new TestNode(folder.resolve("backup"), disk, TestNode.options(FsyncPolicy.OS), 1).close();
        Files.createDirectories(data.resolve(rest).getParent());
        Files.createFile(data.resolve(rest));

        assertThatThrownBy(() ->
                        BackupRestorer.restore(folder.resolve("backup"), data, disk, Clock.systemUTC(), new Random(1)))
                .hasMessageContaining("is not empty");
        assertThat(data.resolve("MANIFEST")).doesNotExist();
    }

    @Test
    void backupRejectsNonEmptyTargetDirectory() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.set(1, "a", new byte[200]);
            BackupCreator.create(node.persistence(), files, TARGET);
            assertThatThrownBy(() -> BackupCreator.create(node.persistence(), files, TARGET))
                    .hasMessageContaining("is not empty");
        }
    }
}
