package io.synap.bench.soak;

import java.util.LinkedHashMap;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** The times of steps in microseconds, from the moment at which the schedule wanted them. Thread-safe. */
final class SoakLatencyRecorder {
    private static final int DIGITS = 2;

    private final Map<String, Histogram> byFamily = new LinkedHashMap<>();
    private Histogram recent = new Histogram(DIGITS);
    private boolean paused;
    private int warmSamples;
    private long resumedNanos = System.nanoTime();
    private long longestDisturbedMicros;

    synchronized void record(String family, long dueNanos, long endNanos, boolean disturbed) {
        long micros = Math.max(0, endNanos - dueNanos) / 1_000;
        if (disturbed) {
            longestDisturbedMicros = Math.max(longestDisturbedMicros, micros);
        } else if (!paused && dueNanos - resumedNanos >= 0) {
            recent.recordValue(micros);
            if (warmSamples > 0) {
                byFamily.computeIfAbsent(family, _ -> new Histogram(DIGITS)).recordValue(micros);
            }
        }
    }

    /** Returns the times since the last pause. Steps that are due from now until {@link #resume} are not recorded. */
    synchronized Histogram pause() {
        Histogram taken = recent;
        recent = new Histogram(DIGITS);
        paused = true;
        return taken;
    }

    /** @param afterWarmUp whether the following steps count for their families */
    synchronized void resume(boolean afterWarmUp) {
        paused = false;
        warmSamples += afterWarmUp ? 1 : 0;
        resumedNanos = System.nanoTime();
    }

    /** Whether the times of the families cover so long that one pause does not decide their p99. */
    synchronized boolean canBeJudged() {
        return warmSamples >= GaugeDrift.SAMPLES_MIN;
    }

    /** To be called when the load has ended. */
    synchronized Map<String, Histogram> byFamily() {
        return new LinkedHashMap<>(byFamily);
    }

    /** The longest time of a step around a kill. */
    synchronized long longestDisturbedMicros() {
        return longestDisturbedMicros;
    }
}
