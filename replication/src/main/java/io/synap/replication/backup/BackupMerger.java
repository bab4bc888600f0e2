package io.synap.replication.backup;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.DataDirectory;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.FileCopy;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalFiles;
import io.synap.replication.raft.RaftLogTail;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Builds one data directory from the restore points of several shard groups. It loads their shards into a state
 * machine, and stores the result as one snapshot with an empty log and an unrelated replication history. Confined to one
 * thread; used once.
 */
public final class BackupMerger {
    /** The shards to load from a restore point; bit i is shard i. */
    public record Selection(RestorePoint point, long shards) {}

    /** Changes the loaded state, without logging. */
    @FunctionalInterface
    public interface Adjustment {
        void run() throws IOException;
    }

    private final FileStore files;
    private final Path target;
    private final StateMachine machine;
    private final Clock clock;
    private final RandomGenerator random;
    private final BackupCopyJob job;

    /** @param source names the source in messages */
    public BackupMerger(
            FileStore files, Path source, Path target, StateMachine machine, Clock clock, RandomGenerator random) {
        this.files = files;
        this.target = target;
        this.machine = machine;
        this.clock = clock;
        this.random = random;
        this.job = new BackupCopyJob(files, source, target);
    }

    /**
     * Fills the empty target, and verifies it.
     *
     * @param selections must have no shard in common; the first one supplies the clock
     */
    public BackupReport merge(List<Selection> selections, boolean allowsIncomplete, Adjustment adjustment)
            throws IOException {
        for (Selection selection : selections) {
            selection.point().addLimitsTo(job);
        }
        files.createDirectories(target);
        try (Closeable _ = DataDirectory.lock(target, files)) {
            BackupRestorer.refuseReplicatedData(files, target);
            try {
                job.resetTarget();
                job.discardAndFailIfIncomplete(allowsIncomplete);
                copyClock(selections.getFirst().point().folder());
                SnapshotInfo snapshot = assembleSnapshot(selections, adjustment);
                job.discardAndFailIfIncomplete(allowsIncomplete);
                return job.writeManifestAndVerify(startLogAfter(snapshot));
            } catch (IOException e) {
                job.discardIfDiskFull(e);
                throw e;
            }
        }
    }

    private void copyClock(Path folder) throws IOException {
        Path clockFile = folder.resolve(PersistedClock.NAME);
        if (files.exists(clockFile)) {
            long bytes = FileCopy.copy(files, clockFile, target.resolve(PersistedClock.NAME), Long.MAX_VALUE);
            job.addWrittenFile(PersistedClock.NAME, bytes);
        }
    }

    private SnapshotInfo assembleSnapshot(List<Selection> selections, Adjustment adjustment) throws IOException {
        List<RestorePoint> points = selections.stream().map(Selection::point).toList();
        try (RestorePointLoader loader = new RestorePointLoader(files, target, machine, points, clock)) {
            ParallelSteps.runAll(selections.stream()
                    .<ParallelSteps.Step>map(selection -> () -> loader.load(selection.point(), selection.shards()))
                    .toList());
            adjustment.run();
            SnapshotInfo snapshot =
                    SnapshotFiles.writeFirst(files, target, machine, loader.targetHistory(), clock.millis(), random);
            job.addWrittenFile(snapshot.fileName(), snapshot.bytes());
            loader.reportHistoryFiles(job);
            return snapshot;
        }
    }

    /** Writes an empty log. The manifest ends with a branch, so the first start skips the numbers of later writes. */
    private StorageManifest startLogAfter(SnapshotInfo snapshot) throws IOException {
        OperationLog log = WalFiles.open(
                files,
                target,
                RaftLogTail.LOG_OPTIONS,
                snapshot.history(),
                1,
                List.of(),
                snapshot.sequences(),
                clock,
                random);
        log.close();
        WalFiles.truncateLog(files, target, log.writtenFilePosition());
        job.addLaterSegmentsToTotals(0);
        long now = clock.millis();
        ReplicationHistory initial =
                new ReplicationHistory(snapshot.history(), new ReplicationHistory.Origin.Initial(), now);
        return new StorageManifest(List.of(initial), List.of(snapshot), 1)
                .branched(
                        ReplicationHistoryId.random(random),
                        snapshot.sequences(),
                        ReplicationHistory.Cause.RESTORE,
                        now);
    }
}
