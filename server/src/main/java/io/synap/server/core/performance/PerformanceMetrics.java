package io.synap.server.core.performance;

import io.synap.extension.metrics.ServerMetricSource;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.Map;
import java.util.stream.Stream;

/** The custom metrics, and the findings of the performance monitor. Thread-safe. */
public final class PerformanceMetrics implements MetricSource {
    /** No metric of the server has it. */
    private static final String PREFIX = "custom_";

    private final PerformanceMonitor monitor;

    public PerformanceMetrics(PerformanceMonitor monitor) {
        this.monitor = monitor;
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge("performance_findings", "Resources and operations that are over their thresholds.", points -> {
            Map<String, Long> counts = monitor.findings();
            ServerMetricSource.METRICS.forEach(metric -> points.add(counts.getOrDefault(metric, 0L), "metric", metric));
        });
        for (CustomMetrics.Metric metric : monitor.custom().all()) {
            String name = PREFIX + metric.name();
            switch (metric.type()) {
                case CustomMetrics.COUNTER -> families.counter(name, metric.help(), points -> addSums(metric, points));
                case CustomMetrics.GAUGE -> families.gauge(name, metric.help(), points -> addSums(metric, points));
                default ->
                    families.distribution(
                            name,
                            metric.help(),
                            points -> metric.series().forEach((labels, values) -> points.add(values, flat(labels))));
            }
        }
    }

    private static void addSums(CustomMetrics.Metric metric, MetricFamilies.Points<Number> points) {
        metric.series().forEach((labels, values) -> points.add(values.sum(), flat(labels)));
    }

    private static String[] flat(Map<String, String> labels) {
        return labels.entrySet().stream()
                .flatMap(each -> Stream.of(each.getKey(), each.getValue()))
                .toArray(String[]::new);
    }
}
