package io.synap.bench.report;

/** Whether a higher or a lower value is better. */
public enum MetricDirection {
    HIGHER,
    LOWER
}
