package io.synap.server.cluster.sharding;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** Counts the RPCs and hints that this member receives from other shard groups. Thread-safe. */
final class ShardGroupTrafficMetrics implements MetricSource {
    private record Counters(LongAdder rpcs, LongAdder bytes) {}

    private final Map<String, Counters> byKind = new ConcurrentHashMap<>();
    private final LongSupplier hints;

    ShardGroupTrafficMetrics(LongSupplier hints) {
        this.hints = hints;
    }

    /**
     * Counts a served RPC.
     *
     * @param kind the name of an RPC that has a handler, which bounds the number of labels
     */
    void recordRpc(String kind, long bytes) {
        Counters counters = byKind.computeIfAbsent(kind, _ -> new Counters(new LongAdder(), new LongAdder()));
        counters.rpcs().increment();
        counters.bytes().add(bytes);
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                "cluster_group_rpcs_total",
                "RPCs of other shard groups that this member has answered.",
                points -> byKind.forEach(
                        (kind, counters) -> points.add(counters.rpcs().sum(), "kind", kind)));
        families.counter(
                "cluster_group_rpc_bytes_total",
                "Size of the requests and responses of these RPCs, without the transport's framing.",
                points -> byKind.forEach(
                        (kind, counters) -> points.add(counters.bytes().sum(), "kind", kind)));
        families.counter(
                "cluster_hints_total",
                "Hints of shard groups that this member has received over the grid.",
                points -> points.add(hints.getAsLong()));
    }
}
