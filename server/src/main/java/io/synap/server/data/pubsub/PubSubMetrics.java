package io.synap.server.data.pubsub;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;

/** The metrics of pub/sub, summed over the event loops. Thread-safe. */
final class PubSubMetrics implements MetricSource {
    private final BoundedLabelValues topicLabels;
    final PerEventLoopMetrics<ChannelCounters> counters;
    private final PubSubService pubSub;

    PubSubMetrics(PubSubService pubSub, BoundedLabelValues topicLabels) {
        this.pubSub = pubSub;
        this.topicLabels = topicLabels;
        this.counters = new PerEventLoopMetrics<>(() -> new ChannelCounters(topicLabels));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter("pubsub_messages_total", "Messages published.", points -> {
            int used = topicLabels.usedSlots();
            for (int slot = 0; slot < used; slot++) {
                int counterIndex = slot;
                long count = counters.sum(loopCounters -> loopCounters.get(counterIndex));
                if (count > 0) {
                    points.add(count, "topic", topicLabels.label(slot));
                }
            }
        });
        families.histogram(
                "websocket_broadcast_duration_seconds",
                "Time from the delivery of messages to the subscribers of an event loop until they are written, over"
                        + " all protocols.",
                points -> counters.forEach(loopCounters -> points.add(loopCounters.broadcasts())));
        families.counter("pubsub_operations_total", "Operations on pub/sub.", points -> {
            addOperations(points, "publish", "success", pubSub.publishedCount());
            addOperations(points, "subscribe", "success", pubSub.subscribedCount());
            addOperations(points, "subscribe", "error", pubSub.refusedSubscriptionCount());
            addOperations(points, "unsubscribe", "success", pubSub.unsubscribedCount());
        });
        families.gauge(
                "pubsub_subscriptions",
                "Subscriptions by channel; those to patterns are counted as other.",
                this::subscriptions);
        families.counter(
                "pubsub_deliveries_total",
                "Messages delivered to subscribers.",
                points -> points.add(pubSub.deliveryCount()));
        families.counter("pubsub_dropped_total", "Messages that did not reach a subscriber.", points -> {
            for (MessageDropReason reason : MessageDropReason.values()) {
                points.add(pubSub.droppedCount(reason), "reason", reason.label());
            }
        });
        families.counter(
                "pubsub_slow_consumers_total",
                "Subscribers that read too slowly.",
                points -> points.add(pubSub.slowConsumerCount()));
    }

    private static void addOperations(
            MetricFamilies.Points<Number> points, String operation, String status, long count) {
        if (count > 0) {
            points.add(count, "operation", operation, "status", status);
        }
    }

    private void subscriptions(MetricFamilies.Points<Number> points) {
        long[] bySlot = new long[topicLabels.slotCount()];
        pubSub.forEachChannel((channel, count) -> bySlot[topicLabels.slotOf(channel)] += count);
        long remaining = pubSub.subscriptionCount();
        for (int slot = BoundedLabelValues.OTHER + 1; slot < bySlot.length; slot++) {
            if (bySlot[slot] > 0) {
                points.add(bySlot[slot], "topic", topicLabels.label(slot));
                remaining -= bySlot[slot];
            }
        }
        points.add(Math.max(0, remaining), "topic", topicLabels.label(BoundedLabelValues.OTHER));
    }
}
