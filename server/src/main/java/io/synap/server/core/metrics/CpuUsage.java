package io.synap.server.core.metrics;

import java.util.ArrayList;
import java.util.List;

/**
 * The processor usage of the last minutes, from samples that are taken at each scrape. Confined to the scraping thread.
 */
final class CpuUsage {
    private static final long RETENTION_NANOS = 300_000_000_000L;
    private static final long SAMPLE_INTERVAL_NANOS = 1_000_000_000L;

    private record Sample(long nanos, long cpuNanos) {}

    private final List<Sample> samples = new ArrayList<>();
    private final int processors;

    /** Starts at this time, with no processor time used before. */
    CpuUsage(int processors, long startNanos) {
        this.processors = processors;
        samples.add(new Sample(startNanos, 0));
    }

    /**
     * Adds a sample. It replaces the last sample if the one before that is less than a second old, which bounds the
     * number of samples.
     */
    void sample(long nanos, long cpuNanos) {
        int size = samples.size();
        if (size > 1 && nanos - samples.get(size - 2).nanos() < SAMPLE_INTERVAL_NANOS) {
            samples.removeLast();
        }
        samples.add(new Sample(nanos, cpuNanos));
        while (samples.size() > 2 && nanos - samples.getFirst().nanos() > RETENTION_NANOS) {
            samples.removeFirst();
        }
    }

    /**
     * Returns the usage within the window, in percent of all processors. It spans at least the last two samples, even
     * if they are further apart than the window.
     */
    double percent(long windowNanos) {
        Sample last = samples.getLast();
        int from = Math.max(0, samples.size() - 2);
        while (from > 0 && last.nanos() - samples.get(from - 1).nanos() <= windowNanos) {
            from--;
        }
        long elapsed = last.nanos() - samples.get(from).nanos();
        long used = last.cpuNanos() - samples.get(from).cpuNanos();
        return elapsed <= 0 ? 0 : 100.0 * used / elapsed / processors;
    }
}
