package io.synap.jobs;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;

/** The job metrics, counted while this server is writable. Thread-safe. */
public final class JobCounters implements ExtensionMetrics {
    /** This job type is reported even with a count of 0, so that the metrics exist before the first job. */
    private static final String ALWAYS_REPORTED_TYPE = "HEALTH_CHECK";

    /** The number of finished jobs by type and status. */
    public final Map<String, Map<String, LongAdder>> processed = new ConcurrentHashMap<>();
    /** The number of queued jobs by type. */
    public final Map<String, Long> waiting = new ConcurrentHashMap<>();
    /** Records the duration of each job's last attempt in milliseconds, by type. */
    private volatile ObjLongConsumer<String> durations = (_, _) -> {};

    /** @param millis negative if the job has never started */
    public void recordFinished(String type, String status, long millis) {
        processed
                .computeIfAbsent(type, _ -> new ConcurrentHashMap<>())
                .computeIfAbsent(status, _ -> new LongAdder())
                .increment();
        if (millis >= 0) {
            durations.accept(type, millis);
        }
    }

    public void removeType(String type) {
        processed.remove(type);
        waiting.remove(type);
    }

    @Override
    public void declare(Timers timers) {
        durations = timers.create(
                "job_processing_duration_seconds",
                "Duration of the last attempt of each job.",
                "type",
                processed.keySet());
    }

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter("jobs_processed_total", "Jobs that have ended, by type and status.", points -> {
            points.add(0, "type", ALWAYS_REPORTED_TYPE, "status", "completed");
            processed.forEach((type, byStatus) ->
                    byStatus.forEach((status, count) -> points.add(count, "type", type, "status", status)));
        });
        sink.gauge("jobs_waiting_in_queue", "Jobs that wait for a worker, a delay or a retry.", points -> {
            points.add(0, "type", ALWAYS_REPORTED_TYPE);
            waiting.forEach((type, count) -> points.add(count, "type", type));
        });
    }
}
