package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.metrics.PerEventLoopMetrics;

/** The events appended to rooms, summed over the event loops. Thread-safe. */
final class StreamEventMetrics implements MetricSource {
    /** The maximum number of types with their own label; every room can have all of them. */
    static final int TYPES_MAX = 50;

    private final BoundedLabelValues rooms;
    private final BoundedLabelValues types = new BoundedLabelValues(TYPES_MAX);
    final PerEventLoopMetrics<StreamEventCounters> counters;

    StreamEventMetrics(BoundedLabelValues rooms) {
        this.rooms = rooms;
        this.counters = new PerEventLoopMetrics<>(() -> new StreamEventCounters(rooms, types));
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                "stream_events_total",
                "Events appended to rooms; event_type is empty for events without a type.",
                points -> {
                    int roomCount = rooms.usedSlots();
                    int typeCount = types.usedSlots();
                    for (int room = 0; room < roomCount; room++) {
                        for (int type = 0; type < typeCount; type++) {
                            collect(points, room, type);
                        }
                    }
                });
    }

    private void collect(MetricFamilies.Points<Number> points, int room, int type) {
        long count = counters.sum(ofLoop -> ofLoop.get(room, type));
        if (count > 0) {
            points.add(count, "room", rooms.label(room), "event_type", types.label(type));
        }
    }
}
