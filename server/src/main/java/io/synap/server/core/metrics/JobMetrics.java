package io.synap.server.core.metrics;

import io.synap.jobs.JobCounters;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The metrics of jobs. Thread-safe. */
final class JobMetrics {
    /** It has values from the start, so that the metrics exist before the first job. */
    private static final String FIRST_TYPE = "HEALTH_CHECK";

    private final JobCounters counters;
    private final Map<String, Histogram> durations = new ConcurrentHashMap<>();

    JobMetrics(JobCounters counters) {
        this.counters = counters;
        counters.durations = (type, millis) -> {
            // Without the types that were deleted.
            durations.keySet().retainAll(counters.processed.keySet());
            durations.computeIfAbsent(type, _ -> Histogram.ofWork()).record(millis);
        };
    }

    void collect(MetricFamilies to) {
        to.counter("jobs_processed_total", "Jobs that have ended, by type and status.", points -> {
            points.add(0, "type", FIRST_TYPE, "status", "completed");
            counters.processed.forEach((type, byStatus) ->
                    byStatus.forEach((status, count) -> points.add(count, "type", type, "status", status)));
        });
        to.histogram(
                "job_processing_duration_seconds",
                "Duration of the last attempt of each job.",
                points -> durations.forEach((type, times) -> points.add(times, "type", type)));
        to.gauge("jobs_waiting_in_queue", "Jobs that wait for a worker, a delay or a retry.", points -> {
            points.add(0, "type", FIRST_TYPE);
            counters.waiting.forEach((type, count) -> points.add(count, "type", type));
        });
    }
}
