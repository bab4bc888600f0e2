package io.synap.server.core.metrics;

import io.synap.server.config.MetricsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The server's sources of metrics, and their output for Prometheus. Thread-safe. Counting works from the start; the registry
 * and the metrics of JVM and host are loaded by the first scrape.
 */
public final class MetricSourceRegistry implements AutoCloseable {

    private final MetricsConfig config;
    private final Path dataFolder;
    private final LoggedErrorMetrics loggedErrors = LoggedErrorMetrics.watch();
    private final List<MetricSource> sources = new CopyOnWriteArrayList<>(List.of(new LimitMetrics(), loggedErrors));
    /** Held while the sources are called, because most of them are not thread-safe. */
    private final Object collecting = new Object();

    private @Nullable PrometheusExposition exposition;

    /** @param dataFolder folder in the file system whose free space is reported */
    public MetricSourceRegistry(MetricsConfig config, Path dataFolder) {
        this.config = config;
        this.dataFolder = dataFolder;
    }

    /** Adds a source of metrics. */
    public void add(MetricSource source) {
        sources.add(source);
    }

    /** The sources that the performance monitor reads. */
    public Stream<RequestMetricSource> requestSources() {
        return sources.stream().filter(RequestMetricSource.class::isInstance).map(RequestMetricSource.class::cast);
    }

    /**
     * All metrics as text. It reads files and takes milliseconds, much more the first time, so it must not be called on
     * an event loop.
     */
    public String scrape(ExpositionFormat format) {
        synchronized (collecting) {
            return exposition().scrape(format);
        }
    }

    /** Passes each source to the action, while no scrape runs. */
    void forEach(Consumer<MetricSource> action) {
        synchronized (collecting) {
            sources.forEach(action);
            action.accept(ProcessMetrics::collectMemory);
        }
    }

    @Override
    public synchronized void close() {
        loggedErrors.end();
        if (exposition != null) {
            exposition.close();
            exposition = null;
        }
    }

    private synchronized PrometheusExposition exposition() {
        if (exposition == null) {
            exposition = new PrometheusExposition(config, dataFolder, sources);
        }
        return exposition;
    }
}
