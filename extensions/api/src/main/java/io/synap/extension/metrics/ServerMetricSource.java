package io.synap.extension.metrics;

import java.util.List;
import java.util.SortedMap;

/** Exposes the server's performance monitor to alert rules. Thread-safe. */
public interface ServerMetricSource {
    /** The metrics that have a threshold in the server's settings. All are percentages. */
    List<String> METRICS = List.of("cpu", "event_loop", "memory", "data", "disk", "error_rate", "regression");

    /**
     * A metric value in the monitor's current window.
     *
     * @param metric one of {@link #METRICS}, or {@code custom.NAME}
     * @param labels distinguish this series from others that a rule matches
     * @param threshold the configured threshold, or NaN for a custom metric
     * @param summary the value as a sentence, without the labels of a custom metric
     */
    record Metric(String metric, SortedMap<String, String> labels, double value, double threshold, String summary) {}

    /** Returns the metrics that have enough samples. May block. */
    List<Metric> metrics();

    /** Called with the firing, unsuppressed alerts of a rule on these metrics. Does not block. */
    void onAlertsFiring(List<FiringAlert> alerts);
}
