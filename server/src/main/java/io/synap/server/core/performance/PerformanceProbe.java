package io.synap.server.core.performance;

import io.synap.server.core.metrics.HistogramSnapshot;
import java.util.List;
import java.util.Map;

/** The source of the performance monitor's readings. Thread-safe. */
public interface PerformanceProbe {
    /** A part of a capacity; {@code maxBytes} is 0 if there is none. */
    record Space(long usedBytes, long maxBytes) {
        public static final Space NONE = new Space(0, 0);

        public double percent() {
            return maxBytes == 0 ? 0 : Math.min(100, 100.0 * usedBytes / maxBytes);
        }
    }

    /**
     * Processor time since the start of the process.
     *
     * @param loopNanos of each event loop
     */
    record Work(long uptimeNanos, int processors, long processNanos, List<Long> loopNanos) {}

    /**
     * The counters since the start of the server, and the levels of one moment.
     *
     * @param nanos since the start of the server
     * @param faults requests that have failed because of the server
     * @param operations durations in seconds, by name; only of operations that have run
     * @param data what {@code memory.max} limits
     * @param evicts whether keys make room for others, so that full memory is the normal state
     */
    record Reading(
            long nanos,
            long requests,
            long faults,
            Map<String, HistogramSnapshot> operations,
            Work work,
            Space memory,
            Space data,
            boolean evicts,
            Space disk) {
        static final Reading START =
                new Reading(0, 0, 0, Map.of(), new Work(0, 1, 0, List.of()), Space.NONE, Space.NONE, false, Space.NONE);
    }

    /** It reads files, so it is not for event loops. */
    Reading read();

    /** Whether readings can have an operation with this name. */
    boolean knows(String operation);
}
