package io.synap.server.core.metrics;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.synap.server.config.MetricsConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Micrometer's Prometheus registry, with the JVM's meters and one collector for all {@link MetricSource}s. The JVM's
 * meters get no prefix, because dashboards expect their usual names. Thread-safe: one scrape runs at a time. Created
 * when first needed, because its classes cost start-up time and memory.
 */
final class PrometheusExposition implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PrometheusExposition.class);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final MetricsConfig config;
    private final List<MetricSource> sources;
    private final List<MetricSource> ownSources = new ArrayList<>();
    /** The names of families and sources that have failed since the start; each failure is logged once. */
    private final Set<String> failedNames = new HashSet<>();

    private long failures;

    /** @param sources a live list; sources that are added later are included */
    PrometheusExposition(MetricsConfig config, Path dataFolder, List<MetricSource> sources) {
        this.config = config;
        this.sources = sources;
        registry.config()
                .commonTags(config.labels().entrySet().stream()
                        .map(label -> Tag.of(label.getKey(), label.getValue()))
                        .toList());
        registry.getPrometheusRegistry().register(this::collect);
        gc.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        ownSources.add(new ProcessMetrics());
        if (config.host()) {
            try {
                ownSources.add(new HostMetrics(dataFolder));
            } catch (RuntimeException | LinkageError e) {
                onFailure("the host", e);
            }
        }
    }

    synchronized String scrape(ExpositionFormat format) {
        return registry.scrape(format.contentType());
    }

    private MetricSnapshots collect() {
        PrometheusFamilies families = new PrometheusFamilies(config.prefix(), config.labels(), this::onFailure);
        sources.forEach(families::collect);
        ownSources.forEach(families::collect);
        families.counter(
                "metrics_failures_total",
                "Families of metrics that scrapes left out because they failed.",
                points -> points.add(failures));
        return families.snapshots();
    }

    @Override
    public void close() {
        gc.close();
        registry.close();
    }

    private void onFailure(String family, Throwable cause) {
        failures++;
        if (failedNames.add(family)) {
            LOG.warn("the metrics of {} failed and are left out; further failures are only counted", family, cause);
        }
    }
}
