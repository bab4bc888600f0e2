package io.synap.server.core.metrics;

/** A source of metrics. Called at each scrape and chart sample by one thread at a time, outside of the event loops. */
@FunctionalInterface
public interface MetricSource {
    void collect(MetricFamilies families);
}
