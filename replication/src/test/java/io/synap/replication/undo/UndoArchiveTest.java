package io.synap.replication.undo;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.TestNode.DIRECTORY;
import static io.synap.replication.undo.ArchivingNode.UNDO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.synap.replication.SeededTestRunner;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.ForwardingFileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalTrimmedException;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class UndoArchiveTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final long WINDOW_MILLIS = Duration.ofHours(24).toMillis();
    private static final long SPACING_MILLIS = WINDOW_MILLIS / 4;
    private static final UndoOptions DAY = new UndoOptions(WINDOW_MILLIS, 0, 0);

    private final SimulatedFileStore files = new SimulatedFileStore().syncingDirectoriesSeparately();

    @Test
    void fewSnapshotsCoverTheWindowAcrossRestartsAndHardStops() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(20, HOUR);
            server.node().close();
            server.reopen();
            server.run(10, HOUR);
            files.killProcess();
            server.node().abandon();
            server.reopen();
            server.run(10, HOUR);

            assertThat(server.nowMillis() - server.earliestMillis())
                    .isBetween(WINDOW_MILLIS, WINDOW_MILLIS + SPACING_MILLIS);
            assertThat(server.archived()).filteredOn(SnapshotFiles::isSnapshot).hasSizeBetween(4, 6);
            assertThat(server.archive().status().bytes()).isEqualTo(server.archivedBytes());
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void serverWithoutASnapshotIsRestorableFromItsFirstWrite() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            long startMillis = server.nowMillis();
            server.write();
            server.maintain();

            assertThat(server.earliestMillis()).isEqualTo(startMillis);
            assertThat(files.exists(UNDO)).isFalse();
            assertThat(UndoSource.open(files, DIRECTORY).baseAt(startMillis - 1))
                    .isEmpty();
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void archiveOfAnIdleServerExpires() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(8, HOUR);
            server.idle(Duration.ofHours(20));
            assertThat(server.archived()).isNotEmpty();

            server.idle(Duration.ofHours(4));
            assertThat(server.archived()).isEmpty();
            assertThat(server.archive().status().bytes()).isZero();
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void windowShrinksGraduallyAtTheLimitOfBytes() throws IOException {
        long bytesMax = 200 << 10;
        try (ArchivingNode server = new ArchivingNode(files, new UndoOptions(WINDOW_MILLIS, bytesMax, 0))) {
            server.run(50, Duration.ofSeconds(1));
            for (int i = 0; i < 30; i++) {
                server.run(1, Duration.ofSeconds(1));
                assertThat(server.archivedBytes()).isBetween(bytesMax / 2, bytesMax);
            }
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void archiveShrinksWhenOtherFilesTakeTheDiskReserve() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, new UndoOptions(WINDOW_MILLIS, 1 << 30, 1 << 20))) {
            server.run(24, HOUR);
            long bytesBefore = server.archivedBytes();
            files.fillUpAfter((1 << 20) - (20 << 10));
            server.maintain();

            assertThat(files.freeBytes(DIRECTORY)).isGreaterThan((1 << 20) - (10 << 10));
            assertThat(server.archivedBytes()).isBetween(bytesBefore / 4, bytesBefore - (20 << 10));
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void writesOnAFullDiskTakeTheSpaceOfTheArchiveAtOnce() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(24, HOUR);
            long bytesBefore = server.archivedBytes();
            server.node().close();
            server.reopen();
            files.fillUpAfter(0);
            assertThat(server.node().persistence().files().freeBytes(DIRECTORY)).isGreaterThan(bytesBefore / 2);

            for (int i = 0; i < 6; i++) {
                server.write();
                server.snapshot();
            }
            assertThat(server.node().log().capacity()).isEqualTo(LogCapacity.ENOUGH);
        }
    }

    @Test
    void writeIsRepeatedIfAnotherThreadHasJustDeletedTheArchive() throws IOException {
        Path file = DIRECTORY.resolve("file");
        AtomicReference<@Nullable UndoArchive> toClear = new AtomicReference<>();
        FileStore fullOnce = new ForwardingFileStore(files) {
            @Override
            public FileHandle create(Path path) throws IOException {
                UndoArchive archive = path.equals(file) ? toClear.getAndSet(null) : null;
                if (archive != null) {
                    archive.clear();
                    throw new IOException("No space left on device");
                }
                return super.create(path);
            }
        };
        try (ArchivingNode server = new ArchivingNode(fullOnce, DAY)) {
            server.run(8, HOUR);
            toClear.set(server.archive());

            server.node().persistence().files().create(file).close();
            assertThat(files.exists(file)).isTrue();
        }
    }

    @Test
    void serverStartsOnADiskThatItsArchiveHasFilled() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(24, HOUR);
            server.node().close();
            files.fillUpAfter(0);
            server.reopen();
            server.write();
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void fullDiskOfAnotherFileSystemLeavesTheArchiveAlone() throws IOException {
        Path elsewhere = Path.of("/backups");
        FileStore twoDisks = new ForwardingFileStore(files) {
            @Override
            public boolean isSameFileSystem(Path directory, Path other) {
                return !other.startsWith(elsewhere);
            }
        };
        try (ArchivingNode server = new ArchivingNode(twoDisks, DAY)) {
            server.run(8, HOUR);
            List<String> archived = server.archived();
            files.fillUpFor(path -> path.startsWith(elsewhere));

            try (FileHandle file = server.node().persistence().files().create(elsewhere.resolve("large"))) {
                assertThatIOException().isThrownBy(() -> file.allocate(1 << 20));
            }
            assertThat(server.archived()).isEqualTo(archived);
        }
    }

    @Test
    void powerCutAtAnyStepKeepsTheWindow() {
        SeededTestRunner.run(25, seed -> {
            try {
                cutPowerAndRestore(new Random(seed));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static void cutPowerAndRestore(Random random) throws IOException {
        SimulatedFileStore disk = new SimulatedFileStore().journalingNames();
        try (ArchivingNode server = new ArchivingNode(disk, DAY)) {
            server.run(9, Duration.ofHours(3));
            disk.cutPowerAfter(random.nextInt(150));
            assertThatException().isThrownBy(() -> server.run(100, Duration.ofHours(3)));
            assertThat(disk.hasPower()).isFalse();
            server.node().abandon();
            disk.restorePower(random);
            server.reopen();

            assertThat(server.nowMillis() - server.earliestMillis()).isGreaterThanOrEqualTo(WINDOW_MILLIS);
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void damagedArchiveShortensTheWindowAndStopsNothing() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(24, HOUR);
            long earliestMillis = server.earliestMillis();
            server.node().close();
            List<Long> segments = WalSegmentNames.list(files, UNDO);
            long missing = segments.get(segments.size() / 3);
            files.delete(WalSegmentNames.path(UNDO, missing));
            files.flip(UNDO.resolve(SnapshotFiles.list(files, UNDO).getFirst()), 130);
            files.create(UNDO.resolve(ClockOffsets.NAME)).close();
            assertThat(doctor().examine(DIRECTORY).isDamaged()).isFalse();

            server.reopen();
            assertThat(server.earliestMillis()).isGreaterThan(earliestMillis);
            assertThat(WalSegmentNames.list(files, UNDO)).isNotEmpty().allMatch(number -> number > missing);
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void fileThatCannotBeArchivedIsDeleted() throws IOException {
        FileStore refusing = new ForwardingFileStore(files) {
            @Override
            public void createDirectories(Path directory) throws IOException {
                if (directory.equals(UNDO)) {
                    throw new IOException("refused");
                }
            }
        };
        try (ArchivingNode server = new ArchivingNode(refusing, DAY)) {
            server.run(8, HOUR);

            assertThat(SnapshotFiles.list(files, DIRECTORY)).hasSize(2);
            assertThat(WalSegmentNames.list(files, DIRECTORY)).doesNotContain(1L);
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void repairLeavesOnlyFilesThatLeadToTheRepairedState() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(12, HOUR);
            server.node().close();
            files.flip(DIRECTORY.resolve(SnapshotFiles.list(files, DIRECTORY).getFirst()), 130);
            assertThat(doctor().repair(DIRECTORY).isDamaged()).isTrue();

            server.reopen();
            server.run(4, HOUR);
            assertThat(server.archive().status().bytes()).isEqualTo(server.archivedBytes());
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void fullSyncDiscardsTheArchiveWithItsClockOffsets() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.stepWallClock(HOUR);
            server.run(8, HOUR);
            server.node().close();
            ReplicaOfState state = new ReplicaOfState("primary:1", "", false, ShardSequenceVector.ZERO);
            FullSyncReceiver.quarantine(files, DIRECTORY, state, Clock.systemUTC());
            server.stepWallClock(HOUR.negated());

            server.reopen();
            assertThat(files.list(UNDO)).isEmpty();
        }
    }

    @Test
    void clearedArchiveGrowsAgain() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(8, HOUR);
            server.archive().clear();
            assertThat(files.copySynced().list(UNDO)).isEmpty();
            long earliestMillis = server.earliestMillis();
            assertThat(server.nowMillis() - earliestMillis).isLessThan(3 * HOUR.toMillis());

            server.run(8, HOUR);
            assertThat(server.earliestMillis()).isEqualTo(earliestMillis);
            server.assertWindowIsRestorable();
        }
    }

    @Test
    void windowOfZeroDeletesTheArchiveAndKeepsNothing() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(8, HOUR);
            server.archive().setOptions(UndoOptions.OFF);
            server.maintain();
            server.write();
            server.snapshot();

            assertThat(server.archived()).isEmpty();
            assertThat(server.archive().status()).isEqualTo(new UndoStatus(OptionalLong.empty(), 0, 0));
        }
    }

    @Test
    void sourceFollowsFilesThatTheServerMovesMeanwhile() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(4, HOUR);
            // Later records end each scan. The source does not know the segments that are added after it was opened.
            server.write();
            UndoSource source = UndoSource.open(files, DIRECTORY);
            for (int i = 0; i < 3; i++) {
                server.node().log().requestSegmentRoll();
                server.snapshot();
            }

            assertThat(files.exists(source.manifest().snapshots().getFirst().path(DIRECTORY)))
                    .isFalse();
            server.assertRestorable(source, 0);
        }
    }

    @Test
    void earlyRolledSegmentLosesItsPreallocatedSpace() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.node().log().requestSegmentRoll();
            awaitTrue(() -> server.node().log().writtenFilePosition().segment() == 2);
            server.run(4, HOUR);

            assertThat(files.size(WalSegmentNames.path(UNDO, 1))).isLessThan(2 << 10);
            server.assertRestorable(UndoSource.open(files, DIRECTORY), 0);
        }
    }

    @Test
    void changeFeedAndBackupsIgnoreTheArchive() throws IOException {
        Path backup = Path.of("/backup");
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(8, HOUR);
            var _ = BackupCreator.create(server.node().persistence(), files, backup);

            assertThat(files.exists(backup.resolve(UndoFolder.NAME))).isFalse();
            assertThat(UndoSource.open(files, backup).bases()).hasSize(1);
            assertThat(server.archived()).contains("log-0000000000000001.segment");
            assertThatExceptionOfType(WalTrimmedException.class)
                    .isThrownBy(() -> server.node().log().openTailer(ShardSequenceVector.ZERO));
        }
    }

    @Test
    void wallTimesBeforeAndAfterAStepOfTheClockFindTheirMoments() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.write();
            long beforeMillis = server.nowMillis();
            server.idle(HOUR);
            server.stepWallClock(Duration.ofHours(5));
            server.idle(HOUR);
            server.node().close();
            server.reopen();

            UndoSource source = UndoSource.open(files, DIRECTORY);
            assertThat(source.stateMillisAt(beforeMillis)).isEqualTo(beforeMillis);
            assertThat(source.stateMillisAt(server.nowMillis() + 5 * HOUR.toMillis()))
                    .isEqualTo(server.nowMillis());
        }
    }

    @Test
    void offsetThatAFollowerReceivesLateCoversTheWritesThatItHasMissed() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(1, HOUR);
            long missedMillis = server.nowMillis() + 1000;
            long nowMillis = missedMillis + 2 * HOUR.toMillis();
            long stepMillis = HOUR.toMillis();

            server.archive().maintain(0, new ClusterTime(nowMillis, 0, 0));
            server.archive().maintain(nowMillis + 1, new ClusterTime(nowMillis + 1, stepMillis, stepMillis));

            assertThat(UndoSource.open(files, DIRECTORY).stateMillisAt(missedMillis + stepMillis))
                    .isEqualTo(missedMillis);
        }
    }

    @Test
    void estimatedTimeExpiresNothing() throws IOException {
        try (ArchivingNode server = new ArchivingNode(files, DAY)) {
            server.run(8, HOUR);
            List<String> archived = server.archived();

            server.archive()
                    .maintain(new ClusterTime(server.nowMillis() + 3 * WINDOW_MILLIS, 0, 0, /* estimated= */ true));

            assertThat(server.archived()).isNotEmpty().isEqualTo(archived);
        }
    }

    private DataDirectoryDoctor doctor() {
        return new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
    }
}
