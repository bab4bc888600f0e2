package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueCounter;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.HashSlots;
import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The metrics of queues. Confined to the scraping thread. */
public final class QueueMetrics implements MetricSource {
    private static final int PRIORITIES = 10;
    /** Maximum number of queues that are read in one acquisition of a shard's lock. */
    private static final int QUEUES_PER_STEP = 32;

    private final DataNode node;
    private final ShardAccessor access;
    private final BoundedLabelValues queueLabels;

    public QueueMetrics(DataNode node, BoundedLabelValues queueLabels) {
        this.node = node;
        this.access = node.newMetricsAccessor();
        this.queueLabels = queueLabels;
    }

    @Override
    public void collect(MetricFamilies families) {
        Map<String, Totals> sums = new TreeMap<>();
        forEachQueue(queue -> sums.computeIfAbsent(queueLabels.label(queue.nameText()), _ -> new Totals())
                .add(queue, access.now()));
        families.gauge("events_in_queue", "Messages of all queues that are ready, delayed or leased.", points -> {
            points.add(sums.values().stream().mapToLong(Totals::depth).sum());
        });
        gauge(families, sums, "queue_depth", "Messages that are ready, delayed or leased.", Totals::depth);
        families.gauge("queue_depth_by_priority", "Messages that can be received, by priority.", points -> {
            sums.forEach((label, sum) -> {
                for (int priority = 0; priority < PRIORITIES; priority++) {
                    points.add(sum.readyByPriority[priority], "queue", label, "priority", Integer.toString(priority));
                }
            });
        });
        gauge(
                families,
                sums,
                "queue_delayed_messages",
                "Messages that wait for their time or for an older one with the same ordering key.",
                sum -> sum.delayed);
        gauge(families, sums, "queue_in_flight_messages", "Messages that consumers hold.", sum -> sum.leased);
        gauge(families, sums, "queue_dlq_messages", "Dead letters.", sum -> sum.deadLetters);
        gauge(families, sums, "queue_consumers", "Consumers that have messages in flight.", sum -> sum.consumers);
        gauge(
                families,
                sums,
                "queue_oldest_message_age_seconds",
                "The longest time for which a message has been ready; 0 if none is ready.",
                sum -> sum.oldestMillis / 1000.0);
        families.gauge(
                "queue_memory_bytes",
                "Memory of all queues, as counted for memory.max.",
                points -> points.add(usedBytes()));
        chartCounter(families, sums, "queue_published", sum -> sum.published);
        chartCounter(families, sums, "queue_acked", sum -> sum.acked);
        chartCounter(families, sums, "queue_dead_lettered", sum -> sum.deadLettered);
    }

    private static void chartCounter(
            MetricFamilies families, Map<String, Totals> sums, String name, ToDoubleFunction<Totals> value) {
        families.chartCounter(
                name, points -> sums.forEach((label, sum) -> points.add(value.applyAsDouble(sum), "queue", label)));
    }

    private void forEachQueue(Consumer<QueueStatsSnapshot> action) {
        access.refreshClockAndBudget();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            byte @Nullable [] after = null;
            List<QueueStatsSnapshot> page;
            do {
                page = page(shard, after);
                page.forEach(action);
                after = page.isEmpty() ? null : page.getLast().name();
            } while (page.size() == QUEUES_PER_STEP);
        }
    }

    private List<QueueStatsSnapshot> page(int shard, byte @Nullable [] after) {
        List<QueueStatsSnapshot> page = new ArrayList<>(QUEUES_PER_STEP);
        try {
            for (Queue queue : access.openShardOrPlaceholder(shard).queues().queuesAfter(after)) {
                if (page.size() == QUEUES_PER_STEP) {
                    break;
                }
                page.add(QueueStatsSnapshot.of(queue));
            }
        } finally {
            access.close();
        }
        return page;
    }

    private long usedBytes() {
        long bytes = 0;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            bytes += node.engine().shard(shard).queues().usedBytes();
        }
        return bytes;
    }

    private static void gauge(
            MetricFamilies families,
            Map<String, Totals> sums,
            String name,
            String help,
            ToDoubleFunction<Totals> value) {
        families.gauge(
                name,
                help,
                points -> sums.forEach((label, sum) -> points.add(value.applyAsDouble(sum), "queue", label)));
    }

    /** The sums of all queues that share a label. */
    private static final class Totals {
        private final long[] readyByPriority = new long[PRIORITIES];
        private long published;
        private long acked;
        private long deadLettered;
        private long delayed;
        private long leased;
        private long deadLetters;
        private long consumers;
        private long oldestMillis;

        void add(QueueStatsSnapshot queue, long now) {
            for (int priority = 0; priority < readyByPriority.length; priority++) {
                readyByPriority[priority] += queue.readyByPriority().get(priority);
            }
            published += queue.counter(QueueCounter.PUBLISHED);
            acked += queue.counter(QueueCounter.ACKED);
            deadLettered += queue.counter(QueueCounter.DEAD_LETTERED);
            delayed += queue.count(QueueMessageState.DELAYED) + queue.count(QueueMessageState.WAITING);
            leased += queue.count(QueueMessageState.LEASED);
            deadLetters += queue.count(QueueMessageState.DEAD);
            consumers += queue.consumers();
            oldestMillis = Math.max(oldestMillis, queue.oldestReadyAgeMillis(now));
        }

        long depth() {
            long depth = delayed + leased;
            for (long ready : readyByPriority) {
                depth += ready;
            }
            return depth;
        }
    }
}
