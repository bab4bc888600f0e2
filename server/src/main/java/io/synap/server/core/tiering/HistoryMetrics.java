package io.synap.server.core.tiering;

import io.synap.protocol.HashSlots;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreStats;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.NodeHistory;
import java.util.Map;

/**
 * Reports the metrics of room history: older stream events that were moved ("sealed") from memory into immutable files.
 * Reports nothing without persistence. Thread-safe.
 */
public record HistoryMetrics(DataNode node) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        NodeHistory history = node.history();
        DiskHistoryFileStore store = history.store();
        if (store == null) {
            return;
        }
        HistoryFileStoreStats stats = store.stats();
        gauge(families, "history_files", "Files with sealed events.", stats.files());
        gauge(families, "history_disk_bytes", "Size of the files with sealed events.", stats.diskBytes());
        gauge(families, "history_outline_bytes", "Memory of the index of sealed events.", outlineBytes());
        gauge(families, "history_unwritten_bytes", "Sealed events that wait for the disk.", stats.unwrittenBytes());
        gauge(families, "history_cache_bytes", "Memory of the cache of sealed events.", stats.cacheBytes());
        gauge(families, "history_unavailable_files", "Files that are damaged or missing.", stats.unavailableFiles());
        gauge(
                families,
                "history_disk_full",
                "1 while appends to rooms with history are refused because of the disk reserve, otherwise 0.",
                isDiskFull() ? 1 : 0);
        families.counter(
                "history_seals_total", "History files that this server has sealed, resealed or merged.", points -> {
                    points.add(history.sealer().seals(), "operation", "seal");
                    points.add(history.sealer().reseals(), "operation", "reseal");
                    points.add(history.merger().merges(), "operation", "merge");
                });
        families.counter(
                "history_written_bytes_total", "Uncompressed events that seals and merges have written.", points -> {
                    points.add(history.sealer().sealedBytes(), "operation", "seal");
                    points.add(history.merger().mergedBytes(), "operation", "merge");
                });
        families.counter(
                "history_append_waits_total",
                "Times that a write has waited for sealing.",
                points -> points.add(history.throttledWriteCount()));
        families.counter("history_cache_reads_total", "Reads of the cache of sealed events.", points -> {
            points.add(stats.cacheHits(), "result", "hit");
            points.add(stats.cacheMisses(), "result", "miss");
        });
        families.counter("history_errors_total", "Failed reads and writes of files with sealed events.", points -> {
            points.add(stats.readErrors(), "operation", "read");
            points.add(stats.writeErrors(), "operation", "write");
        });
    }

    /** Adds the lines of INFO. */
    public void addInfo(Map<String, Object> lines) {
        DiskHistoryFileStore store = node.history().store();
        if (store != null) {
            HistoryFileStoreStats stats = store.stats();
            lines.put("sealed_files", stats.files());
            lines.put("sealed_disk_bytes", stats.diskBytes());
            lines.put("sealed_unwritten_bytes", stats.unwrittenBytes());
            lines.put("sealed_cache_bytes", stats.cacheBytes());
            lines.put("sealed_blocking_loads", node.history().blockingLoads());
            lines.put("sealed_unavailable_files", stats.unavailableFiles());
            lines.put("sealed_disk_full", isDiskFull() ? 1 : 0);
        }
    }

    private boolean isDiskFull() {
        return !node.history().hasDiskSpace() && node.history().isUsed();
    }

    /** Returns the memory used by the in-memory indexes ("outlines") of all history files. */
    private long outlineBytes() {
        long bytes = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            bytes += node.engine().shard(index).streams().history().outlineBytes();
        }
        return bytes;
    }

    private static void gauge(MetricFamilies families, String name, String help, long value) {
        families.gauge(name, help, points -> points.add(value));
    }
}
