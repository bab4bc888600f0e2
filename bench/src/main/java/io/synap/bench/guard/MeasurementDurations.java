package io.synap.bench.guard;

import java.time.Duration;

/**
 * The durations with which the performance regression check compares two builds on one workload.
 *
 * @param warmUpMax the warm-up budget in CPU time of both servers; the warm-up ends earlier if the JIT compilers
 *     are idle
 * @param window how long the two builds are compared
 * @param blocksMin the minimum number of samples per window, however long they take; a sample is one block of
 *     interleaved work on both servers (see {@link PairedRun})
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
     * Returns shorter durations for the comparison with another server, such as Redis. That comparison detects
     * slowdowns that accumulate over many commits, so it needs less precision.
     */
    MeasurementDurations forPeers() {
        return new MeasurementDurations(Duration.ZERO, window.dividedBy(4), blocksMin / 3);
    }
}
