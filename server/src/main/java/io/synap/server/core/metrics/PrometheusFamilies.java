package io.synap.server.core.metrics;

import io.prometheus.metrics.expositionformats.TextFormatUtil;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Exemplars;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Collects the metrics of one scrape for the Prometheus registry, and adds the configured prefix and labels. Confined to
 * the scraping thread. A family without values is left out.
 *
 * <p>A family that fails is reported and left out; the others are included.
 */
final class PrometheusFamilies implements MetricFamilies {
    private static final String TOTAL = "_total";

    private final Map<String, MetricSnapshot> families = new HashMap<>();
    private final String prefix;
    private final Map<String, String> constantLabels;
    private final BiConsumer<String, Throwable> failureReporter;

    /** @param failureReporter receives the name of a failed family or source, and the reason */
    PrometheusFamilies(
            String prefix, Map<String, String> constantLabels, BiConsumer<String, Throwable> failureReporter) {
        this.prefix = prefix;
        this.constantLabels = constantLabels;
        this.failureReporter = failureReporter;
    }

    /** Collects the families of a source; if it fails, its earlier families are kept. */
    void collect(MetricSource source) {
        runIsolated(source.getClass().getSimpleName(), () -> source.collect(this));
    }

    @Override
    public void counter(String name, String help, Consumer<Points<Number>> values) {
        addFamily(
                name,
                values,
                PrometheusFamilies::sum,
                (labels, value) -> new CounterDataPointSnapshot(value.doubleValue(), labels, null, 0),
                points -> new CounterSnapshot(metadata(name.substring(0, name.lastIndexOf(TOTAL)), help), points));
    }

    @Override
    public void gauge(String name, String help, Consumer<Points<Number>> values) {
        addFamily(
                name,
                values,
                PrometheusFamilies::sum,
                (labels, value) -> new GaugeDataPointSnapshot(value.doubleValue(), labels, null),
                points -> new GaugeSnapshot(metadata(name, help), points));
    }

    @Override
    public void histogram(String name, String help, Consumer<Points<Histogram>> values) {
        addFamily(
                name,
                values,
                Histogram::plus,
                (labels, value) -> value.snapshot().toDataPoint(labels, value.exemplars()),
                points -> histograms(name, help, points));
    }

    @Override
    public void distribution(String name, String help, Consumer<Points<HistogramSnapshot>> values) {
        addFamily(
                name,
                values,
                HistogramSnapshot::plus,
                (labels, value) -> value.toDataPoint(labels, Exemplars.EMPTY),
                points -> histograms(name, help, points));
    }

    private MetricSnapshot histograms(String name, String help, List<HistogramDataPointSnapshot> points) {
        return new io.prometheus.metrics.model.snapshots.HistogramSnapshot(metadata(name, help), points);
    }

    private MetricMetadata metadata(String name, String help) {
        Unit unit = name.endsWith("_seconds") ? Unit.SECONDS : name.endsWith("_bytes") ? Unit.BYTES : null;
        return new MetricMetadata(prefix + name, help, unit);
    }

    /**
     * Collects one metric family.
     *
     * @param values emits the labelled values
     * @param sum combines values with identical labels
     */
    private <T, P> void addFamily(
            String name,
            Consumer<Points<T>> values,
            BinaryOperator<T> sum,
            BiFunction<Labels, T, P> toDataPoint,
            Function<List<P>, MetricSnapshot> toFamily) {
        runIsolated(name, () -> {
            Map<Labels, T> series = new HashMap<>();
            values.accept((value, labels) -> series.merge(withConstantLabels(labels), value, sum));
            List<P> points = new ArrayList<>(series.size());
            series.forEach((labels, value) -> points.add(toDataPoint.apply(labels, value)));
            if (!points.isEmpty()) {
                MetricSnapshot family = toFamily.apply(points);
                // The registry would merge too, but a conflict would then fail the whole scrape.
                families.merge(
                        family.getMetadata().getName(),
                        family,
                        (first, second) -> TextFormatUtil.mergeDuplicates(MetricSnapshots.of(first, second))
                                .get(0));
            }
        });
    }

    /**
     * Runs a collector and reports its failure. LinkageError is caught too, so that a library that cannot be loaded
     * loses only its own metrics.
     */
    private void runIsolated(String name, Runnable collector) {
        try {
            collector.run();
        } catch (RuntimeException | LinkageError e) {
            failureReporter.accept(name, e);
        }
    }

    private static Number sum(Number one, Number other) {
        return one.doubleValue() + other.doubleValue();
    }

    MetricSnapshots snapshots() {
        return new MetricSnapshots(families.values());
    }

    /** A metric's own label overrides a configured one with the same name. */
    private Labels withConstantLabels(String... namesAndValues) {
        Labels labels = Labels.of(namesAndValues);
        for (Map.Entry<String, String> constant : constantLabels.entrySet()) {
            labels = labels.contains(constant.getKey()) ? labels : labels.add(constant.getKey(), constant.getValue());
        }
        return labels;
    }
}
