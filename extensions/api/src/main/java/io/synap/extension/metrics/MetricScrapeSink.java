package io.synap.extension.metrics;

import java.util.function.Consumer;

/** Receives the metrics of one scrape. Names have no prefix here. Confined to the scraping thread. */
public interface MetricScrapeSink {
    /** Receives the values of one metric. */
    interface Samples {
        /** Adds a value with alternating label names and label values. Values with the same labels are added up. */
        void add(Number value, String... labels);
    }

    void counter(String name, String help, Consumer<Samples> values);

    default void counter(String name, String help, Number value) {
        counter(name, help, samples -> samples.add(value));
    }

    void gauge(String name, String help, Consumer<Samples> values);

    default void gauge(String name, String help, Number value) {
        gauge(name, help, samples -> samples.add(value));
    }
}
