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
        int number = family.operation(operation);
        long sum = 0;
        if (family.operation(number).equals(operation)) {
            for (int slot = 0; slot < names.usedSlots(); slot++) {
                int place = slot * family.operationCount() + number;
                sum += counters.sum(ofLoop -> ofLoop.get(place, ResourceStatusLabel.SUCCESS));
            }
        }
        return sum;
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                family.prefix() + "_operations_total",
                "Operations on " + family.plural() + ".",
                points -> forEach((place, name, operation) -> collectOutcomes(points, place, name, operation)));
        families.sparseHistogram(
                family.prefix() + "_operation_duration_seconds",
                "Duration of operations on " + family.plural() + "; in pipelined batches, the mean.",
                points -> forEach((place, name, operation) -> {
                    Histogram sum = durations(place);
                    if (sum != null) {
                        points.add(sum, family.label(), name, "operation", operation);
                    }
                }));
    }

    /** Passes the durations of each name, with a text such as {@code queue.publish}. */
    void forEachDuration(BiConsumer<String, Histogram> action) {
        forEach((place, _, operation) -> {
            Histogram sum = durations(place);
            if (sum != null) {
                action.accept(family.prefix() + "." + operation, sum);
            }
        });
    }

    /** Null without operations, as in most places. */
    private @Nullable Histogram durations(int place) {
        Histogram sum = null;
        for (PerResourceCounters ofLoop : counters) {
            Histogram own = ofLoop.durations(place);
            if (own != null) {
                sum = sum == null ? own : sum.plus(own);
            }
        }
        return sum;
    }

    /** Receives an operation of a name. */
    private interface PlaceAction {
        void accept(int place, String name, String operation);
    }

    private void forEach(PlaceAction action) {
        int used = names.usedSlots();
        for (int slot = 0; slot < used; slot++) {
            for (int operation = 0; operation < family.operationCount(); operation++) {
                action.accept(
                        slot * family.operationCount() + operation, names.label(slot), family.operation(operation));
            }
        }
    }

    private void collectOutcomes(MetricFamilies.Points<Number> points, int place, String name, String operation) {
        for (ResourceStatusLabel outcome : ResourceStatusLabel.values()) {
            long count = counters.sum(ofLoop -> ofLoop.get(place, outcome));
            if (count > 0) {
                points.add(count, family.label(), name, "operation", operation, "status", outcome.label());
            }
        }
    }
}
