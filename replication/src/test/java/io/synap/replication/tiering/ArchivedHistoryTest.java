package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryNode.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.ForwardingFileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.undo.UndoOptions;
import io.synap.replication.undo.UndoSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** History files stay in the undo archive for as long as a restorable moment needs them. */
final class ArchivedHistoryTest {
    private static final Duration WINDOW = Duration.ofHours(24);

    private final SimulatedFileStore files = new SimulatedFileStore().syncingDirectoriesSeparately();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void fileOfDeletedEventsIsDurablyKeptUntilTheWindowHasPassed(boolean sharesFileSystem) throws IOException {
        FileStore disks = new ForwardingFileStore(files) {
            @Override
            public boolean isSameFileSystem(Path directory, Path other) {
                return sharesFileSystem || !other.startsWith(DIRECTORY.resolve(HistoryFolder.NAME));
            }
        };
        HistoryFileId id;
        long deletedMillis;
        try (HistoryNode node = open(disks)) {
            id = sealAndDelete(node);
            deletedMillis = node.persistence.history().startedMillis();

            assertThat(new HistoryFolder(files, DIRECTORY).list()).isEmpty();
            FileStore durable = UndoSource.open(files.copySynced(), DIRECTORY).files();
            assertThat(new HistoryFolder(durable, DIRECTORY).verify(id)).isPositive();
        }
        try (HistoryNode node = open(disks)) {
            maintain(node, deletedMillis + WINDOW.toMillis() - 1);
            assertThat(restorableFiles()).containsExactly(id);

            maintain(node, deletedMillis + WINDOW.toMillis());
            assertThat(restorableFiles()).isEmpty();
            assertThat(node.persistence.undo().status().bytes()).isZero();
        }
    }

    @Test
    void fileThatOnlyClearedSnapshotsNeededIsNotArchived() throws IOException {
        try (HistoryNode node = open(files)) {
            var _ = node.appendRun();
            node.snapshot();
            node.trimTo(0);
            node.snapshot();
            try (var _ = node.historyFiles.preventDeletionOfPresentFiles()) {
                node.snapshot();
                node.persistence.undo().clear();
            }
            assertThat(restorableFiles()).hasSize(1);

            node.settle();
            assertThat(restorableFiles()).isEmpty();
        }
    }

    private static HistoryNode open(FileStore store) throws IOException {
        HistoryNode node = new HistoryNode(store, 1);
        node.persistence.undo().setOptions(new UndoOptions(WINDOW.toMillis(), 0, 0));
        return node;
    }

    private static HistoryFileId sealAndDelete(HistoryNode node) throws IOException {
        HistoryFileId id = node.appendRun();
        node.snapshot();
        node.trimTo(0);
        node.snapshot();
        node.snapshot();
        node.settle();
        return id;
    }

    private static void maintain(HistoryNode node, long nowMillis) throws IOException {
        node.persistence.undo().maintain(new ClusterTime(nowMillis, 0, 0));
    }

    private List<HistoryFileId> restorableFiles() throws IOException {
        return new HistoryFolder(UndoSource.open(files, DIRECTORY).files(), DIRECTORY).list();
    }
}
