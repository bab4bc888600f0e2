package io.synap.server.cluster.forwarding;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.MemberLinks.Event;

/** Metrics of a member or spare that serves its own clients. Thread-safe. */
public record MemberLinkMetrics(MemberLinks links) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "cluster_links",
                "Member links that are up: one on a follower, one for each other node on the leader.",
                points -> points.add(links.asLeader().links().size()
                        + links.asMember().links().size()));
        count(families, Event.FENCE, "cluster_fences_total", "Waits of logins, subscriptions and reads for a fence.");
        count(families, Event.FORWARDED, "cluster_requests_forwarded_total", "WebSocket requests sent to a leader.");
        count(
                families,
                Event.REPEATED,
                "cluster_requests_repeated_total",
                "WebSocket requests repeated after a failover.");
        count(
                families,
                Event.LOST,
                "cluster_requests_lost_total",
                "WebSocket requests whose outcome a failover left unknown.");
        count(families, Event.RESUBSCRIBED, "cluster_resubscriptions_total", "Subscriptions moved to another leader.");
    }

    private void count(MetricFamilies families, Event event, String name, String help) {
        families.counter(name, help, points -> points.add(links.counter(event).sum()));
    }
}
