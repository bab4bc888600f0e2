package io.synap.replication.tiering;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.tiering.HistoryNode.DIRECTORY;
import static io.synap.replication.tiering.HistoryNode.RUN_EVENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.DataDirectory;
import io.synap.replication.backup.BackupChunk;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupExport;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.snapshot.SnapshotInfo;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests that history files are kept as long as recovery can need them, and are deleted soon afterwards. */
class HistoryDurabilityTest {
    private final SimulatedFileStore files = new SimulatedFileStore().syncingDirectoriesSeparately();
    private final HistoryFolder folder = new HistoryFolder(files, DIRECTORY);

    @Test
    void serverWithoutOffloadedStreamEventsCreatesNoTieredStorageFiles() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            node.append(1);
            node.snapshot();
        }
        assertThat(files.exists(folder.path())).isFalse();
        assertThat(files.list(DIRECTORY)).doesNotContain(RequiredHistoryFileList.NAME);
    }

    @Test
    void powerLossRightAfterASnapshotLosesNoEventsOffloadedToDisk() throws IOException {
        for (int seed = 0; seed < 4; seed++) {
            SimulatedFileStore disk = new SimulatedFileStore().syncingDirectoriesSeparately();
            HistoryNode node = new HistoryNode(disk, 1);
            for (int i = 0; i < 4; i++) {
                node.appendRun();
            }
            node.snapshot();
            disk.cutPower();
            node.abandon();
            disk.restorePower(new Random(seed));

            try (HistoryNode restarted = new HistoryNode(disk, 2)) {
                assertThat(restarted.persistence.recovery().replayed()).isZero();
                assertThat(restarted.ids()).hasSize(4 * RUN_EVENTS);
            }
        }
    }

    @Test
    void walReplayWritesOnlyTheSegmentFilesThatAreMissing() throws IOException {
        HistoryFileId written;
        HistoryFileId unwritten;
        try (HistoryNode node = new HistoryNode(files, 1)) {
            written = node.appendRun();
            node.settle();
            unwritten = node.appendRun();
        }
        try (HistoryNode node = new HistoryNode(files, 2)) {
            assertThat(node.historyFiles.isStored(written)).isTrue();
            assertThat(node.historyFiles.isStored(unwritten)).isFalse();
            node.settle();
            assertThat(folder.list()).containsExactlyInAnyOrder(written, unwritten);
            assertThat(node.ids()).hasSize(2 * RUN_EVENTS);
        }
    }

    @Test
    void eventsOnDiskAreStillReadableIfACrashUndoesTheirTrimming() throws IOException {
        HistoryNode node = new HistoryNode(files, 1);
        node.appendRun();
        node.snapshot();
        node.snapshot();
        node.trimTo(1);
        node.settle();
        files.killProcess();
        SimulatedFileStore withoutTrim = files.copy();
        node.abandon();

        try (HistoryNode restarted = new HistoryNode(withoutTrim, 2)) {
            assertThat(restarted.ids()).hasSize(RUN_EVENTS);
        }
    }

    @Test
    void fallbackToThePreviousSnapshotStillFindsAllItsSegmentFiles() throws IOException {
        Path newest;
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.snapshot();
            node.remove(2);
            assertThat(node.reseal()).isNotNull();
            node.trimTo(RUN_EVENTS - 5);
            node.snapshot();
            node.settle();
            newest = newestSnapshot(node).path(DIRECTORY);
        }
        // A restart has no record of the release.
        try (HistoryNode node = new HistoryNode(files, 2)) {
            node.settle();
        }
        assertThat(folder.list()).hasSize(2);
        files.flip(newest, 8 * 100);
        var _ = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1)).repair(DIRECTORY);

        try (HistoryNode node = new HistoryNode(files, 3)) {
            assertThat(node.persistence.recovery().replayed()).isEqualTo(3);
            assertThat(node.ids()).hasSize(RUN_EVENTS - 5);
        }
    }

    @Test
    void segmentFileOfTrimmedEventsIsDeletedAfterTwoSnapshotsUnlessPinned() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            HistoryFileId free = node.appendRun();
            HistoryFileId held = node.appendRun();
            HistoryFileId reserved = node.appendRun();
            HistoryFileStore.Pin hold = node.historyFiles.preventDeletion(List.of(held));
            node.historyFiles.retainWeakly(reserved);
            node.trimTo(1);

            node.snapshot();
            node.settle();
            assertThat(folder.list()).containsExactlyInAnyOrder(free, held, reserved);
            try (HistoryFileStore.Pin _ = node.historyFiles.preventDeletion(List.of(free, held))) {
                node.snapshot();
                node.settle();
                assertThat(folder.list()).hasSize(3);
            }
            node.settle();
            assertThat(folder.list()).containsExactlyInAnyOrder(held, reserved);

            hold.close();
            node.historyFiles.releaseWeakly(reserved);
            node.settle();
            assertThat(folder.list()).containsExactly(reserved);
            node.historyFiles.setOptions(new HistoryFileStoreOptions(0, Long.MAX_VALUE));
            node.idle(Duration.ofSeconds(15), Duration.ofSeconds(1));
            assertThat(folder.list()).isEmpty();
            assertThat(node.historyFiles.stats().diskBytes()).isZero();
        }
    }

    @Test
    void deletedEventIsEventuallyErasedFromDiskEvenIfServerRestartsAndStaysIdle() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.snapshot();
            node.snapshot();
            node.remove(2);
            assertThat(node.reseal()).isNotNull();
            node.settle();
        }
        assertThat(filesWith(HistoryNode.marker(2))).isNotEmpty();
        try (HistoryNode node = new HistoryNode(files, 2)) {
            node.idle(Duration.ofMinutes(70), Duration.ofMinutes(1));

            assertThat(filesWith(HistoryNode.marker(2))).isEmpty();
            assertThat(node.ids()).hasSize(RUN_EVENTS - 1).doesNotContain(2L);
            node.idle(Duration.ofHours(3), Duration.ofMinutes(10));
            assertThat(node.persistence.snapshots().completedCount()).isEqualTo(2);
        }
    }

    @Test
    void deletedEventIsEventuallyErasedFromTheWalToo() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.remove(2);
            assertThat(node.reseal()).isNotNull();
            node.idle(Duration.ofMinutes(70), Duration.ofMinutes(1));

            assertThat(filesWith(HistoryNode.marker(2))).isEmpty();
            assertThat(filesWith(HistoryNode.marker(4))).hasSize(1);
        }
    }

    @Test
    void lowDiskSpaceTriggersSnapshotsThatTrimTheWal() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            for (int i = 0; i < 8; i++) {
                node.appendRun();
            }
            node.idle(Duration.ofSeconds(15), Duration.ofSeconds(1));
            assertThat(node.persistence.snapshots().completedCount()).isZero();
            assertThat(filesWith(HistoryNode.marker(2))).hasSize(2);

            node.historyFiles.setOptions(new HistoryFileStoreOptions(0, Long.MAX_VALUE));
            node.idle(Duration.ofMinutes(1), Duration.ofSeconds(1));

            assertThat(filesWith(HistoryNode.marker(2)))
                    .singleElement()
                    .matches(file -> file.startsWith(folder.path()));
            assertThat(node.persistence.snapshots().completedCount()).isEqualTo(2);
        }
    }

    @Test
    void diskSizeLimitsTheFileCountUntilEarlySnapshotsDeleteReleasedFiles() throws IOException {
        files.setTotalBytes(64 << 10);
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.settle();
            assertThat(node.historyFiles.hasSpareInodes()).isTrue();

            node.appendRun();
            assertThat(node.historyFiles.hasSpareInodes()).isFalse();
            node.settle();
            node.trimTo(1);
            assertThat(node.historyFiles.hasSpareInodes()).isFalse();

            node.idle(Duration.ofSeconds(15), Duration.ofSeconds(1));
            assertThat(node.historyFiles.hasSpareInodes()).isTrue();
        }
    }

    @Test
    void fullTieredStorageDiskLosesNoStreamEvents() throws IOException {
        files.fillUpFor(file -> file.startsWith(folder.path()));
        try (HistoryNode node = new HistoryNode(files, 1)) {
            HistoryFileId fileId = node.appendRun();
            node.settle();

            assertThat(node.historyFiles.hasDiskSpace()).isFalse();
            assertThat(node.historyFiles.stats().writeErrors()).isPositive();
            assertThat(files.list(folder.path())).isEmpty();
            assertThat(node.historyFiles.isStored(fileId)).isFalse();
            assertThat(node.ids()).hasSize(RUN_EVENTS);
        }
        try (HistoryNode node = new HistoryNode(files, 2)) {
            assertThat(node.ids()).hasSize(RUN_EVENTS);
            files.fillUpFor(_ -> false);
            node.snapshot();
            assertThat(node.historyFiles.hasDiskSpace()).isTrue();
        }
        try (HistoryNode node = new HistoryNode(files, 3)) {
            assertThat(node.ids()).hasSize(RUN_EVENTS);
        }
    }

    @Test
    void snapshotsAndBackupsEmbedStreamSegmentsThatDoNotFitOnTieredStorageDisk() throws IOException {
        Path backup = Path.of("/backup");
        files.fillUpFor(file -> file.startsWith(folder.path()));
        HistoryNode node = new HistoryNode(files, 1);
        List<HistoryFileId> runs = List.of(node.appendRun(), node.appendRun());
        node.snapshot();
        assertThat(node.backup(backup).warnings()).isEmpty();
        files.cutPower();
        node.abandon();
        files.restorePower(new Random(1));
        files.fillUpFor(_ -> false);

        for (Path directory : List.of(DIRECTORY, backup)) {
            try (HistoryNode restarted = new HistoryNode(files, directory, true, 2)) {
                assertThat(restarted.persistence.recovery().replayed()).isZero();
                assertThat(restarted.ids()).hasSize(2 * RUN_EVENTS);
                restarted.snapshot();
                assertThat(new HistoryFolder(files, directory).list()).containsExactlyInAnyOrderElementsOf(runs);
                assertThat(newestSnapshot(restarted).bytes()).isLessThan(RUN_EVENTS * HistoryNode.EVENT_BYTES / 2);
            }
        }
    }

    /** The last file merges two files in memory and an unwritten merge, two of whose sources are on disk. */
    @Test
    void unwrittenMergesAreReadFromTheirSourcesAndEmbeddedInSnapshots() throws IOException {
        HistoryNode node = new HistoryNode(files, 1);
        node.create();
        HistoryFileId merged = null;
        for (int id = 1; id <= 25; id++) {
            node.append(id);
            if (id % 5 == 0) {
                var _ = node.sealWhole();
            }
            if (id == 10) {
                node.remove(7);
                node.settle();
                files.fillUpFor(file -> file.startsWith(folder.path()));
            }
            merged = id == 15 || id == 25 ? Objects.requireNonNull(node.merge()) : merged;
        }
        List<Long> ids = node.ids();
        assertThat(ids).hasSize(24);
        node.snapshot();
        files.cutPower();
        node.abandon();
        files.restorePower(new Random(1));
        files.fillUpFor(_ -> false);

        try (HistoryNode restarted = new HistoryNode(files, 2)) {
            assertThat(restarted.persistence.recovery().replayed()).isZero();
            restarted.snapshot();
            restarted.snapshot();
            restarted.settle();
            assertThat(folder.list()).containsExactly(merged);
            assertThat(restarted.ids()).isEqualTo(ids);
        }
    }

    @Test
    void corruptStreamSegmentEmbeddedInSnapshotFailsStartupUntilRepaired() throws IOException {
        files.fillUpFor(file -> file.startsWith(folder.path()));
        SnapshotInfo snapshot;
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.snapshot();
            snapshot = newestSnapshot(node);
        }
        files.flip(snapshot.path(DIRECTORY), 8 * (snapshot.bytes() / 2));

        assertThatThrownBy(() -> new HistoryNode(files, 2)).hasMessageContaining("checksum of the block");
        var _ = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1)).repair(DIRECTORY);
        try (HistoryNode node = new HistoryNode(files, 3)) {
            assertThat(node.ids()).hasSize(RUN_EVENTS);
        }
    }

    @Test
    void manySourcesOfMergesAreDeletedWithinSecondsBeforeTheyUseUpTheInodes() throws IOException {
        // The store allows 160 files on this disk.
        files.setTotalBytes(5 << 20);
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            node.snapshot();
            node.snapshot();
            for (int id = 1; id <= 30; id++) {
                node.append(id);
                var _ = node.sealWhole();
            }
            HistoryFileId merged = node.merge();
            node.settle();
            assertThat(folder.list()).hasSize(31);

            node.idle(Duration.ofSeconds(15), Duration.ofSeconds(1));

            assertThat(folder.list()).containsExactly(merged);
        }
    }

    @Test
    void replayPausesAtTheLimitOfFilesUntilSnapshotsHaveFreedTheSourcesOfMerges() throws IOException {
        files.setTotalBytes(5 << 20);
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            sealSmallFiles(node, 1, 170);
            assertThat(node.historyFiles.hasReplayCapacity())
                    .as("with no file that a snapshot could free")
                    .isTrue();

            assertThat(node.merge()).isNotNull();
            node.settle();
            AtomicBoolean isResumed = new AtomicBoolean();
            node.historyFiles.whenReplayCapacity(() -> isResumed.set(true));
            assertThat(isResumed).isFalse();

            node.idle(Duration.ofSeconds(15), Duration.ofSeconds(1));
            assertThat(isResumed).isTrue();
        }
    }

    @Test
    void replayContinuesBeyondTheLimitOfFilesWhileSnapshotsFail() throws IOException {
        files.setTotalBytes(5 << 20);
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            sealSmallFiles(node, 1, 170);
            assertThat(node.merge()).isNotNull();
            node.settle();
            AtomicBoolean isResumed = new AtomicBoolean();
            node.historyFiles.whenReplayCapacity(() -> isResumed.set(true));
            assertThat(isResumed).isFalse();

            files.fillUpFor(file -> file.toString().endsWith(".writing"));
            assertThatThrownBy(node::snapshot).isInstanceOf(IOException.class);
            assertThat(isResumed).isTrue();

            files.fillUpFor(_ -> false);
            node.snapshot();
            assertThat(node.historyFiles.hasReplayCapacity()).isFalse();
        }
    }

    /** The store allows 160 files, and 80 more that are held. */
    @Test
    void fewReleasedFilesAtTheLimitAreFreedWithoutAPauseWhileReplayContinues() throws IOException {
        files.setTotalBytes(5 << 20);
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            sealSmallFiles(node, 1, 128);
            try (HistoryFileStore.Pin _ = node.historyFiles.preventDeletionOfPresentFiles()) {
                sealSmallFiles(node, 129, 240);
                node.trimTo(112);
                assertThat(node.historyFiles.needsDeletions()).isFalse();

                node.trimTo(96);
                assertThat(node.historyFiles.needsDeletions()).isTrue();
                assertThat(node.historyFiles.hasReplayCapacity()).isTrue();

                node.idle(Duration.ofMillis(5), Duration.ofMillis(1));
                assertThat(node.historyFiles.hasSpareInodes()).isTrue();
            }
        }
    }

    @Test
    void mergesDuringTheDownloadOfABackupStayWithinTheLimitOfFiles() throws IOException {
        files.setTotalBytes(5 << 20);
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            sealSmallFiles(node, 1, 150);
            node.snapshot();
            List<HistoryFileId> needed = folder.list();
            List<HistoryFileId> sent = new ArrayList<>();
            try (BackupExport export = BackupExport.open(node.persistence)) {
                mergeWithinTheLimitOfFiles(node, 150);

                Optional<BackupChunk> chunk = export.read(0);
                for (int number = 1; chunk.isPresent(); number++) {
                    HistoryFileId fileId = HistoryFileId.parse(chunk.get().file());
                    if (fileId != null && chunk.get().content().length() > 0) {
                        sent.add(fileId);
                    }
                    chunk = export.read(number);
                }
            }
            assertThat(sent).containsExactlyInAnyOrderElementsOf(needed);
            node.settle();
            assertThat(folder.list()).doesNotContainAnyElementsOf(needed);
        }
    }

    @Test
    void mergesDuringALocalBackupStayWithinTheLimitOfFiles() throws Exception {
        files.setTotalBytes(5 << 20);
        Path backup = Path.of("/backup");
        CountDownLatch copying = new CountDownLatch(1);
        CountDownLatch resumed = new CountDownLatch(1);
        FileStore slowDisk = hangingDisk(backup, copying, resumed);
        try (HistoryNode node = new HistoryNode(slowDisk, 1)) {
            node.create();
            sealSmallFiles(node, 1, 150);
            FutureTask<BackupReport> report =
                    new FutureTask<>(() -> BackupCreator.create(node.persistence, slowDisk, backup));
            Thread.ofPlatform().start(report);
            try {
                awaitTrue(() -> {
                    node.persistence.snapshots().step();
                    return copying.getCount() == 0;
                });
                mergeWithinTheLimitOfFiles(node, 150);
            } finally {
                resumed.countDown();
            }
            assertThat(report.get().warnings()).isEmpty();
            node.settle();
            assertThat(folder.list()).hasSizeLessThan(50);
        }
        try (HistoryNode restored = new HistoryNode(files, backup, true, 2)) {
            assertThat(restored.ids()).hasSize(150);
        }
    }

    private static void sealSmallFiles(HistoryNode node, int firstId, int lastId) throws IOException {
        for (int id = firstId; id <= lastId; id++) {
            node.append(id);
            var _ = node.sealWhole();
        }
        node.settle();
    }

    /** Merges the files that a backup holds, and as many more. The store allows 160 files. */
    private void mergeWithinTheLimitOfFiles(HistoryNode node, int heldFiles) throws IOException {
        for (int id = heldFiles + 1; id <= 2 * heldFiles; id++) {
            sealSmallFiles(node, id, id);
            while (node.merge() != null) {
                node.idle(Duration.ofSeconds(2), Duration.ofSeconds(1));
            }
            assertThat(node.historyFiles.hasSpareInodes())
                    .as("after event %d", id)
                    .isTrue();
            assertThat(node.historyFiles.hasReplayCapacity()).isTrue();
        }
        assertThat(folder.list()).hasSizeBetween(heldFiles, heldFiles + 50);
    }

    @Test
    void trimmingAStreamFreesSpaceOnFullTieredStorageDisk() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.settle();
            files.fillUpFor(file -> file.startsWith(folder.path()));
            node.appendRun();
            node.trimTo(RUN_EVENTS);

            node.idle(Duration.ofSeconds(15), Duration.ofSeconds(1));

            assertThat(folder.list()).isEmpty();
            assertThat(node.ids()).hasSize(RUN_EVENTS);
        }
    }

    @Test
    void snapshotTakenWhileTieredStorageIsFullOmitsDeletedEvents() throws IOException {
        HistoryNode node = new HistoryNode(files, 1);
        node.appendRun();
        node.settle();
        files.fillUpFor(file -> file.startsWith(folder.path()));
        node.appendRun();
        List<Long> erased = List.of(2L, 20L, RUN_EVENTS + 2L);
        for (long id : erased) {
            node.remove(id);
            assertThat(node.reseal()).isNotNull();
        }

        node.idle(Duration.ofMinutes(70), Duration.ofMinutes(10));
        node.snapshot();

        Path snapshot = newestSnapshot(node).path(DIRECTORY);
        assertThat(node.persistence.snapshots().failedCount()).isZero();
        for (long id : erased) {
            assertThat(filesWith(HistoryNode.marker(id))).doesNotContain(snapshot);
        }
        files.cutPower();
        node.abandon();
        files.restorePower(new Random(1));
        for (HistoryFileId source : folder.list()) {
            files.delete(folder.path(source));
        }
        try (HistoryNode restarted = new HistoryNode(files, 2)) {
            assertThat(restarted.persistence.recovery().replayed()).isZero();
            assertThat(restarted.ids()).hasSize(2 * RUN_EVENTS - 3).doesNotContainAnyElementsOf(erased);
        }
    }

    @Test
    void snapshotFailsIfACorruptSegmentFileAwaitsCompactionOnAFullDisk() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            HistoryFileId source = node.appendRun();
            node.settle();
            files.flip(folder.path(source), 8 * (files.size(folder.path(source)) - 1000));
            files.fillUpFor(file -> file.startsWith(folder.path()));
            node.remove(2);
            HistoryFileId resealed = node.reseal();

            assertThatThrownBy(node::snapshot).hasMessageContainingAll(String.valueOf(resealed), "No space");
        }
    }

    @Test
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void backupTimesOutOnHungTieredStorageDiskAndSucceedsOnRetry() throws IOException {
        Path backup = Path.of("/backup");
        CountDownLatch resumed = new CountDownLatch(1);
        try (HistoryNode node = new HistoryNode(hangingDisk(backup, new CountDownLatch(1), resumed), 1)) {
            node.appendRun();

            assertThatThrownBy(() -> node.backup(backup, Duration.ofMillis(100)))
                    .hasMessageContainingAll(folder.path().toString(), "does not respond");

            assertThat(files.list(backup)).contains(DataDirectory.UNFINISHED);
            resumed.countDown();
            assertThat(node.backup(backup).warnings()).isEmpty();
        } finally {
            resumed.countDown();
        }
        try (HistoryNode restored = new HistoryNode(files, backup, true, 2)) {
            assertThat(restored.ids()).hasSize(RUN_EVENTS);
        }
    }

    private static SnapshotInfo newestSnapshot(HistoryNode node) {
        return node.persistence.manifest().manifest().snapshots().getFirst();
    }

    @Test
    void trimmingEventsThatDidNotFitOnDiskClearsTheDiskFullState() throws IOException {
        files.fillUpFor(file -> file.startsWith(folder.path()));
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.appendRun();
            node.trimTo(1);
            node.snapshot();
            node.snapshot();
            node.settle();

            assertThat(node.historyFiles.unwrittenBytes()).isZero();
            assertThat(node.historyFiles.hasDiskSpace()).isTrue();
        }
    }

    @Test
    void hungTieredStorageDiskBlocksNeitherWalWritesNorShutdown() throws IOException {
        CountDownLatch hanging = new CountDownLatch(1);
        CountDownLatch resumed = new CountDownLatch(1);
        FileStore disk = hangingDisk(DIRECTORY, hanging, resumed);
        try {
            try (HistoryNode node = new HistoryNode(disk, DIRECTORY, false, 1)) {
                node.appendRun();
                awaitTrue(() -> hanging.getCount() == 0);
                node.appendRun();
                node.syncLog();
                assertThat(node.ids()).hasSize(2 * RUN_EVENTS);
                var snapshot = node.persistence.snapshots().requestSnapshot();
                awaitTrue(node.persistence.snapshots()::isSnapshotInProgress);
                assertThat(snapshot).isNotDone();
            }
            try (HistoryNode node = new HistoryNode(files, 2)) {
                assertThat(node.ids()).hasSize(2 * RUN_EVENTS);
            }
        } finally {
            resumed.countDown();
        }
    }

    /** A disk counts as hung after 30 seconds. */
    @Test
    @Tag("nightly")
    void snapshotsStillTrimTheWalWhileTieredStorageDiskHangs() throws IOException {
        CountDownLatch resumed = new CountDownLatch(1);
        try {
            try (HistoryNode node =
                    new HistoryNode(hangingDisk(DIRECTORY, new CountDownLatch(1), resumed), DIRECTORY, false, 1)) {
                node.appendRun();
                node.appendRun();
                node.snapshot();
                node.snapshot();
                assertThat(filesWith(HistoryNode.marker(2)))
                        .allMatch(file -> file.toString().endsWith(".snapshot"));
            }
            try (HistoryNode node = new HistoryNode(files, 2)) {
                assertThat(node.ids()).hasSize(2 * RUN_EVENTS);
            }
        } finally {
            resumed.countDown();
        }
    }

    /** Returns a file store on which the creation of a history file of this directory blocks until {@code resumed} opens. */
    private FileStore hangingDisk(Path directory, CountDownLatch hanging, CountDownLatch resumed) {
        Path history = new HistoryFolder(files, directory).path();
        return (FileStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FileStore.class}, (_, method, arguments) -> {
                    if (method.getName().equals("create") && ((Path) arguments[0]).startsWith(history)) {
                        hanging.countDown();
                        resumed.await();
                    }
                    try {
                        return method.invoke(files, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private List<Path> filesWith(String text) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path directory : List.of(DIRECTORY, folder.path())) {
            for (String name : files.list(directory)) {
                if (new String(files.content(directory.resolve(name)), StandardCharsets.ISO_8859_1).contains(text)) {
                    found.add(directory.resolve(name));
                }
            }
        }
        return found;
    }
}
