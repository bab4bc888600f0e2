package io.synap.bench.guard;

import java.time.Duration;

/**
 * The guard's durations per workload.
 *
 * @param warmUpMax the warm-up budget in CPU time of both servers; the warm-up ends earlier if the JIT compilers
 *     are idle
 * @param window how long the two builds are compared
 * @param blocksMin the minimum number of blocks per window, regardless of their duration
 */
record MeasurementDurations(Duration warmUpMax, Duration window, int blocksMin) {
    static final MeasurementDurations SHORT =
            new MeasurementDurations(Duration.ofSeconds(10), Duration.ofSeconds(2), 20);
    static final MeasurementDurations FULL =
            new MeasurementDurations(Duration.ofSeconds(30), Duration.ofSeconds(8), 60);

    MeasurementDurations times(int factor) {
        return new MeasurementDurations(warmUpMax.multipliedBy(factor), window.multipliedBy(factor), blocksMin);
    }

    /**
     * Returns shorter durations for peer comparisons. Baseline drift accumulates over many commits, so detecting it
     * needs less precision.
     */
    MeasurementDurations forPeers() {
        return new MeasurementDurations(Duration.ZERO, window.dividedBy(4), blocksMin / 3);
    }
}
