package io.synap.replication.snapshot;

import io.synap.replication.tiering.FileRunStore;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Decides whether a snapshot is taken so that released history files or the log are deleted, which takes two of them. No state. */
final class HistoryReclaimPolicy {
    private static final long URGENT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Keeps the snapshots of a large state below 50 MB a second on average. */
    private static final long PAUSE_NANOS_PER_BYTE = 20;
    /** The retention time of released files. The manifest has the times, so restarts do not extend it. */
    private static final long AGE_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    private static final long LARGE_BYTES = 1L << 30;

    private HistoryReclaimPolicy() {}

    /**
     * @param logBytes the size of the log that snapshots would delete; 0 if they would delete no segment
     * @param pauseNanos the time since the last attempt of a snapshot
     */
    static boolean isDue(FileRunStore runs, List<SnapshotInfo> listed, long logBytes, long pauseNanos, long nowMillis) {
        long snapshotBytes = listed.isEmpty() ? 0 : listed.getFirst().bytes();
        // The log has the sealed events a second time, and must not take the last space from their files.
        boolean trimsLog = logBytes > Math.max(snapshotBytes, runs.spareDiskBytes())
                && runs.stats().files() > 0;
        boolean urgent = trimsLog || !runs.hasDiskSpace();
        long bytes = runs.reclaimableBytes();
        long pauseNanosMin = (urgent ? URGENT_PAUSE_NANOS : PAUSE_NANOS) + snapshotBytes * PAUSE_NANOS_PER_BYTE;
        if ((bytes == 0 && !trimsLog) || pauseNanos < pauseNanosMin) {
            return false;
        }
        return urgent
                || listed.size() < 2
                || Math.abs(nowMillis - listed.getLast().takenMillis()) >= AGE_MILLIS_MAX
                || bytes >= Math.max(LARGE_BYTES, 2 * snapshotBytes);
    }
}
