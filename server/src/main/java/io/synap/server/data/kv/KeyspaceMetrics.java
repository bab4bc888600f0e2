package io.synap.server.data.kv;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExpirySweeper;

/** The keys and the memory of a node. Thread-safe; values may be slightly outdated. */
public record KeyspaceMetrics(DataNode node, ExpirySweeper expiry) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        StorageEngine engine = node.engine();
        families.gauge("kv_keys_total", "Keys by shard.", points -> {
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                points.add(
                        engine.shard(shard).isServed() ? engine.shard(shard).keyCount() : 0,
                        "shard",
                        Integer.toString(shard));
            }
        });
        families.gauge(
                "kv_memory_bytes",
                "Memory of the store: used, reserved and maximum; messages are everything except keys.",
                points -> {
                    points.add(engine.usedBytes(), "type", "used");
                    points.add(engine.reservedBytes(), "type", "reserved");
                    points.add(node.budget().maxBytes(), "type", "max");
                    points.add(node.budget().effectiveMaxBytes(), "type", "max_effective");
                    points.add(engine.nonKeyBytes(), "type", "messages");
                    points.add(node.budget().messagingMaxBytes(), "type", "messages_max");
                });
        families.counter(
                "kv_evicted_keys_total",
                "Keys evicted because memory was full.",
                points -> points.add(node.evictedKeys()));
        families.counter(
                "expired_total",
                "Keys, messages and other items that have expired.",
                points -> points.add(expiry.expired()));
    }
}
