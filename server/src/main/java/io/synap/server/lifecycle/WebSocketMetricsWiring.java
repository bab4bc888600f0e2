package io.synap.server.lifecycle;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.metrics.WebSocketCounters;
import io.synap.server.transport.websocket.WebSocketMetricsRecorder;

/** Counts the WebSockets of one event loop. Confined to that loop. */
record WebSocketMetricsWiring(WebSocketCounters counters) implements WebSocketMetricsRecorder {
    @Override
    public void opened() {
        counters.opened();
    }

    @Override
    public void closed(int code) {
        counters.closed(code);
    }

    @Override
    public void received(long messages, long bytes) {
        counters.received(messages, bytes);
    }

    @Override
    public void sent(long messages, long bytes) {
        counters.sent(messages, bytes);
    }

    @Override
    public void subscribed(String kind) {
        counters.subscriptions(kind, 1);
    }

    @Override
    public void unsubscribed(String kind) {
        counters.subscriptions(kind, -1);
    }

    @Override
    public void refused(ErrorCode code) {
        counters.refused(code);
    }

    @Override
    public void slowConsumer() {
        counters.slowConsumer();
    }
}
