package io.synap.bench.guard;

import java.time.Duration;

/**
 * The guard's durations per workload.
 *
 * @param warmUpMax the CPU time of both servers for the warm-up, which ends earlier if the compilers have nothing to do
 * @param window how long the two builds are compared
 * @param blocksMin how many blocks a window has at least, however long they take
 */
record MeasurementDurations(Duration warmUpMax, Duration window, int blocksMin) {
    static final MeasurementDurations SHORT =
            new MeasurementDurations(Duration.ofSeconds(10), Duration.ofSeconds(2), 20);
    static final MeasurementDurations FULL =
            new MeasurementDurations(Duration.ofSeconds(30), Duration.ofSeconds(8), 60);

    MeasurementDurations times(int factor) {
        return new MeasurementDurations(warmUpMax.multipliedBy(factor), window.multipliedBy(factor), blocksMin);
    }

    /** The baseline adds up many steps, so it needs less precision than one of them. */
    MeasurementDurations forPeers() {
        return new MeasurementDurations(Duration.ZERO, window.dividedBy(4), blocksMin / 3);
    }
}
