package io.synap.bench.soak;

import java.util.Locale;

/**
 * A metric that the soak test samples to detect leaks. The two numbers of each constant are its allowed growth after
 * the warm-up: an amount in its unit, and a fraction of its initial level. The larger allowance applies.
 */
enum LeakGauge {
    /** The JIT compiler and the allocators take memory in steps, for minutes. */
    RESIDENT("resident memory", "MiB", 32, 0.10),
    HEAP("heap after GC", "MiB", 2, 0.05),
    /** Reveals small leaks that the Raft log cache would mask in {@link #HEAP}. */
    OBJECTS("heap without byte arrays and Raft entries", "MiB", 2, 0.05),
    DIRECT("socket buffers", "MiB", 16, 0.25),
    DATA("stored data", "MiB", 2, 0.10),
    FILES("open files", "files", 16, 0.10),
    THREADS("threads", "threads", 8, 0.10),
    /** The logs grow and shrink by whole segments. */
    DISK("data folder", "MiB", 32, 0.25),
    DISK_FILES("files in the data folder", "files", 64, 0.25),
    WAL("write-ahead log", "MiB", 16, 0.25),
    WAL_FILES("segments of the write-ahead log", "files", 4, 0.25),
    /** The Raft log retains 32 MB in 8 MB segments, and can take longer than the warm-up to fill. */
    RAFT("Raft log", "MiB", 48, 0.25),
    RAFT_FILES("files of the Raft log", "files", 6, 0.25),
    SNAPSHOTS("snapshots", "MiB", 4, 0.25),
    SNAPSHOT_FILES("snapshot files", "files", 2, 0.25),
    HISTORY("history", "MiB", 16, 0.25),
    HISTORY_FILES("history files", "files", 48, 0.25),
    /** Unlike latency, CPU time is hardly affected by other processes. */
    CPU("CPU time", "% of a core", 5, 1),
    P50("latency, p50", "ms", 1, 1),
    P99("latency, p99", "ms", 20, 2);

    private final String title;
    private final String unit;
    private final double absoluteAllowance;
    private final double relativeAllowance;

    LeakGauge(String title, String unit, double absoluteAllowance, double relativeAllowance) {
        this.title = title;
        this.unit = unit;
        this.absoluteAllowance = absoluteAllowance;
        this.relativeAllowance = relativeAllowance;
    }

    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    boolean isLatency() {
        return this == P50 || this == P99;
    }

    String title() {
        return title;
    }

    String unit() {
        return unit;
    }

    /** Formats a value for the progress line. */
    String format(double value) {
        return unit.equals(id())
                ? String.format(Locale.ROOT, "%.0f %s", value, unit)
                : String.format(Locale.ROOT, "%s %.1f %s", id(), value, unit);
    }

    /**
     * Returns the allowed growth. Cluster members get extra for the Raft log, which fills beyond the warm-up: 256 MB on
     * disk, and 16 MB on the heap.
     */
    double allowance(double level, boolean clustered) {
        double raftAllowance = switch (this) {
            case HEAP, RESIDENT -> 16;
            case DISK -> 256;
            default -> 0;
        };
        return Math.max(absoluteAllowance, relativeAllowance * level) + (clustered ? raftAllowance : 0);
    }
}
