package io.synap.server.transport.websocket;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.PerEventLoopMetrics;
import io.synap.server.core.metrics.RequestMetricSource;
import io.synap.server.transport.websocket.WebSocketCounters.Counter;
import java.util.Map;
import java.util.TreeMap;

/** The metrics of WebSockets, summed over the event loops. Thread-safe. */
public final class WebSocketMetrics implements RequestMetricSource {
    private final PerEventLoopMetrics<WebSocketCounters> counters = new PerEventLoopMetrics<>(WebSocketCounters::new);

    /** Creates and registers the counters of an event loop. */
    public WebSocketCounters newCounters() {
        return counters.add();
    }

    @Override
    public long requests() {
        return sum(Counter.MESSAGES_RECEIVED);
    }

    @Override
    public long faults() {
        return sum(Counter.UNAVAILABLE);
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "websocket_connections_active",
                "Open WebSockets.",
                points -> points.add(counters.sum(
                        loopCounters -> loopCounters.get(Counter.OPENED) - loopCounters.get(Counter.CLOSED))));
        families.counter(
                "websocket_connections_opened_total",
                "WebSockets that were opened.",
                points -> points.add(sum(Counter.OPENED)));
        families.counter(
                "websocket_closed_total",
                "WebSockets that were closed, by code; 1006 without a close frame, 0 for codes after the first"
                        + " hundred.",
                points -> byCode().forEach((code, count) -> points.add(count, "code", Integer.toString(code))));
        families.counter(
                "websocket_messages_sent_total",
                "Replies and events sent over WebSockets.",
                points -> points.add(sum(Counter.MESSAGES_SENT)));
        families.counter(
                "websocket_messages_received_total",
                "Messages received over WebSockets.",
                points -> points.add(sum(Counter.MESSAGES_RECEIVED)));
        families.counter("websocket_bytes_total", "Bytes of WebSockets; those sent before compression.", points -> {
            points.add(sum(Counter.BYTES_RECEIVED), "direction", "received");
            points.add(sum(Counter.BYTES_SENT), "direction", "sent");
        });
        families.gauge(
                "websocket_subscriptions",
                "Subscriptions on WebSockets by kind.",
                points -> byKind().forEach((kind, count) -> points.add(count, "kind", kind)));
        families.counter(
                "websocket_slow_consumers_total",
                "Connections and subscriptions closed because the client read too slowly.",
                points -> points.add(sum(Counter.SLOW_CONSUMERS)));
    }

    private long sum(Counter counter) {
        return counters.sum(loopCounters -> loopCounters.get(counter));
    }

    private Map<Integer, Long> byCode() {
        Map<Integer, Long> totals = new TreeMap<>();
        counters.forEach(
                loopCounters -> loopCounters.forEachCode((code, count) -> totals.merge(code, count, Long::sum)));
        return totals;
    }

    private Map<String, Long> byKind() {
        Map<String, Long> totals = new TreeMap<>();
        counters.forEach(
                loopCounters -> loopCounters.forEachKind((kind, count) -> totals.merge(kind, count, Long::sum)));
        return totals;
    }
}
