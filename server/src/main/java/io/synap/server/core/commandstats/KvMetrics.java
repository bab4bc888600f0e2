package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;

/** The key-value operations, summed over the event loops. Thread-safe. */
final class KvMetrics implements MetricSource {
    final PerEventLoopMetrics<KvCounters> counters = new PerEventLoopMetrics<>(KvCounters::new);
    final PerEventLoopMetrics<KvLatencyTimer> timers = new PerEventLoopMetrics<>(KvLatencyTimer::new);

    long total(KvOperationLabel command, KvStatusLabel outcome) {
        return counters.sum(ofLoop -> ofLoop.get(command, outcome));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter("kv_operations_total", "Key-value operations.", this::collectOperations);
        families.sparseHistogram(
                "kv_operation_duration_seconds",
                "Duration of key-value operations; in pipelined batches, the mean.",
                points -> {
                    for (KvOperationLabel command : KvOperationLabel.values()) {
                        points.add(durations(command), "operation", command.label());
                    }
                });
    }

    private void collectOperations(MetricFamilies.Points<Number> points) {
        for (KvOperationLabel command : KvOperationLabel.values()) {
            for (KvStatusLabel outcome : KvStatusLabel.values()) {
                long count = total(command, outcome);
                if (count > 0) {
                    points.add(count, "operation", command.label(), "status", outcome.label());
                }
            }
        }
    }

    Histogram durations(KvOperationLabel command) {
        Histogram sum = Histogram.ofOperations();
        timers.forEach(timer -> sum.add(timer.of(command)));
        return sum;
    }
}
