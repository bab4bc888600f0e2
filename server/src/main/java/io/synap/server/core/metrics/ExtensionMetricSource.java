package io.synap.server.core.metrics;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/** Exposes the metrics that extensions declare. Thread-safe. */
public final class ExtensionMetricSource implements MetricSource {
    private final List<ExtensionMetrics> metrics;
    private final List<MetricSource> timers = new ArrayList<>();

    private record FamilyCollector(MetricFamilies families) implements MetricScrapeSink {
        @Override
        public void counter(String name, String help, Consumer<Samples> values) {
            families.counter(name, help, points -> values.accept(points::add));
        }

        @Override
        public void gauge(String name, String help, Consumer<Samples> values) {
            families.gauge(name, help, points -> values.accept(points::add));
        }
    }

    public ExtensionMetricSource(List<ExtensionMetrics> metrics) {
        this.metrics = metrics;
        for (ExtensionMetrics source : metrics) {
            source.declare(this::newTimer);
        }
    }

    private ObjLongConsumer<String> newTimer(String name, String help, String label, Set<String> values) {
        Map<String, Histogram> series = new ConcurrentHashMap<>();
        timers.add(families -> families.histogram(
                name, help, points -> series.forEach((value, histogram) -> points.add(histogram, label, value))));
        return (value, millis) -> {
            // Drop the series of label values that the extension has removed from its set.
            series.keySet().retainAll(values);
            series.computeIfAbsent(value, _ -> Histogram.ofWork()).record(millis);
        };
    }

    /** Renders only the extension metrics, for a process that is not a server. */
    public String text() {
        PrometheusFamilies families = new PrometheusFamilies("synap_", Map.of(), (family, cause) -> {
            throw new IllegalStateException(family, cause);
        });
        collect(families);
        return PrometheusTextFormatWriter.create().toDebugString(families.snapshots());
    }

    @Override
    public void collect(MetricFamilies families) {
        metrics.forEach(source -> source.collect(new FamilyCollector(families)));
        timers.forEach(source -> source.collect(families));
    }
}
