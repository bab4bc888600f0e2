package io.synap.server.core.node;

import io.synap.engine.StorageEngine;
import io.synap.engine.session.IdempotencySessionStore;
import io.synap.protocol.HashSlots;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.function.ToLongFunction;

/** Metrics of idempotency sessions. Stateless. */
public record SessionMetrics(StorageEngine engine) implements MetricSource {
    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "sessions",
                "Client sessions, counted in each shard to which they have written.",
                points -> points.add(sum(IdempotencySessionStore::count)));
        families.gauge(
                "session_bytes",
                "Bytes that the results of sessions take; part of the used memory.",
                points -> points.add(sum(IdempotencySessionStore::usedBytes)));
        families.counter(
                "session_repeats_total",
                "Retried requests that were served from stored results.",
                points -> points.add(sum(IdempotencySessionStore::retries)));
    }

    private long sum(ToLongFunction<IdempotencySessionStore> statistic) {
        long sum = 0;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            sum += statistic.applyAsLong(engine.shard(shard).sessions());
        }
        return sum;
    }
}
