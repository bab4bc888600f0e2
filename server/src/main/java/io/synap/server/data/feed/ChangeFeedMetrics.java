package io.synap.server.data.feed;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;

/** Metrics of the change feed. Stateless. */
public record ChangeFeedMetrics(ChangeFeed feed) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "feed_subscribers",
                "Readers of the change feed, including waiting requests.",
                points -> points.add(feed.subscriberCount()));
        families.gauge(
                "feed_lag_operations",
                "Operations that the slowest reader of the change feed has not received.",
                points -> points.add(feed.lagOperations()));
        families.counter(
                "feed_changes_total",
                "Changes that were sent, counted for each subscriber.",
                points -> points.add(feed.sentChangeCount()));
        families.counter(
                "feed_gaps_total",
                "How often a reader missed changes that were no longer stored.",
                points -> points.add(feed.gapCount()));
    }
}
