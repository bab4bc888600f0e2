package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;

/** The key-value operations, summed over the event loops. Thread-safe. */
final class KvMetrics implements MetricSource {
    final PerEventLoopMetrics<KvCounters> counters = new PerEventLoopMetrics<>(KvCounters::new);
    final PerEventLoopMetrics<KvLatencyTimer> timers = new PerEventLoopMetrics<>(KvLatencyTimer::new);

    long total(KvOperationLabel label, KvStatusLabel outcome) {
        return counters.sum(loopCounters -> loopCounters.get(label, outcome));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter("kv_operations_total", "Key-value operations.", this::collectOperations);
        families.sparseHistogram(
                "kv_operation_duration_seconds",
                "Duration of key-value operations; for short pipelined commands, their mean.",
                points -> {
                    for (KvOperationLabel label : KvOperationLabel.values()) {
                        points.add(durations(label), "operation", label.label());
                    }
                });
    }

    private void collectOperations(MetricFamilies.Points<Number> points) {
        for (KvOperationLabel label : KvOperationLabel.values()) {
            for (KvStatusLabel outcome : KvStatusLabel.values()) {
                long count = total(label, outcome);
                if (count > 0) {
                    points.add(count, "operation", label.label(), "status", outcome.label());
                }
            }
        }
    }

    Histogram durations(KvOperationLabel label) {
        Histogram sum = Histogram.ofOperations();
        timers.forEach(timer -> sum.add(timer.of(label)));
        return sum;
    }
}
