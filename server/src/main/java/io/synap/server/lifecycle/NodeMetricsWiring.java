package io.synap.server.lifecycle;

import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.ResourceMetricFamily;
import io.synap.server.core.durability.PersistenceMetrics;
import io.synap.server.core.metrics.EventLoopLagMetrics;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.node.SessionMetrics;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.tiering.HistoryMetrics;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.feed.ChangeFeedMetrics;
import io.synap.server.data.kv.KeyspaceMetrics;
import io.synap.server.data.queue.QueueMetrics;
import io.vertx.core.Vertx;

/** Registers the metrics of a node's data and event loops. Stateless. */
final class NodeMetricsWiring {
    private NodeMetricsWiring() {}

    static void register(
            MetricSourceRegistry telemetry,
            NodeStorage storage,
            ExpirySweeper expiry,
            ChangeFeed changes,
            CommandMetrics commandMetrics,
            Vertx vertx) {
        telemetry.add(new ServerInfoMetrics(storage.node()));
        telemetry.add(new KeyspaceMetrics(storage.node(), expiry));
        telemetry.add(new PersistenceMetrics(storage.persistence()));
        telemetry.add(new HistoryMetrics(storage.node()));
        telemetry.add(new QueueMetrics(storage.node(), commandMetrics.names(ResourceMetricFamily.QUEUE)));
        telemetry.add(new EventLoopLagMetrics(VertxInternals.eventLoops(vertx)));
        telemetry.add(new ChangeFeedMetrics(changes));
        telemetry.add(new SessionMetrics(storage.engine()));
    }
}
