package io.synap.extension.metrics;

import java.util.SortedMap;

/** An alert on a metric of the server, for Sentry. Immutable. */
public record FiringAlert(
        String project, String rule, String severity, SortedMap<String, String> labels, double value, String summary) {}
