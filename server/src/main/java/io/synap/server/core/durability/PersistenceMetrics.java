package io.synap.server.core.durability;

import io.synap.replication.NodePersistence;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalPosition;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.undo.UndoStatus;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.RequestMetricSource;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The metrics of the log, the snapshots and the undo archive. Thread-safe. */
public final class PersistenceMetrics implements RequestMetricSource {
    private static final String FSYNC = "log.fsync";

    private final Histogram fsyncs = Histogram.ofRequests();
    private final @Nullable NodePersistence persistence;

    /** @param persistence null if it is disabled; then there are no metrics */
    public PersistenceMetrics(@Nullable NodePersistence persistence) {
        this.persistence = persistence;
        if (persistence != null) {
            persistence.log().onSyncDuration(fsyncs::record);
        }
    }

    /** The size of the log on disk, without the space that is reserved for later records. */
    public static long logBytes(NodePersistence persistence) {
        WalPosition end = persistence.log().writtenFilePosition();
        long bytes = end.offset();
        long segment = end.segment();
        long size;
        do {
            segment--;
            size = segmentBytes(persistence, segment);
            bytes += size;
        } while (size > 0);
        return bytes;
    }

    /** Returns 0 for a segment that was deleted after a snapshot. */
    private static long segmentBytes(NodePersistence persistence, long segment) {
        try {
            return persistence.files().size(WalSegmentNames.path(persistence.directory(), segment));
        } catch (IOException e) {
            return 0;
        }
    }

    @Override
    public void forEachDuration(BiConsumer<String, Histogram> action) {
        action.accept(FSYNC, fsyncs);
    }

    @Override
    public boolean isTimed(String operation) {
        return operation.equals(FSYNC);
    }

    @Override
    public void collect(MetricFamilies families) {
        if (persistence != null) {
            collectLog(families, persistence);
            collectSnapshots(families, persistence);
            collectStorage(families, persistence);
            collectUndo(families, persistence.undo().status());
        }
    }

    private void collectLog(MetricFamilies families, NodePersistence nodePersistence) {
        families.counter(
                "log_bytes_written_total",
                "Bytes written to the operation log.",
                points -> points.add(nodePersistence.log().written()));
        families.gauge(
                "log_bytes", "Bytes of the operation log on disk.", points -> points.add(logBytes(nodePersistence)));
        families.gauge(
                "log_disk_full",
                "1 while writes are refused because the disk has no space for the operation log, otherwise 0.",
                points -> points.add(nodePersistence.log().capacity() != LogCapacity.ENOUGH ? 1 : 0));
        families.gauge(
                "log_disk_wait_seconds",
                "How long the current write or fsync of the operation log has been waiting for the disk.",
                points -> points.add(nodePersistence.log().diskWaitNanos() / 1e9));
        families.counter("log_fsync_total", "Fsyncs of the operation log.", points -> points.add(fsyncs.count()));
        families.histogram(
                "log_fsync_duration_seconds", "Duration of fsyncs of the operation log.", points -> points.add(fsyncs));
    }

    private static void collectSnapshots(MetricFamilies families, NodePersistence nodePersistence) {
        List<SnapshotInfo> snapshots = nodePersistence.manifest().manifest().snapshots();
        families.gauge(
                "snapshot_last_success_timestamp_seconds",
                "Time of the last complete snapshot, in seconds since 1970; 0 if there is none.",
                points -> points.add(
                        snapshots.isEmpty() ? 0 : snapshots.getFirst().takenMillis() / 1000.0));
        families.gauge(
                "snapshot_last_bytes",
                "Size of the last complete snapshot; 0 if there is none.",
                points -> points.add(
                        snapshots.isEmpty() ? 0 : snapshots.getFirst().bytes()));
        families.gauge(
                "snapshot_last_duration_seconds",
                "Duration of the last snapshot since the start; 0 if there is none.",
                points -> points.add(nodePersistence.snapshots().lastDurationNanos() / 1e9));
        families.counter(
                "snapshots_total",
                "Complete snapshots.",
                points -> points.add(nodePersistence.snapshots().completedCount()));
        families.counter(
                "snapshot_failures_total",
                "Snapshots that failed.",
                points -> points.add(nodePersistence.snapshots().failedCount()));
        families.gauge(
                "snapshots_failing",
                "1 while snapshots fail repeatedly, so that the operation log grows, otherwise 0.",
                points -> points.add(nodePersistence.snapshots().isFailing() ? 1 : 0));
    }

    private static void collectUndo(MetricFamilies families, UndoStatus undo) {
        families.gauge(
                "undo_earliest_timestamp_seconds",
                "The earliest time to which this server's data can be restored, in seconds since 1970; 0 if there is"
                        + " no undo window.",
                points -> points.add(undo.earliestWallMillis().orElse(0) / 1000.0));
        families.gauge(
                "undo_bytes",
                "Bytes of the undo archive on disk, which are freed when the disk fills.",
                points -> points.add(undo.bytes()));
    }

    /** Repeats log and snapshot metrics under the names that dashboards of other stores use. */
    private void collectStorage(MetricFamilies families, NodePersistence nodePersistence) {
        families.counter("storage_operations_total", "Fsyncs of the log, and snapshots.", points -> {
            points.add(fsyncs.count(), "operation", "fsync", "status", "success");
            points.add(nodePersistence.snapshots().completedCount(), "operation", "snapshot", "status", "success");
            points.add(nodePersistence.snapshots().failedCount(), "operation", "snapshot", "status", "error");
        });
        families.histogram(
                "storage_operation_duration_seconds",
                "Duration of fsyncs of the log.",
                points -> points.add(fsyncs, "operation", "fsync"));
        families.counter(
                "storage_bytes_transferred_total",
                "Bytes written to the log.",
                points -> points.add(nodePersistence.log().written(), "direction", "write"));
    }
}
