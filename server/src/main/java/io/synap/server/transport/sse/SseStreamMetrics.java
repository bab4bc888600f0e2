package io.synap.server.transport.sse;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of server-sent events. Thread-safe. */
public final class SseStreamMetrics implements MetricSource {
    private final LongAdder active = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder slowConsumers = new LongAdder();

    void opened() {
        active.increment();
    }

    void closed() {
        active.decrement();
    }

    void recordSent(int events) {
        sent.add(events);
    }

    /** Counts a client that was disconnected because it did not read its events. */
    void recordSlowConsumer() {
        slowConsumers.increment();
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "sse_connections_active",
                "Open connections for server-sent events.",
                points -> points.add(active.sum()));
        families.counter("sse_events_sent_total", "Server-sent events.", points -> points.add(sent.sum()));
        families.counter(
                "sse_slow_consumers_total",
                "Clients disconnected because they did not read their server-sent events.",
                points -> points.add(slowConsumers.sum()));
    }
}
