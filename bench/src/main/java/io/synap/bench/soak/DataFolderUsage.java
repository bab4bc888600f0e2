package io.synap.bench.soak;

import java.io.File;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;

/** Counts the files of a data folder and their bytes, by kind. No state. */
final class DataFolderUsage {
    private static final double MIB = 1 << 20;

    private DataFolderUsage() {}

    /** Measures the folder. A file that the server deletes during the scan counts as empty. */
    static Map<LeakGauge, Double> of(Path folder) {
        Map<LeakGauge, Double> values = new EnumMap<>(LeakGauge.class);
        File[] entries = folder.toFile().listFiles();
        for (File entry : entries == null ? new File[0] : entries) {
            String name = entry.getName();
            add(values, entry, LeakGauge.DISK, LeakGauge.DISK_FILES);
            if (name.endsWith(".segment")) {
                add(values, entry, LeakGauge.WAL, LeakGauge.WAL_FILES);
            } else if (name.endsWith(".snapshot")) {
                add(values, entry, LeakGauge.SNAPSHOTS, LeakGauge.SNAPSHOT_FILES);
            } else if (name.equals("consensus")) {
                add(values, entry, LeakGauge.RAFT, LeakGauge.RAFT_FILES);
            } else if (name.equals("history")) {
                add(values, entry, LeakGauge.HISTORY, LeakGauge.HISTORY_FILES);
            }
        }
        return values;
    }

    private static void add(Map<LeakGauge, Double> values, File file, LeakGauge size, LeakGauge count) {
        File[] children = file.listFiles();
        values.merge(size, children == null ? file.length() / MIB : 0, Double::sum);
        values.merge(count, children == null ? 1.0 : 0, Double::sum);
        for (File each : children == null ? new File[0] : children) {
            add(values, each, size, count);
        }
    }
}
