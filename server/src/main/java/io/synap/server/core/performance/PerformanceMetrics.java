package io.synap.server.core.performance;

import io.synap.extension.metrics.ServerMetricSource;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.Map;
import java.util.stream.Stream;

/** The custom metrics, and the findings of the performance monitor. Thread-safe. */
public final class PerformanceMetrics implements MetricSource {
    /** The prefix of custom metrics, which no built-in metric uses. */
    private static final String PREFIX = "custom_";

    private final PerformanceMonitor monitor;

    public PerformanceMetrics(PerformanceMonitor monitor) {
        this.monitor = monitor;
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge("performance_findings", "Resources and operations that are over their thresholds.", points -> {
            Map<String, Long> counts = monitor.countFindingsByMetric();
            ServerMetricSource.METRICS.forEach(metric -> points.add(counts.getOrDefault(metric, 0L), "metric", metric));
        });
        for (CustomMetrics.Metric metric : monitor.customMetrics().all()) {
            String name = PREFIX + metric.name();
            switch (metric.type()) {
                case CustomMetrics.COUNTER -> families.counter(name, metric.help(), points -> addSums(metric, points));
                case CustomMetrics.GAUGE -> families.gauge(name, metric.help(), points -> addSums(metric, points));
                default ->
                    families.distribution(
                            name,
                            metric.help(),
                            points -> metric.series().forEach((labels, values) -> points.add(values, flatten(labels))));
            }
        }
    }

    private static void addSums(CustomMetrics.Metric metric, MetricFamilies.Points<Number> points) {
        metric.series().forEach((labels, values) -> points.add(values.sum(), flatten(labels)));
    }

    private static String[] flatten(Map<String, String> labels) {
        return labels.entrySet().stream()
                .flatMap(label -> Stream.of(label.getKey(), label.getValue()))
                .toArray(String[]::new);
    }
}
