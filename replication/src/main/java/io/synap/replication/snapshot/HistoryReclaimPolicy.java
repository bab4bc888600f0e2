package io.synap.replication.snapshot;

import io.synap.replication.tiering.DiskHistoryFileStore;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether to take a snapshot in order to reclaim disk space. Released history files and log segments are
 * deleted only after two further snapshots. Stateless.
 */
final class HistoryReclaimPolicy {
    private static final long URGENT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Keeps the snapshots of a large state below 50 MB a second on average. */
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
        // The log holds a second copy of the sealed events, and must not use up the disk space that history files need.
        boolean mustTrimLog = logBytes > Math.max(snapshotBytes, historyFiles.spareDiskBytes())
                && historyFiles.stats().files() > 0;
        boolean urgent = mustTrimLog || !historyFiles.hasDiskSpace();
        long reclaimableBytes = historyFiles.reclaimableBytes();
        long pauseNanosMin = (urgent ? URGENT_PAUSE_NANOS : PAUSE_NANOS) + snapshotBytes * PAUSE_NANOS_PER_BYTE;
        if ((reclaimableBytes == 0 && !mustTrimLog) || pauseNanos < pauseNanosMin) {
            return false;
        }
        return urgent
                || snapshots.size() < 2
                || Math.abs(nowMillis - snapshots.getLast().takenMillis()) >= AGE_MILLIS_MAX
                || reclaimableBytes >= Math.max(LARGE_BYTES, 2 * snapshotBytes);
    }
}
