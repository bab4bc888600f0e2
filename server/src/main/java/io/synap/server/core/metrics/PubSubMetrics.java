package io.synap.server.core.metrics;

import org.jspecify.annotations.Nullable;

/** The metrics of pub/sub, summed over the event loops. Thread-safe. */
final class PubSubMetrics implements MetricSource {
    private final BoundedLabelValues names;
    final PerEventLoopMetrics<ChannelCounters> counters;
    private volatile @Nullable PubSubGauges gauges;

    PubSubMetrics(BoundedLabelValues names) {
        this.names = names;
        this.counters = new PerEventLoopMetrics<>(() -> new ChannelCounters(names));
    }

    void watch(PubSubGauges hub) {
        gauges = hub;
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
        PubSubGauges hub = gauges;
        if (hub != null) {
            collect(families, hub);
        }
    }

    private void collect(MetricFamilies families, PubSubGauges hub) {
        families.counter(
                "pubsub_operations_total",
                "Operations on pub/sub.",
                points -> hub.operations((operation, status, count) -> {
                    if (count > 0) {
                        points.add(count, "operation", operation, "status", status);
                    }
                }));
        families.gauge(
                "pubsub_subscriptions",
                "Subscriptions by channel; those to patterns are counted as other.",
                points -> subscriptions(points, hub));
        families.counter(
                "pubsub_deliveries_total",
                "Messages delivered to subscribers.",
                points -> points.add(hub.deliveries()));
        families.counter(
                "pubsub_dropped_total",
                "Messages that did not reach a subscriber.",
                points -> hub.dropped((reason, count) -> points.add(count, "reason", reason)));
        families.counter(
                "pubsub_slow_consumers_total",
                "Subscribers that read too slowly.",
                points -> points.add(hub.slowConsumers()));
    }

    private void subscriptions(MetricFamilies.Points<Number> points, PubSubGauges hub) {
        long[] bySlot = new long[names.slotCount()];
        hub.channels((channel, count) -> bySlot[names.slotOf(channel)] += count);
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
