package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The operations of a {@link ResourceMetricFamily}, summed over the event loops. Thread-safe. */
final class PerResourceMetrics implements MetricSource {
    private final ResourceMetricFamily family;
    final BoundedLabelValues names;
    final PerEventLoopMetrics<PerResourceCounters> counters;

    PerResourceMetrics(ResourceMetricFamily family, BoundedLabelValues names) {
        this.family = family;
        this.names = names;
        this.counters = new PerEventLoopMetrics<>(() -> new PerResourceCounters(names, family.operationCount()));
    }

    /** The number of successful operations of a kind on all names; 0 if the family has none. */
    long successes(String operation) {
        int operationIndex = family.operation(operation);
        long sum = 0;
        // An unknown operation maps to the index of "other", which must not be counted here.
        if (family.operation(operationIndex).equals(operation)) {
            for (int slot = 0; slot < names.usedSlots(); slot++) {
                int index = slot * family.operationCount() + operationIndex;
                sum += counters.sum(loopCounters -> loopCounters.get(index, ResourceStatusLabel.SUCCESS));
            }
        }
        return sum;
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                family.prefix() + "_operations_total",
                "Operations on " + family.plural() + ".",
                points -> forEach((index, name, operation) -> collectOutcomes(points, index, name, operation)));
        families.sparseHistogram(
                family.prefix() + "_operation_duration_seconds",
                "Duration of operations on " + family.plural() + "; for short pipelined commands, their mean.",
                points -> forEach((index, name, operation) -> {
                    Histogram sum = durations(index);
                    if (sum != null) {
                        points.add(sum, family.label(), name, "operation", operation);
                    }
                }));
    }

    /**
     * Passes each resource's duration histograms to the action, with an operation name such as {@code queue.publish}.
     */
    void forEachDuration(BiConsumer<String, Histogram> action) {
        forEach((index, _, operation) -> {
            Histogram sum = durations(index);
            if (sum != null) {
                action.accept(family.prefix() + "." + operation, sum);
            }
        });
    }

    /**
     * Returns the durations at a counter index, summed over the event loops; null if none were recorded, as for most
     * indexes.
     */
    private @Nullable Histogram durations(int index) {
        Histogram sum = null;
        for (PerResourceCounters loopCounters : counters) {
            Histogram histogram = loopCounters.durations(index);
            if (histogram != null) {
                sum = sum == null ? histogram : sum.plus(histogram);
            }
        }
        return sum;
    }

    /** Visits one pair of resource name and operation, with its counter index. */
    private interface CounterVisitor {
        void accept(int index, String name, String operation);
    }

    private void forEach(CounterVisitor action) {
        int used = names.usedSlots();
        for (int slot = 0; slot < used; slot++) {
            for (int operation = 0; operation < family.operationCount(); operation++) {
                action.accept(
                        slot * family.operationCount() + operation, names.label(slot), family.operation(operation));
            }
        }
    }

    private void collectOutcomes(MetricFamilies.Points<Number> points, int index, String name, String operation) {
        for (ResourceStatusLabel outcome : ResourceStatusLabel.values()) {
            long count = counters.sum(loopCounters -> loopCounters.get(index, outcome));
            if (count > 0) {
                points.add(count, family.label(), name, "operation", operation, "status", outcome.label());
            }
        }
    }
}
