package io.synap.server.core.metrics;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Receives the metrics of one scrape, or of one sample for the {@link ChartHistory}. Confined to the collecting thread.
 * Names have no prefix here. Several sources can add to one family, and the values of a family are only computed if it
 * is needed.
 */
public interface MetricFamilies {
    /** Receives the values of one family. */
    @FunctionalInterface
    interface Points<T> {
        /** Adds a value with alternating label names and label values. Values with the same labels are added up. */
        void add(T value, String... labels);
    }

    /** Adds a value that only grows while the server runs. The name ends with {@code _total}. */
    void counter(String name, String help, Consumer<Points<Number>> values);

    /** How long a source may wait for other shard groups before it uses their last known values. */
    default Duration remoteTimeout() {
        return Duration.ofSeconds(2);
    }

    /** Adds a counter that scrapes leave out, because it can also decrease, as when a queue is deleted. */
    default void chartCounter(String name, Consumer<Points<Number>> values) {}

    /** Adds a value that can grow and shrink. */
    void gauge(String name, String help, Consumer<Points<Number>> values);

    /** Adds a distribution. An empty one is included, so that {@code rate()} counts its first value. */
    void histogram(String name, String help, Consumer<Points<Histogram>> values);

    /** Adds a distribution with many label values, most of them unused. Empty ones are left out. */
    default void sparseHistogram(String name, String help, Consumer<Points<Histogram>> values) {
        histogram(
                name,
                help,
                points -> values.accept((value, labels) -> {
                    if (value.count() > 0) {
                        points.add(value, labels);
                    }
                }));
    }

    /** Adds a distribution with buckets of its own. */
    void distribution(String name, String help, Consumer<Points<HistogramSnapshot>> values);
}
