package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.SubscriptionMetrics;

/** Counts the WebSockets of one event loop. Confined to that event loop. */
public interface WebSocketMetricsRecorder extends SubscriptionMetrics {
    void opened();

    /** @param code the close code; 1006 without a close frame */
    void closed(int code);

    void received(long messages, long bytes);

    void sent(long messages, long bytes);

    /** Counts a command that was answered with an error. */
    default void refused(ErrorCode code) {}

    /** Counts nothing. */
    WebSocketMetricsRecorder NONE = new WebSocketMetricsRecorder() {
        @Override
        public void opened() {}

        @Override
        public void closed(int code) {}

        @Override
        public void received(long messages, long bytes) {}

        @Override
        public void sent(long messages, long bytes) {}

        @Override
        public void subscribed(String kind) {}

        @Override
        public void unsubscribed(String kind) {}

        @Override
        public void slowConsumer() {}
    };
}
