package io.synap.bench.soak;

import java.util.LinkedHashMap;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** Records step latencies in microseconds, measured from each step's scheduled time. Thread-safe. */
final class SoakLatencyRecorder {
    private static final int DIGITS = 2;

    private final Map<String, Histogram> byWorkload = new LinkedHashMap<>();
    private Histogram recent = new Histogram(DIGITS);
    private boolean paused;

    /** The number of sampling intervals that have begun since the warm-up ended. */
    private int warmSamples;

    private long resumedNanos = System.nanoTime();
    private long outageLatencyMicrosMax;

    synchronized void record(String workload, long dueNanos, long endNanos, boolean duringOutage) {
        long micros = Math.max(0, endNanos - dueNanos) / 1_000;
        if (duringOutage) {
            outageLatencyMicrosMax = Math.max(outageLatencyMicrosMax, micros);
        } else if (!paused && dueNanos - resumedNanos >= 0) {
            recent.recordValue(micros);
            if (warmSamples > 0) {
                byWorkload.computeIfAbsent(workload, _ -> new Histogram(DIGITS)).recordValue(micros);
            }
        }
    }

    /**
     * Returns the latencies since the last pause. Steps scheduled between this call and {@link #resume} are not
     * recorded.
     */
    synchronized Histogram pause() {
        Histogram interval = recent;
        recent = new Histogram(DIGITS);
        paused = true;
        return interval;
    }

    /**
     * Resumes recording.
     *
     * @param afterWarmUp whether subsequent steps count toward the per-workload histograms
     */
    synchronized void resume(boolean afterWarmUp) {
        paused = false;
        warmSamples += afterWarmUp ? 1 : 0;
        resumedNanos = System.nanoTime();
    }

    /** Whether the per-workload histograms cover enough time that a single stall cannot determine their p99. */
    synchronized boolean hasEnoughSamples() {
        return warmSamples >= GaugeDrift.SAMPLES_MIN;
    }

    /** Returns the latency histogram of each workload. Call it after the load has stopped. */
    synchronized Map<String, Histogram> byWorkload() {
        return new LinkedHashMap<>(byWorkload);
    }

    /** The highest latency of a step that overlapped an outage. */
    synchronized long outageLatencyMicrosMax() {
        return outageLatencyMicrosMax;
    }
}
