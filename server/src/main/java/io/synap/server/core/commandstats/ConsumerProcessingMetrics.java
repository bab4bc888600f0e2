package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;
import java.util.Collection;
import java.util.List;

/** Consumer processing metrics, summed over queues and rooms. Thread-safe. */
final class ConsumerProcessingMetrics implements MetricSource {
    private final List<PerResourceMetrics> families;
    final PerEventLoopMetrics<Histogram> durations = new PerEventLoopMetrics<>(Histogram::ofWork);

    ConsumerProcessingMetrics(Collection<PerResourceMetrics> families) {
        this.families = List.copyOf(families);
    }

    @Override
    public void collect(MetricFamilies metrics) {
        metrics.counter(
                "events_processed_total",
                "Requests with which consumers acknowledged messages and events (success), or returned or rejected them"
                        + " (failed).",
                points -> {
                    points.add(successes("ack"), "status", "success");
                    points.add(successes("nack") + successes("reject"), "status", "failed");
                });
        metrics.sparseHistogram(
                "event_processing_duration_seconds",
                "Time from the last delivery of a room's event to its acknowledgement, in shared groups.",
                points -> durations.forEach(points::add));
    }

    private long successes(String operation) {
        return families.stream()
                .mapToLong(family -> family.successes(operation))
                .sum();
    }
}
