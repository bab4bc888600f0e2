package io.synap.replication.erasure;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.NodePersistence;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.OperationLog;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.Snapshotter;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFolder;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the snapshots and the write-ahead log of a running server by ones that have only its present state, and
 * deletes the history files and the undo archive that belong to earlier states. Confined to one thread, which it blocks.
 *
 * <p>Each step is one that the server also takes by itself: a segment roll, a snapshot, a trim. So a crash at any point
 * is safe, and the directory ends with two snapshots, as usual.
 */
public final class DataDirectoryEraser {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryEraser.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final NodePersistence persistence;
    private final OperationLog log;
    private final Snapshotter snapshots;
    private final DiskHistoryFileStore historyFiles;
    private final ClusterScheduler scheduler;
    private final Duration patience;

    /** @param patience the longest wait for disk space, and for each holder of old files */
    public DataDirectoryEraser(NodePersistence persistence, ClusterScheduler scheduler, Duration patience) {
        this.persistence = persistence;
        this.log = persistence.log();
        this.snapshots = persistence.snapshots();
        this.historyFiles = persistence.historyFiles();
        this.scheduler = scheduler;
        this.patience = patience;
    }

    /** @throws IOException with the obstacle; the undo archive is then unchanged, unless it is the obstacle */
    public void erase() throws IOException {
        List<HistoryFileId> releasedFiles = historyFiles.releasedFiles();
        long firstKeptSegment = rollLog();
        SnapshotInfo fallback = await(snapshots.requestSnapshot());
        var _ = await(snapshots.requestSnapshot());
        if (persistence.manifest().manifest().snapshots().getLast().number() < fallback.number()) {
            throw new IOException("it keeps an older snapshot while it is not connected to its primary");
        }
        trimLogBefore(firstKeptSegment);
        awaitDeletionOf(releasedFiles);
        // The steps above move their files into the archive.
        persistence.undo().clear();
    }

    /** Returns the number of a segment that begins after all present records. */
    private long rollLog() throws IOException {
        log.awaitSynced(log.appended());
        long lastSegment = log.writtenFilePosition().segment();
        log.requestSegmentRoll();
        Deadline deadline = scheduler.deadline(patience);
        while (log.syncedFilePosition().segment() <= lastSegment) {
            log.requestSync();
            pause(deadline, "its disk has no space for another log segment");
        }
        return lastSegment + 1;
    }

    private void trimLogBefore(long segment) throws IOException {
        Deadline deadline = scheduler.deadline(patience);
        while (true) {
            log.retentionHolds()
                    .releaseAbsent(segment)
                    .forEach(name -> LOG.warn(
                            "the erasure deletes the log for the disconnected replica {}; it will need a full sync",
                            name));
            List<String> holders = log.retentionHolds().holdersBefore(segment);
            if (holders.isEmpty() && await(snapshots.trimLog()) >= segment) {
                return;
            }
            pause(deadline, "it keeps its log for the lagging replica " + String.join(" and ", holders));
        }
    }

    private void awaitDeletionOf(List<HistoryFileId> fileIds) throws IOException {
        FileStore files = persistence.files();
        Deadline deadline = scheduler.deadline(patience);
        long deletions = historyFiles.deletions();
        for (HistoryFileId fileId : fileIds) {
            while (!historyFiles.isMissing(fileId) || files.exists(historyFiles.path(fileId))) {
                if (historyFiles.deletions() != deletions) {
                    deletions = historyFiles.deletions();
                    deadline = scheduler.deadline(patience);
                }
                pause(deadline, "a backup or a full sync still uses its history file " + fileId);
            }
        }
        HistoryFolder folder = new HistoryFolder(files, persistence.directory());
        if (files.exists(folder.path())) {
            folder.sync();
        }
    }

    /** Waits for the snapshot thread. Its work ends, but takes as long as the data is large. */
    private <T> T await(CompletableFuture<T> work) throws IOException {
        while (!work.isDone()) {
            pause();
        }
        if (work.isCompletedExceptionally()) {
            Throwable failure = work.exceptionNow();
            throw new IOException("it cannot replace its snapshots: " + failure.getMessage(), failure);
        }
        return work.resultNow();
    }

    private void pause(Deadline deadline, String obstacle) throws IOException {
        if (deadline.isExpired()) {
            throw new IOException(obstacle);
        }
        pause();
    }

    private void pause() throws InterruptedIOException {
        if (!scheduler.trySleep(POLL_INTERVAL)) {
            throw new InterruptedIOException("it is stopping");
        }
    }
}
