package io.synap.replication.backup;

import io.synap.protocol.state.StateMachine;
import io.synap.replication.DataDirectory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.log.WalScanner;
import io.synap.replication.snapshot.SnapshotReader;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.replication.tiering.HistoryFolder;
import io.synap.replication.tiering.RequiredHistoryFileList;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Fills a data directory with the snapshot and the log prefix of one {@link RestorePoint}. The copy keeps the identity
 * of its source, and starts a history that branches off at the cut. Confined to one thread; used once.
 *
 * <p>Only a replay tells which history files the state refers to. If the source has any, that replay runs in parallel
 * with the copy and its verification. Otherwise no data is loaded into memory.
 */
public final class RestorePointCopier {
    private final FileStore files;
    private final RestorePoint point;
    private final Path target;
    private final Clock clock;
    private final RandomGenerator random;
    private final BackupCopyJob job;

    public RestorePointCopier(FileStore files, RestorePoint point, Path target, Clock clock, RandomGenerator random) {
        this.files = files;
        this.point = point;
        this.target = target;
        this.clock = clock;
        this.random = random;
        this.job = new BackupCopyJob(point.files, point.folder(), target);
    }

    /**
     * Fills the empty target, and verifies it.
     *
     * @param machine an empty state machine for the replay
     */
    public BackupReport restore(StateMachine machine, boolean allowsIncomplete) throws IOException {
        point.addLimitsTo(job);
        files.createDirectories(target);
        try (Closeable _ = DataDirectory.lock(target, files)) {
            BackupRestorer.refuseReplicatedData(files, target);
            try {
                job.resetTarget();
                job.discardAndFailIfIncomplete(allowsIncomplete);
                copyFiles(machine);
                job.discardAndFailIfIncomplete(allowsIncomplete);
                return writeManifest();
            } catch (IOException e) {
                job.discardIfDiskFull(e);
                throw e;
            }
        }
    }

    private void copyFiles(StateMachine machine) throws IOException {
        if (new HistoryFolder(point.files, point.folder()).list().isEmpty()
                && !point.files.exists(point.folder().resolve(RequiredHistoryFileList.NAME))) {
            copyAndVerify();
            return;
        }
        try (RestorePointLoader loader = new RestorePointLoader(files, target, machine, List.of(point), clock)) {
            ParallelSteps.runAll(List.of(() -> loader.load(point, -1L), this::copyAndVerify));
            loader.awaitHistoryFiles();
            loader.reportHistoryFiles(job);
        }
    }

    private void copyAndVerify() throws IOException {
        RepairPlan content = point.content;
        job.copyDataFiles(content.base().stream().toList(), point.segments, content.end());
        if (content.base().isPresent()) {
            try (SnapshotReader snapshot =
                    new SnapshotReader(files, content.base().get().path(target))) {
                snapshot.verify();
            } catch (CorruptDataException e) {
                throw new IOException(content.base().get().path(point.folder()) + " is damaged: " + e.problem(), e);
            }
        }
        new WalScanner(files, target, (_, _, _, _) -> {}).scanAgain(point.segments, content.end());
    }

    private BackupReport writeManifest() throws IOException {
        RepairPlan logged = point.content;
        StorageManifest manifest = point.manifest
                .withSnapshots(logged.base().stream().toList())
                .withSegmentAtLeast(logged.end().segment());
        if (!point.tail.isEmpty()) {
            manifest = job.appendRecords(manifest, logged, point.tail::forEach, clock, random);
        }
        RepairPlan content = new RepairPlan(
                logged.base(),
                logged.firstSegment(),
                logged.end(),
                point.sequences(),
                point.sequences(),
                /* isLogContiguous= */ true);
        return job.writeManifestOfVerifiedCopy(
                manifest.branched(
                        ReplicationHistoryId.random(random),
                        point.sequences(),
                        ReplicationHistory.Cause.RESTORE,
                        clock.millis()),
                content);
    }
}
