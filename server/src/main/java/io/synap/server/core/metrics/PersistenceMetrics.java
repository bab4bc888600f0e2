package io.synap.server.core.metrics;

import org.jspecify.annotations.Nullable;

/** The metrics of the log and the snapshots. Thread-safe. */
final class PersistenceMetrics implements MetricSource {
    private final Histogram fsyncs = Histogram.ofRequests();
    private volatile @Nullable PersistenceGauges gauges;

    Histogram fsyncs() {
        return fsyncs;
    }

    void watch(PersistenceGauges log) {
        gauges = log;
    }

    @Override
    public void collect(MetricFamilies families) {
        PersistenceGauges log = gauges;
        if (log != null) {
            collect(families, log);
        }
    }

    private void collect(MetricFamilies families, PersistenceGauges log) {
        families.counter(
                "log_bytes_written_total",
                "Bytes written to the operation log.",
                points -> points.add(log.logBytesWritten()));
        families.gauge("log_bytes", "Bytes of the operation log on disk.", points -> points.add(log.logBytesOnDisk()));
        families.gauge(
                "log_disk_full",
                "1 while writes are refused because the disk has no space for the operation log, otherwise 0.",
                points -> points.add(log.diskFull() ? 1 : 0));
        families.gauge(
                "log_disk_wait_seconds",
                "For how long the present write or fsync of the operation log has been waiting for the disk.",
                points -> points.add(log.diskWaitNanos() / 1e9));
        families.counter("log_fsync_total", "Fsyncs of the operation log.", points -> points.add(fsyncs.count()));
        families.histogram(
                "log_fsync_duration_seconds", "Duration of fsyncs of the operation log.", points -> points.add(fsyncs));
        families.gauge(
                "snapshot_last_success_timestamp_seconds",
                "Time of the last complete snapshot, in seconds since 1970; 0 if there is none.",
                points -> points.add(log.snapshotLastSuccessMillis() / 1000.0));
        families.gauge(
                "snapshot_last_bytes",
                "Size of the last complete snapshot; 0 if there is none.",
                points -> points.add(log.snapshotLastBytes()));
        families.gauge(
                "snapshot_last_duration_seconds",
                "Duration of the last snapshot since the start; 0 if there is none.",
                points -> points.add(log.snapshotLastNanos() / 1e9));
        families.counter("snapshots_total", "Complete snapshots.", points -> points.add(log.snapshots()));
        families.counter(
                "snapshot_failures_total", "Snapshots that failed.", points -> points.add(log.snapshotFailures()));
        families.gauge(
                "snapshots_failing",
                "1 while snapshots fail repeatedly, so that the operation log grows, otherwise 0.",
                points -> points.add(log.snapshotsFailing() ? 1 : 0));
        collectStorage(families, log);
    }

    /** The same under the names that dashboards of other stores use. */
    private void collectStorage(MetricFamilies families, PersistenceGauges log) {
        families.counter("storage_operations_total", "Fsyncs of the log, and snapshots.", points -> {
            points.add(fsyncs.count(), "operation", "fsync", "status", "success");
            points.add(log.snapshots(), "operation", "snapshot", "status", "success");
            points.add(log.snapshotFailures(), "operation", "snapshot", "status", "error");
        });
        families.histogram(
                "storage_operation_duration_seconds",
                "Duration of fsyncs of the log.",
                points -> points.add(fsyncs, "operation", "fsync"));
        families.counter(
                "storage_bytes_transferred_total",
                "Bytes written to the log.",
                points -> points.add(log.logBytesWritten(), "direction", "write"));
    }
}
