package io.synap.replication.snapshot;

import io.synap.replication.tiering.DiskHistoryFileStore;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether to take a snapshot only to reclaim disk space. Stateless.
 *
 * <p>History files hold older stream events. A file that no stream refers to any more is "released". Because the
 * previous snapshot is kept as a fallback, released files and old log segments can be deleted only after two further
 * snapshots.
 */
final class HistoryReclaimPolicy {
    private static final long URGENT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** The extra pause per byte of the last snapshot. It limits these snapshots to 50 MB per second on average. */
    private static final long PAUSE_NANOS_PER_BYTE = 20;
    /**
     * The maximum retention of released files. It is measured from the snapshot times in the manifest, so restarts do
     * not extend it.
     */
    private static final long AGE_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    private static final long LARGE_BYTES = 1L << 30;

    private HistoryReclaimPolicy() {}

    /**
     * Returns whether a snapshot is due.
     *
     * @param snapshots the snapshots in the manifest, newest first
     * @param logBytes the size of the log that snapshots would delete; 0 if they would delete no segment
     * @param pauseNanos the time since the last snapshot attempt
     */
    static boolean isDue(
            DiskHistoryFileStore historyFiles,
            List<SnapshotInfo> snapshots,
            long logBytes,
            long pauseNanos,
            long nowMillis) {
        long snapshotBytes = snapshots.isEmpty() ? 0 : snapshots.getFirst().bytes();
        // Events in history files are also in the log until it is trimmed. Trim the log once it exceeds both a snapshot
        // and the disk space that is left for history files.
        boolean mustTrimLog =
                logBytes > Math.max(snapshotBytes, historyFiles.spareDiskBytes()) && historyFiles.isInUse();
        long reclaimableBytes = historyFiles.reclaimableBytes();
        if (reclaimableBytes > 0 && historyFiles.needsDeletions()) {
            // Writes or replay wait for this snapshot, so there is no pause.
            return true;
        }
        boolean urgent = mustTrimLog
                || historyFiles.isFull()
                || !historyFiles.hasSpareInodes()
                || historyFiles.hasManyReleasedFiles()
                || reclaimableBytes > historyFiles.spareDiskBytes();
        long pauseNanosMin = (urgent ? URGENT_PAUSE_NANOS : PAUSE_NANOS) + snapshotBytes * PAUSE_NANOS_PER_BYTE;
        if ((reclaimableBytes == 0 && !mustTrimLog) || pauseNanos < pauseNanosMin) {
            return false;
        }
        // Unless space is short, take a snapshot only if there are fewer than two, the older one is an hour old, or the
        // reclaimed space is large and exceeds the two snapshots that it costs.
        return urgent
                || snapshots.size() < 2
                || Math.abs(nowMillis - snapshots.getLast().takenMillis()) >= AGE_MILLIS_MAX
                || reclaimableBytes >= Math.max(LARGE_BYTES, 2 * snapshotBytes);
    }
}
