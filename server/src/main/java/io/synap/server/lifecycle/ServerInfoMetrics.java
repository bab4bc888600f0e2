package io.synap.server.lifecycle;

import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;

/** Metrics for the server's version, its clock, its active users and its log output. Thread-safe. */
record ServerInfoMetrics(DataNode node) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "build_info",
                "1, with the server's version.",
                points -> points.add(1, "version", ServerVersion.current()));
        families.gauge(
                "clock_timestamp_seconds",
                "The Unix time by which this server converts the times of clients; on a member, the cluster clock.",
                points -> points.add(
                        (node.time().currentClientOffsetMillis() + node.time().now()) / 1000.0));
        families.gauge(
                "users_active",
                "Different users with an open connection.",
                points -> points.add(node.clients().users()));
        families.counter(
                "log_lines_total",
                "Lines of the server's log, by whether the output has accepted them or they were dropped.",
                points -> {
                    points.add(LoggingSetup.counts().written(), "status", "success");
                    points.add(LoggingSetup.counts().dropped(), "status", "dropped");
                });
    }
}
