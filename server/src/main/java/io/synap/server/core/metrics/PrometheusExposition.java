package io.synap.server.core.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.synap.server.config.MetricsConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry of Micrometer and further sources of metrics. There is only one scrape at a time. Created when first
 * needed, because its classes cost start-up time and memory.
 */
final class PrometheusExposition implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PrometheusExposition.class);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final MetricsConfig config;
    private final List<MetricSource> sources;
    private final List<MetricSource> ownSources = new ArrayList<>();
    /** The names of families and sources that have failed since the start; each failure is logged once. */
    private final Set<String> failed = new HashSet<>();

    private long failures;
    private int lastLength;

    /** Includes sources that are added to the list later. */
    PrometheusExposition(MetricsConfig config, Path dataFolder, List<MetricSource> sources) {
        this.config = config;
        this.sources = sources;
        registry.config()
                .commonTags(config.labels().entrySet().stream()
                        .map(label -> Tag.of(label.getKey(), label.getValue()))
                        .toList())
                .meterFilter(new Prefix(config.prefix()));
        gc.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        ownSources.add(new ProcessMetrics());
        if (config.host()) {
            try {
                ownSources.add(new HostMetrics(dataFolder));
            } catch (RuntimeException | LinkageError failure) {
                failed("the host", failure);
            }
        }
    }

    MeterRegistry registry() {
        return registry;
    }

    synchronized String scrape(ExpositionFormat format) {
        MetricFamilies families = new MetricFamilies(format, config.prefix(), config.labels(), this::failed);
        sources.forEach(families::collect);
        ownSources.forEach(families::collect);
        families.counter(
                "metrics_failures_total",
                "Families of metrics that scrapes left out because they failed.",
                points -> points.add(failures));
        StringBuilder page = new StringBuilder(lastLength + lastLength / 8);
        families.writeTo(page);
        // The registry comes last, because it writes the end mark of OpenMetrics.
        page.append(registry.scrape(format.contentType()));
        lastLength = page.length();
        return page.toString();
    }

    @Override
    public void close() {
        gc.close();
        registry.close();
    }

    private void failed(String family, Throwable cause) {
        failures++;
        if (failed.add(family)) {
            LOG.warn("the metrics of {} failed and are left out; further failures are only counted", family, cause);
        }
    }

    /** Dashboards expect the usual names of JVM metrics, so these get no prefix. */
    private record Prefix(String prefix) implements MeterFilter {
        @Override
        public Meter.Id map(Meter.Id id) {
            return id.getName().startsWith("jvm.") ? id : id.withName(prefix + id.getName());
        }
    }
}
