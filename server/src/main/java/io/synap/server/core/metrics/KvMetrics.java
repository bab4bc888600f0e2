package io.synap.server.core.metrics;

import io.synap.protocol.HashSlots;
import org.jspecify.annotations.Nullable;

/** The metrics of the key-value store, summed over the event loops. Thread-safe. */
final class KvMetrics implements MetricSource {
    final PerEventLoopMetrics<KvCounters> counters = new PerEventLoopMetrics<>(KvCounters::new);
    final PerEventLoopMetrics<KvTimer> timers = new PerEventLoopMetrics<>(KvTimer::new);
    private volatile @Nullable KvGauges gauges;

    void watch(KvGauges store) {
        gauges = store;
    }

    long total(KvOperationLabel command, KvStatusLabel outcome) {
        return counters.sum(ofLoop -> ofLoop.get(command, outcome));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter("kv_operations_total", "Key-value operations.", this::collectOperations);
        families.histogram(
                "kv_operation_duration_seconds",
                "Duration of key-value operations; in pipelined batches, the mean.",
                points -> {
                    for (KvOperationLabel command : KvOperationLabel.values()) {
                        points.add(durations(command), "operation", command.label());
                    }
                });
        KvGauges store = gauges;
        if (store != null) {
            collectStore(families, store);
        }
    }

    private void collectOperations(MetricFamilies.Points<Number> points) {
        for (KvOperationLabel command : KvOperationLabel.values()) {
            for (KvStatusLabel outcome : KvStatusLabel.values()) {
                long count = total(command, outcome);
                if (count > 0) {
                    points.add(count, "operation", command.label(), "status", outcome.label());
                }
            }
        }
    }

    Histogram durations(KvOperationLabel command) {
        Histogram sum = Histogram.ofOperations();
        timers.forEach(timer -> sum.add(timer.of(command)));
        return sum;
    }

    private static void collectStore(MetricFamilies families, KvGauges store) {
        families.gauge("kv_keys_total", "Keys by shard.", points -> {
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                points.add(store.keys(shard), "shard", Integer.toString(shard));
            }
        });
        families.gauge(
                "kv_memory_bytes",
                "Memory of the store: used, reserved and maximum; messages are everything except keys.",
                points -> {
                    points.add(store.usedBytes(), "type", "used");
                    points.add(store.reservedBytes(), "type", "reserved");
                    points.add(store.maxBytes(), "type", "max");
                    points.add(store.messagesBytes(), "type", "messages");
                    points.add(store.messagesMaxBytes(), "type", "messages_max");
                });
    }
}
