package io.synap.server.cluster.replica;

import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicaStatus;
import io.synap.replication.replica.ReplicationLag;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.ReplicationRole;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Replication metrics. Stateless. Their label cardinality is bounded, because the number of replicas and the length of
 * their names are limited.
 */
public record ReplicationMetrics(ReplicationService replication) implements MetricSource {
    private static final double MILLIS_PER_SECOND = 1000;

    @Override
    public void collect(MetricFamilies families) {
        ReplicationStatusReport state = replication.state();
        families.gauge("replication_role", "1 for the role of this server, 0 for the others.", points -> {
            for (ReplicationRole role : ReplicationRole.values()) {
                points.add(role == state.role() ? 1 : 0, "role", role.name().toLowerCase(Locale.ROOT));
            }
        });
        families.gauge(
                "replication_offset",
                "Number of operations in the data of this server. A replica that has everything has as many as its"
                        + " primary.",
                points -> points.add(state.operations()));
        PrimaryStatus primary = state.primary();
        if (primary != null) {
            families.gauge(
                    "replication_primary_connected",
                    "Whether this replica receives data from its primary.",
                    points -> points.add(primary.stage() == PrimaryStatus.Stage.CONNECTING ? 0 : 1));
            families.counter(
                    "replication_operations_total",
                    "Operations that were sent to replicas, or applied from the primary.",
                    points ->
                            points.add(replication.appliedOperationCount(), "operation", "apply", "status", "success"));
        }
        HistoryFileRepair repair = replication.historyFileRepair();
        if (repair != null) {
            families.counter(
                    "history_repairs_total",
                    "Missing or damaged history files that were fetched from another server, and failed attempts.",
                    points -> {
                        points.add(repair.repairedFiles(), "status", "success");
                        points.add(repair.failedAttempts(), "status", "failed");
                    });
        }
        ReplicaRegistry replicas = replication.replicas();
        if (replicas != null) {
            collect(families, replicas);
            collectLags(families, state);
        }
    }

    private static void collect(MetricFamilies families, ReplicaRegistry replicas) {
        families.gauge(
                "replication_connected_replicas",
                "Replicas that are connected to this server.",
                points -> points.add(replicas.connectedCount()));
        families.counter(
                "replication_operations_total",
                "Operations that were sent to replicas, or applied from the primary.",
                points -> points.add(replicas.sentOperations(), "operation", "send", "status", "success"));
        families.counter(
                "replication_bytes_total",
                "Bytes that were sent to replicas.",
                points -> points.add(replicas.sentBytes()));
        families.counter("replication_copies_total", "Full syncs to replicas, by outcome.", points -> {
            points.add(replicas.fullSyncs(), "status", "success");
            points.add(replicas.failedFullSyncs(), "status", "failed");
        });
    }

    private static void collectLags(MetricFamilies families, ReplicationStatusReport state) {
        addLagGauge(
                families,
                state,
                "operations",
                "Operations that a connected replica has not applied.",
                ReplicationLag::operations);
        addLagGauge(families, state, "bytes", "Log bytes that a replica has not applied.", ReplicationLag::bytes);
        addLagGauge(
                families,
                state,
                "seconds",
                "Age of the oldest operation that a replica has not applied.",
                lag -> lag.millis() / MILLIS_PER_SECOND);
    }

    private static void addLagGauge(
            MetricFamilies families,
            ReplicationStatusReport state,
            String unit,
            String help,
            ToDoubleFunction<ReplicationLag> value) {
        families.gauge("replication_lag_" + unit, help, points -> {
            for (ReplicaStatus replica : state.replicas()) {
                if (replica.stage() != ReplicaStatus.Stage.AWAY) {
                    points.add(value.applyAsDouble(replica.applied()), "replica_id", replica.name());
                }
            }
        });
    }
}
