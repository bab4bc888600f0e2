package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryNode.DIRECTORY;
import static io.synap.replication.tiering.HistoryNode.RUN_EVENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.SimulatedFileStore;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that reads, the scan, doctor and backups report a missing or corrupt history file by name. */
class HistoryDamageTest {
    enum Damage {
        BLOCK,
        HEADER,
        TRUNCATED,
        WRONG_NAME,
        MISSING
    }

    private static final Path BACKUP = Path.of("/backup");

    private final SimulatedFileStore files = new SimulatedFileStore();
    private final HistoryFolder folder = new HistoryFolder(files, DIRECTORY);
    private final DataDirectoryDoctor doctor = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));

    @ParameterizedTest
    @EnumSource
    void errorsNameTheCorruptSegmentFileUntilAnIntactCopyIsRestored(Damage damage) throws IOException {
        List<HistoryFileId> runs = storeTwoRuns();
        HistoryFileId fileId = runs.getFirst();
        Path file = folder.path(fileId);
        FileCopy.copy(files, file, Path.of("/saved"), Long.MAX_VALUE);
        inflict(damage, file, folder.path(runs.getLast()));

        IntegrityReport report = doctor.repair(DIRECTORY);
        assertThat(report.lacksHistory()).isTrue();
        assertThat(report.isRepairable()).isFalse();
        assertThat(report.describe()).contains("LOSS    " + file).doesNotContain("Nothing to repair");
        assertThat(BackupCreator.create(DIRECTORY, files, BACKUP).warnings())
                .singleElement()
                .asString()
                .contains(file.toString());

        try (HistoryNode node = new HistoryNode(files, 2)) {
            node.idle(Duration.ofSeconds(65), Duration.ofSeconds(1));
            assertThat(node.historyFiles.missingOrDamagedFiles()).containsExactly(fileId);
            assertThatThrownBy(node::ids)
                    .hasCauseInstanceOf(IOException.class)
                    .hasMessageContaining(": history/" + fileId);
            assertThatThrownBy(() -> node.historyFiles.openForSending(fileId)).hasMessageContaining(file.toString());
            node.snapshot();

            files.rename(Path.of("/saved"), file);
            assertThat(node.ids()).hasSize(2 * RUN_EVENTS);
            node.idle(Duration.ofSeconds(65), Duration.ofSeconds(1));
            assertThat(node.historyFiles.missingOrDamagedFiles()).isEmpty();
        }
        assertThat(doctor.examine(DIRECTORY).describe()).contains("2 files in", "Nothing to repair");
    }

    @Test
    void corruptFileIsRebuiltFromWalAfterRepair() throws IOException {
        HistoryFileId fileId;
        try (HistoryNode node = new HistoryNode(files, 1)) {
            fileId = node.appendRun();
            node.settle();
        }
        inflict(Damage.BLOCK, folder.path(fileId), folder.path(fileId));

        IntegrityReport report = doctor.repair(DIRECTORY);
        assertThat(report.isRepairable()).isTrue();
        assertThat(report.lacksHistory()).isFalse();
        try (HistoryNode node = new HistoryNode(files, 2)) {
            node.settle();
            assertThat(node.ids()).hasSize(RUN_EVENTS);
        }
    }

    @Test
    void compactingACorruptSegmentFilePreservesItsIntactEvents() throws IOException {
        HistoryFileId source = storeTwoRuns().getFirst();
        inflict(Damage.BLOCK, folder.path(source), folder.path(source));
        try (HistoryNode node = new HistoryNode(files, 2)) {
            node.remove(20);
            HistoryFileId fileId = Objects.requireNonNull(node.reseal());
            node.snapshot();

            assertThat(node.historyFiles.missingOrDamagedFiles()).containsExactly(fileId);
            assertThat(node.historyFiles.loadAndPin(List.of(new HistoryFileRange(fileId, 0, 1))))
                    .isCompletedExceptionally();
            // A release without merges can read the file.
            assertThat(files.content(folder.path(fileId))[HistoryFileFormat.VERSION_OFFSET])
                    .isEqualTo((byte) 1);
            node.trimTo(2 * RUN_EVENTS - 10);
            assertThat(node.ids()).hasSize(2 * RUN_EVENTS - 10);
        }
    }

    /** The events 6 to 10 share a block of the merged file with each of their neighbours. */
    @ParameterizedTest
    @EnumSource
    void mergesAndResealsLoseOnlyTheEventsOfAnUnreadableSource(Damage damage) throws IOException {
        List<Long> intact = LongStream.rangeClosed(1, 30)
                .filter(id -> id < 6 || id > 10)
                .boxed()
                .collect(Collectors.toCollection(ArrayList::new));
        HistoryFileId resealed;
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            List<HistoryFileId> sources = sealFilesOfFiveEvents(node, 1, 4);
            inflict(damage, folder.path(sources.get(1)), folder.path(sources.getLast()));

            HistoryFileId merged = Objects.requireNonNull(node.merge());
            assertThat(node.readableIds()).isEqualTo(intact.subList(0, 15));
            node.settle();

            assertThat(node.historyFiles.missingOrDamagedFiles()).containsExactly(merged);
            assertThat(node.readableIds()).isEqualTo(intact.subList(0, 15));
            assertThatThrownBy(node::ids).hasMessageContaining("history/" + merged);
            assertThatThrownBy(() -> node.historyFiles.openForSending(merged)).hasMessageContaining("damaged");

            // A leader with an intact copy continues to rewrite the file. The removal moves the lost bytes.
            node.remove(2);
            sealFilesOfFiveEvents(node, 21, 2);
            assertThat(node.merge()).isNotNull();
            node.remove(12);
            resealed = Objects.requireNonNull(node.reseal());
            node.snapshot();
        }
        intact.removeAll(List.of(2L, 12L));
        try (HistoryNode node = new HistoryNode(files, 2)) {
            assertThat(node.readableIds()).isEqualTo(intact);
            assertThat(node.historyFiles.missingOrDamagedFiles()).containsExactly(resealed);
        }
    }

    /** The second source has two blocks, and seven of its events have bytes in the damaged one. */
    @Test
    void mergeKeepsTheIntactBlocksOfADamagedSource() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            node.create();
            sealFilesOfFiveEvents(node, 1, 1);
            for (int id = 6; id <= 15; id++) {
                node.append(id);
            }
            Path damaged = folder.path(Objects.requireNonNull(node.sealWhole()));
            sealFilesOfFiveEvents(node, 16, 1);
            inflict(Damage.BLOCK, damaged, damaged);
            List<Long> readable = node.readableIds();
            assertThat(readable).hasSize(13);

            assertThat(node.merge()).isNotNull();
            node.settle();

            assertThat(node.readableIds()).isEqualTo(readable);
        }
    }

    @Test
    void repairOfAMergedFileReplacesItsCachedBlocks() throws IOException {
        SimulatedFileStore otherDisk = new SimulatedFileStore();
        try (HistoryNode node = new HistoryNode(files, 1);
                HistoryNode other = new HistoryNode(otherDisk, 1)) {
            node.create();
            other.create();
            sealFilesOfFiveEvents(other, 1, 4);
            files.delete(folder.path(sealFilesOfFiveEvents(node, 1, 4).get(1)));
            HistoryFileId merged = Objects.requireNonNull(node.merge());
            assertThat(other.merge()).isEqualTo(merged);
            node.settle();
            other.settle();
            node.historyFiles.setOptions(new HistoryFileStoreOptions(1 << 20, 0));
            assertThat(node.readableIds()).hasSize(15);

            byte[] content = otherDisk.content(folder.path(merged));
            try (IncomingHistoryFile fetched = node.historyFiles.beginReceiving(merged)) {
                fetched.write(content, 0, content.length);
                fetched.commit();
            }

            assertThat(node.ids()).hasSize(20);
            assertThat(node.historyFiles.missingOrDamagedFiles()).isEmpty();
        }
    }

    private static List<HistoryFileId> sealFilesOfFiveEvents(HistoryNode node, int firstId, int count)
            throws IOException {
        List<HistoryFileId> sealed = new ArrayList<>();
        for (int id = firstId; id < firstId + 5 * count; id++) {
            node.append(id);
            if (id % 5 == 0) {
                sealed.add(Objects.requireNonNull(node.sealWhole()));
            }
        }
        node.settle();
        return sealed;
    }

    @Test
    void snapshotsStillSucceedAfterAnAttemptToCompactAMissingSegmentFile() throws IOException {
        files.delete(folder.path(storeTwoRuns().getFirst()));
        try (HistoryNode node = new HistoryNode(files, 2)) {
            node.remove(20);
            HistoryFileId fileId = Objects.requireNonNull(node.reseal());
            node.snapshot();

            assertThat(node.historyFiles.missingOrDamagedFiles()).containsExactly(fileId);
            assertThat(node.historyFiles.unwrittenBytes()).isZero();
        }
    }

    @Test
    void segmentWhoseCompactionHitAReadErrorCanBeFetchedFromAnotherServer() throws IOException {
        Path source = folder.path(storeTwoRuns().getFirst());
        FileStore badSector = (FileStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FileStore.class}, (_, method, arguments) -> {
                    if (method.getName().equals("openForReading") && arguments[0].equals(source)) {
                        throw new IOException("Input/output error");
                    }
                    try {
                        return method.invoke(files, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        SimulatedFileStore otherDisk = files.copy();
        try (HistoryNode node = new HistoryNode(badSector, 2);
                HistoryNode other = new HistoryNode(otherDisk, 2)) {
            node.remove(20);
            other.remove(20);
            HistoryFileId fileId = Objects.requireNonNull(node.reseal());
            assertThat(other.reseal()).isEqualTo(fileId);
            node.settle();
            other.settle();

            assertThat(node.historyFiles.missingOrDamagedFiles()).containsExactly(fileId);
            byte[] content = otherDisk.content(folder.path(fileId));
            try (IncomingHistoryFile fetched = node.historyFiles.beginReceiving(fileId)) {
                fetched.write(content, 0, content.length);
                fetched.commit();
            }
            node.snapshot();
            assertThat(node.ids()).hasSize(2 * RUN_EVENTS - 1);
        }
    }

    @Test
    void interruptedTransferDoesNotMarkFileUnavailable(@TempDir Path directory) throws IOException {
        try (HistoryNode node = new HistoryNode(new DiskFileStore(), directory, true, 1)) {
            HistoryFileId fileId = node.appendRun();
            node.settle();

            Thread.currentThread().interrupt();
            Throwable failure = catchThrowable(() -> node.historyFiles.openForSending(fileId));
            assertThat(Thread.interrupted()).isTrue();

            assertThat(failure).isInstanceOf(IOException.class);
            assertThat(node.historyFiles.missingOrDamagedFiles()).isEmpty();
        }
    }

    @Test
    void backupCopiesOnlyTheSegmentFilesThatStreamsStillUse() throws IOException {
        List<HistoryFileId> runs = storeTwoRuns();
        Path restored = Path.of("/restored");
        try (HistoryNode node = new HistoryNode(files, 2)) {
            HistoryFileId unwritten = node.appendRun();
            node.trimTo(2 * RUN_EVENTS);
            assertThat(node.backup(BACKUP).warnings()).isEmpty();
            assertThat(new HistoryFolder(files, BACKUP).list()).containsExactlyInAnyOrder(runs.getLast(), unwritten);
        }
        assertThat(BackupRestorer.restore(BACKUP, restored, files, Clock.systemUTC(), new Random(1))
                        .warnings())
                .isEmpty();
        try (HistoryNode node = new HistoryNode(files, restored, true, 3)) {
            assertThat(node.ids()).hasSize(2 * RUN_EVENTS);
        }
    }

    @ParameterizedTest
    @EnumSource
    void backupWithMissingOrCorruptSegmentFileIsRestoredOnlyWithAllowIncomplete(Damage damage) throws IOException {
        List<HistoryFileId> runs = storeTwoRuns();
        assertThat(BackupCreator.create(DIRECTORY, files, BACKUP).describe()).endsWith("verified");
        HistoryFolder copied = new HistoryFolder(files, BACKUP);
        inflict(damage, copied.path(runs.getFirst()), copied.path(runs.getLast()));
        Path restored = Path.of("/restored");

        assertThatThrownBy(() -> BackupRestorer.restore(BACKUP, restored, files, Clock.systemUTC(), new Random(1)))
                .hasMessageContainingAll(runs.getFirst().toString(), "--allow-incomplete");
        assertThatThrownBy(() -> new HistoryNode(files, restored, true, 3)).isInstanceOf(IOException.class);

        assertThat(BackupRestorer.restore(BACKUP, restored, files, Clock.systemUTC(), new Random(1), true)
                        .describe())
                .endsWith("INCOMPLETE");
        assertThat(new HistoryFolder(files, restored).list()).contains(runs.getLast());
    }

    @Test
    void integrityCheckReportsABackupAsPartialIfItsListOfStreamSegmentsIsMissing() throws IOException {
        storeTwoRuns();
        BackupCreator.create(DIRECTORY, files, BACKUP);
        files.delete(BACKUP.resolve(RequiredHistoryFileList.NAME));

        assertThat(doctor.examine(BACKUP).describe())
                .contains("PARTIAL", RequiredHistoryFileList.NAME)
                .doesNotContain("Nothing to repair");
    }

    @Test
    void repairOfCorruptSnapshotPreservesStreamSegmentFilesInQuarantineDirectory() throws IOException {
        List<HistoryFileId> runs = storeTwoRuns();
        files.flip(DIRECTORY.resolve("snapshot-0000000000000001.snapshot"), 8 * 100);
        Clock clock = Clock.fixed(Instant.ofEpochMilli(5), ZoneOffset.UTC);

        var _ = new DataDirectoryDoctor(files, clock, new Random(1)).repair(DIRECTORY);

        assertThat(new HistoryFolder(files, DIRECTORY.resolve("damaged-5")).list())
                .containsExactlyInAnyOrderElementsOf(runs);
    }

    /** Stores two runs whose events then exist only in history files. */
    private List<HistoryFileId> storeTwoRuns() throws IOException {
        try (HistoryNode node = new HistoryNode(files, 1)) {
            List<HistoryFileId> runs = List.of(node.appendRun(), node.appendRun());
            node.snapshot();
            return runs;
        }
    }

    private void inflict(Damage damage, Path file, Path other) throws IOException {
        switch (damage) {
            case BLOCK -> files.flip(file, 8 * 1000);
            case HEADER -> files.flip(file, 8 * HistoryFileFormat.BLOCK_INDEX_OFFSET);
            case TRUNCATED -> {
                try (FileHandle handle = files.open(file)) {
                    handle.setSize(handle.size() - 1);
                }
            }
            case WRONG_NAME -> {
                files.delete(file);
                FileCopy.copy(files, other, file, Long.MAX_VALUE);
            }
            case MISSING -> files.delete(file);
        }
    }
}
