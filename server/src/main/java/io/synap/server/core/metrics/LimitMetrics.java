package io.synap.server.core.metrics;

import io.synap.server.core.limit.LimitHitCounter;

/** Counts of limit hits. Stateless. */
final class LimitMetrics implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                "limits_reached_total",
                "Requests refused or connections closed because of a limit, by limit.",
                points -> {
                    for (LimitHitCounter limit : LimitHitCounter.values()) {
                        points.add(limit.count(), "limit", limit.label());
                    }
                });
    }
}
