package io.synap.server.transport.websocket;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.PerEventLoopMetrics;
import io.synap.server.core.metrics.TrafficSource;
import java.util.Map;
import java.util.TreeMap;

/** The metrics of WebSockets, summed over the event loops. Thread-safe. */
public final class WebSocketMetrics implements TrafficSource {
    private final PerEventLoopMetrics<WebSocketCounters> counters = new PerEventLoopMetrics<>(WebSocketCounters::new);

    /** Counters for one more event loop. */
    public WebSocketCounters newCounters() {
        return counters.add();
    }

    @Override
    public long requests() {
        return counters.sum(WebSocketCounters::messagesReceived);
    }

    @Override
    public long faults() {
        return counters.sum(WebSocketCounters::unavailable);
    }

    @Override
    public void collect(MetricFamilies families) {
        families.gauge(
                "websocket_connections_active",
                "Open WebSockets.",
                points -> points.add(counters.sum(WebSocketCounters::open)));
        families.counter(
                "websocket_connections_opened_total",
                "WebSockets that were opened.",
                points -> points.add(counters.sum(WebSocketCounters::openedInAll)));
        families.counter(
                "websocket_closed_total",
                "WebSockets that were closed, by code; 1006 without a close frame, 0 for codes after the first"
                        + " hundred.",
                points -> byCode().forEach((code, count) -> points.add(count, "code", Integer.toString(code))));
        families.counter(
                "websocket_messages_sent_total",
                "Answers and events sent over WebSockets.",
                points -> points.add(counters.sum(WebSocketCounters::messagesSent)));
        families.counter(
                "websocket_messages_received_total",
                "Messages received over WebSockets.",
                points -> points.add(counters.sum(WebSocketCounters::messagesReceived)));
        families.counter("websocket_bytes_total", "Bytes of WebSockets; those sent before compression.", points -> {
            points.add(counters.sum(WebSocketCounters::bytesReceived), "direction", "received");
            points.add(counters.sum(WebSocketCounters::bytesSent), "direction", "sent");
        });
        families.gauge(
                "websocket_subscriptions",
                "Subscriptions on WebSockets by kind.",
                points -> byKind().forEach((kind, count) -> points.add(count, "kind", kind)));
        families.counter(
                "websocket_slow_consumers_total",
                "Connections and subscriptions closed because the client read too slowly.",
                points -> points.add(counters.sum(WebSocketCounters::slowConsumers)));
    }

    private Map<Integer, Long> byCode() {
        Map<Integer, Long> all = new TreeMap<>();
        counters.forEach(ofLoop -> ofLoop.forEachCode((code, count) -> all.merge(code, count, Long::sum)));
        return all;
    }

    private Map<String, Long> byKind() {
        Map<String, Long> all = new TreeMap<>();
        counters.forEach(ofLoop -> ofLoop.forEachKind((kind, count) -> all.merge(kind, count, Long::sum)));
        return all;
    }
}
