package io.synap.extension.metrics;

import java.util.List;
import java.util.SortedMap;

/** The performance monitor of the server, as rules see it. Thread-safe. */
public interface ServerMetricSource {
    /** The metrics that have a threshold in the server's settings. All are percentages. */
    List<String> METRICS = List.of("cpu", "event_loop", "memory", "data", "disk", "error_rate", "regression");

    /**
     * A value of the monitor's present window.
     *
     * @param metric one of {@link #METRICS}, or {@code custom.} and a name
     * @param labels tell it from the other metrics of a rule
     * @param threshold of the server's settings; NaN for a custom metric
     * @param summary the value as a sentence, without the labels of a custom metric
     */
    record Metric(String metric, SortedMap<String, String> labels, double value, double threshold, String summary) {}

    /** Those that have enough samples. It may wait. */
    List<Metric> metrics();

    /** Called when a rule on these metrics has alerts that fire and are not suppressed. It does not wait. */
    void onAlertsFiring(List<FiringAlert> alerts);
}
