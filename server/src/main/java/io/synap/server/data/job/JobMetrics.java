package io.synap.server.data.job;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageState;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of jobs, which only a primary counts. Thread-safe. */
final class JobMetrics implements MetricSource {
    /** This type is reported even with a count of 0, so that the metrics exist before the first job. */
    private static final String ALWAYS_REPORTED_TYPE = BuiltInJobType.HEALTH_CHECK.name();

    private record TypeCounters(Map<JobStatus, LongAdder> ended, Histogram durations) {}

    private final DataNode node;
    private final Map<String, TypeCounters> byType = new ConcurrentHashMap<>();

    /** Guarded by this. */
    private final ShardAccessor access;

    JobMetrics(DataNode node) {
        this.node = node;
        this.access = node.newMetricsAccessor();
    }

    /** @param millis the duration of the last attempt; negative if the job has never started */
    void recordEnd(String type, JobStatus status, long millis) {
        TypeCounters counters =
                byType.computeIfAbsent(type, _ -> new TypeCounters(new ConcurrentHashMap<>(), Histogram.ofWork()));
        counters.ended().computeIfAbsent(status, _ -> new LongAdder()).increment();
        if (millis >= 0) {
            counters.durations().record(millis);
        }
    }

    @Override
    public void collect(MetricFamilies families) {
        Map<String, Long> waiting = waitingByType();
        // This drops the series of deleted types.
        byType.keySet().retainAll(waiting.keySet());
        families.counter("jobs_processed_total", "Jobs that have ended, by type and status.", points -> {
            points.add(0, "type", ALWAYS_REPORTED_TYPE, "status", JobStatus.COMPLETED.text());
            byType.forEach((type, counters) -> counters.ended()
                    .forEach((status, count) -> points.add(count, "type", type, "status", status.text())));
        });
        families.gauge("jobs_waiting_in_queue", "Jobs that wait for a worker, a delay or a retry.", points -> {
            points.add(0, "type", ALWAYS_REPORTED_TYPE);
            if (node.role() == ReplicationRole.PRIMARY) {
                waiting.forEach((type, count) -> points.add(count, "type", type));
            }
        });
        families.sparseHistogram(
                "job_processing_duration_seconds",
                "Duration of the last attempt of each job.",
                points -> byType.forEach((type, counters) -> points.add(counters.durations(), "type", type)));
    }

    private synchronized Map<String, Long> waitingByType() {
        Map<String, Long> waiting = new TreeMap<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            try {
                Shard locked = access.openShardOrPlaceholder(shard);
                for (String prefix : List.of(JobStorageNames.PREFIX, JobStorageNames.TAGGED_QUEUE_START)) {
                    JobQueues.forEachQueue(locked, prefix, (type, queue) -> addWaiting(waiting, type, queue));
                }
            } finally {
                access.close();
            }
        }
        return waiting;
    }

    private static void addWaiting(Map<String, Long> waiting, String type, Queue queue) {
        if (JobHandler.of(queue) != JobHandler.NONE) {
            waiting.put(type, queue.depth() - queue.count(QueueMessageState.LEASED));
        }
    }
}
