package io.synap.server.data.pubsub;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;

/** The metrics of pub/sub, summed over the event loops. Thread-safe. */
final class PubSubMetrics implements MetricSource {
    private final BoundedLabelValues names;
    final PerEventLoopMetrics<ChannelCounters> counters;
    private final PubSubService hub;

    PubSubMetrics(PubSubService hub, BoundedLabelValues names) {
        this.hub = hub;
        this.names = names;
        this.counters = new PerEventLoopMetrics<>(() -> new ChannelCounters(names));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter("pubsub_messages_total", "Messages published.", points -> {
            int used = names.usedSlots();
            for (int slot = 0; slot < used; slot++) {
                int place = slot;
                long count = counters.sum(ofLoop -> ofLoop.get(place));
                if (count > 0) {
                    points.add(count, "topic", names.label(slot));
                }
            }
        });
        families.histogram(
                "websocket_broadcast_duration_seconds",
                "Time from the delivery of messages to the subscribers of an event loop until they are written, over"
                        + " all protocols.",
                points -> counters.forEach(ofLoop -> points.add(ofLoop.broadcasts())));
        families.counter("pubsub_operations_total", "Operations on pub/sub.", points -> {
            addOperations(points, "publish", "success", hub.published());
            addOperations(points, "subscribe", "success", hub.subscribed());
            addOperations(points, "subscribe", "error", hub.refused());
            addOperations(points, "unsubscribe", "success", hub.unsubscribed());
        });
        families.gauge(
                "pubsub_subscriptions",
                "Subscriptions by channel; those to patterns are counted as other.",
                this::subscriptions);
        families.counter(
                "pubsub_deliveries_total",
                "Messages delivered to subscribers.",
                points -> points.add(hub.deliveries()));
        families.counter("pubsub_dropped_total", "Messages that did not reach a subscriber.", points -> {
            for (MessageDropReason reason : MessageDropReason.values()) {
                points.add(hub.dropped(reason), "reason", reason.label());
            }
        });
        families.counter(
                "pubsub_slow_consumers_total",
                "Subscribers that read too slowly.",
                points -> points.add(hub.slowConsumers()));
    }

    private static void addOperations(
            MetricFamilies.Points<Number> points, String operation, String status, long count) {
        if (count > 0) {
            points.add(count, "operation", operation, "status", status);
        }
    }

    private void subscriptions(MetricFamilies.Points<Number> points) {
        long[] bySlot = new long[names.slotCount()];
        hub.forEachChannel((channel, count) -> bySlot[names.slotOf(channel)] += count);
        long rest = hub.subscriptions();
        for (int slot = BoundedLabelValues.OTHER + 1; slot < bySlot.length; slot++) {
            if (bySlot[slot] > 0) {
                points.add(bySlot[slot], "topic", names.label(slot));
                rest -= bySlot[slot];
            }
        }
        points.add(Math.max(0, rest), "topic", names.label(BoundedLabelValues.OTHER));
    }
}
