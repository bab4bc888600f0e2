package io.synap.bench.soak;

import java.util.Locale;

/** A sampled gauge and its allowed growth after the warm-up: absolute or relative, whichever is more. */
enum LeakGauge {
    /** The JIT compiler and the allocators take memory in steps, for minutes. */
    RESIDENT("resident memory", "MiB", 32, 0.10),
    HEAP("heap after GC", "MiB", 2, 0.05),
    DIRECT("socket buffers", "MiB", 16, 0.25),
    DATA("stored data", "MiB", 2, 0.10),
    FILES("open files", "files", 16, 0.10),
    THREADS("threads", "threads", 8, 0.10),
    /** The logs grow and shrink by whole segments. */
    DISK("data folder", "MiB", 32, 0.25),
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
        return name().toLowerCase(Locale.ROOT);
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
