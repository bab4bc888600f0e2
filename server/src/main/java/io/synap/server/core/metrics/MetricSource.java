package io.synap.server.core.metrics;

/** A source of metrics. Called at each scrape by one thread, outside of the event loops. */
@FunctionalInterface
public interface MetricSource {
    void collect(MetricFamilies families);
}
