package io.synap.bench.soak;

import java.util.Locale;

/** A sampled gauge and its allowed growth after the warm-up: absolute or relative, whichever is more. */
enum LeakGauge {
    /** The JIT compiler and the allocators take memory in steps, for minutes. */
    RESIDENT("resident memory", "MiB", 32, 0.10),
    HEAP("heap after GC", "MiB", 2, 0.05),
    /** The cache of the Raft log hides a small leak in {@link #HEAP}. */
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
    /** It retains 32 MB, in segments of 8 MB, and can take longer than a warm-up to fill. */
    RAFT("Raft log", "MiB", 48, 0.25),
    RAFT_FILES("files of the Raft log", "files", 6, 0.25),
    SNAPSHOTS("snapshots", "MiB", 4, 0.25),
    SNAPSHOT_FILES("snapshot files", "files", 2, 0.25),
    HISTORY("history", "MiB", 16, 0.25),
    HISTORY_FILES("history files", "files", 48, 0.25),
    /** Unlike latency, it hardly depends on other programs. */
    CPU("CPU time", "% of a core", 5, 1),
    P50("latency, p50", "ms", 1, 1),
    P99("latency, p99", "ms", 20, 2);

    private final String title;
    private final String unit;
    private final double amount;
    private final double part;

    LeakGauge(String title, String unit, double amount, double part) {
        this.title = title;
        this.unit = unit;
        this.amount = amount;
        this.part = part;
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

    /** For the line of progress. */
    String show(double value) {
        return unit.equals(id())
                ? String.format(Locale.ROOT, "%.0f %s", value, unit)
                : String.format(Locale.ROOT, "%s %.1f %s", id(), value, unit);
    }

    /** A member's log of Raft entries takes longer than a warm-up to fill: 256 MB on disk, and 16 MB on the heap. */
    double allowance(double level, boolean member) {
        double entries = switch (this) {
            case HEAP, RESIDENT -> 16;
            case DISK -> 256;
            default -> 0;
        };
        return Math.max(amount, part * level) + (member ? entries : 0);
    }
}
