package io.synap.server.core.performance;

import io.synap.server.core.metrics.HistogramSnapshot;
import java.util.List;
import java.util.Map;

/** The source of the performance monitor's readings. Thread-safe. */
public interface PerformanceProbe {
    /** The usage of a resource with a size limit; {@code maxBytes} is 0 if there is no limit. */
    record Usage(long usedBytes, long maxBytes) {
        public static final Usage NONE = new Usage(0, 0);

        public double percent() {
            return maxBytes == 0 ? 0 : Math.min(100, 100.0 * usedBytes / maxBytes);
        }
    }

    /**
     * CPU time since the start of the process.
     *
     * @param loopNanos the CPU time of each event loop
     */
    record CpuTime(long uptimeNanos, int processors, long processNanos, List<Long> loopNanos) {}

    /**
     * The counters since the start of the server, and the current gauges.
     *
     * @param nanos the time since the start of the server
     * @param faults requests that have failed because of the server
     * @param operations durations in seconds, by name, of the operations that have run
     * @param data the usage of {@code memory.max}
     * @param evicts whether keys are evicted, so that full memory is the normal state
     */
    record Reading(
            long nanos,
            long requests,
            long faults,
            Map<String, HistogramSnapshot> operations,
            CpuTime cpuTime,
            Usage memory,
            Usage data,
            boolean evicts,
            Usage disk) {
        static final Reading START = new Reading(
                /* nanos= */ 0,
                /* requests= */ 0,
                /* faults= */ 0,
                Map.of(),
                new CpuTime(/* uptimeNanos= */ 0, /* processors= */ 1, /* processNanos= */ 0, List.of()),
                Usage.NONE,
                Usage.NONE,
                /* evicts= */ false,
                Usage.NONE);
    }

    /** Takes a reading. It reads files, so it must not be called on an event loop. */
    Reading read();

    /** Whether readings can have an operation with this name. */
    boolean isKnownOperation(String operation);
}
