package io.synap.server.config;

import java.util.Map;

/** The section {@code metrics}. */
@ConfigSection("Prometheus metrics at /metrics.")
public record MetricsConfig(
        @Setting(value = "true", about = "Serve metrics.") boolean enabled,

        @Setting(
                value = "synap_",
                pattern = "[a-zA-Z_][a-zA-Z0-9_]*",
                form = "letters, digits and underscores, without a digit at the start",
                about = "Metric name prefix.")
        String prefix,

        @Setting(value = "{}", about = "Labels of every metric, such as {region: eu, tier: gold}.")
        Map<String, String> labels,

        @Setting(value = "true", about = "Include host CPU, memory and disk metrics.")
        boolean host,

        @Setting(
                value = "100",
                range = "0..10000",
                about = "Cardinality limit: the number of queues, rooms and groups with their own metrics; the "
                        + "rest are added up as 'other'.")
        int namesMax) {}
