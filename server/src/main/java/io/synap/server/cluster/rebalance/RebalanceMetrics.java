package io.synap.server.cluster.rebalance;

import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.Locale;
import java.util.function.ToLongFunction;

/** The progress of the last rebalance, on the members of group 1. Stateless. */
record RebalanceMetrics(RebalanceStore store, ShardGroupTopology groups) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        if (groups.ownGroup() != ShardGroupTopology.FIRST) {
            return;
        }
        Rebalance last = store.cached();
        families.gauge(
                "cluster_rebalance_running",
                "Whether a rebalance is running.",
                points -> points.add(last.isRunning() ? 1 : 0));
        byState(
                families,
                "cluster_rebalance_moves",
                "Migrations of the last rebalance by their state.",
                state -> last.plan().moves(state).size());
        byState(
                families,
                "cluster_rebalance_bytes",
                "Size of the shards of the last rebalance by the state of their migration.",
                last.plan()::bytes);
    }

    private static void byState(MetricFamilies families, String name, String help, ToLongFunction<MoveState> value) {
        families.gauge(name, help, points -> {
            for (MoveState state : MoveState.values()) {
                points.add(value.applyAsLong(state), "state", state.name().toLowerCase(Locale.ROOT));
            }
        });
    }
}
