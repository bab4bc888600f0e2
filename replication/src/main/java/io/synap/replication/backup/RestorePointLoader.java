package io.synap.replication.backup;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalRecordVisitor;
import io.synap.replication.log.WalScanner;
import io.synap.replication.snapshot.SnapshotLoader;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.replication.tiering.HistoryFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;

/**
 * Loads shards of restore points into a state machine, and gives the target directory the history files to which they
 * refer. Thread-safe, if the threads load different shards.
 */
final class RestorePointLoader implements AutoCloseable {
    private final StateMachine machine;
    private final HistoryFolder targetFolder;
    private final DiskHistoryFileStore targetHistory;
    private final FetchingHistoryFileStore history;

    /** The target must be locked, and the state machine must be empty. */
    RestorePointLoader(FileStore files, Path target, StateMachine machine, List<RestorePoint> points, Clock clock)
            throws IOException {
        this.machine = machine;
        this.targetFolder = new HistoryFolder(files, target);
        this.targetHistory = DiskHistoryFileStore.open(
                files, target, HistoryFileStoreOptions.defaults(), /* stepped= */ false, clock);
        this.history = new FetchingHistoryFileStore(targetHistory, points);
        machine.useHistoryFileStore(history);
    }

    DiskHistoryFileStore targetHistory() {
        return targetHistory;
    }

    /** Loads some shards; bit i is shard i. */
    void load(RestorePoint point, long shards) throws IOException {
        if (point.content.base().isPresent()) {
            try (SnapshotReader reader =
                    new SnapshotReader(point.files, point.content.base().get().path(point.folder()))) {
                reader.readHistoryFiles(targetHistory);
                SnapshotLoader.load(
                        reader, machine, shards, Runtime.getRuntime().availableProcessors());
            }
        }
        long[] applied = ShardSequenceVector.of(
                        shard -> (shards & 1L << shard) == 0 ? Long.MAX_VALUE : machine.sequence(shard))
                .toArray();
        WalRecordVisitor replay = (shard, sequence, time, operation) -> {
            if (sequence > applied[shard]) {
                awaitHistoryCapacity();
                machine.replay(shard, sequence, time, operation);
            }
        };
        new WalScanner(point.files, point.folder(), replay).scanAgain(point.segments, point.content.end());
        point.tail.visit(replay);
    }

    private void awaitHistoryCapacity() {
        try {
            targetHistory.awaitRecoveryCapacity();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the files that replay has created are durable, and lists the required ones in the target. */
    void awaitHistoryFiles() throws IOException {
        targetHistory.awaitDurableOrEmbed(targetHistory.beginSnapshot(), () -> false, (fileId, _, _) -> {
            throw new IOException(targetFolder.path(fileId) + " cannot be written; check the space on its disk");
        });
    }

    /** Adds the target's history files, and those that it lacks, to the report. */
    void reportHistoryFiles(BackupCopyJob job) throws IOException {
        for (var fileId : targetFolder.list()) {
            job.addWrittenFile(fileId.toString(), targetHistory.fileBytes(fileId));
        }
        targetHistory.missingOrDamagedFiles().forEach(id -> job.recordLostHistoryFile(history.describeLoss(id)));
    }

    @Override
    public void close() {
        targetHistory.close();
    }
}
