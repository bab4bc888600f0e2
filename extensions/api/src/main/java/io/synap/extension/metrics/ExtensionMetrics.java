package io.synap.extension.metrics;

import java.util.Set;
import java.util.function.ObjLongConsumer;

/** Counters of an extension, which it exposes as metrics. Thread-safe. */
public interface ExtensionMetrics {
    /** Creates duration histograms with one label. */
    interface Timers {
        /**
         * Returns the recorder, which takes the value of the label and milliseconds.
         *
         * @param values a live view of the label's values; the series of other values are removed
         */
        ObjLongConsumer<String> create(String name, String help, String label, Set<String> values);
    }

    /** Called once, before the first scrape. */
    default void declare(Timers timers) {}

    /** Called at each scrape. */
    void collect(MetricScrapeSink sink);
}
