package io.synap.server.transport.http;

import io.synap.server.core.tracing.RequestSpan;
import org.jspecify.annotations.Nullable;

/**
 * Counts requests and connections. Each event loop requests its own counters and is the only one to write them, so they
 * need no lock.
 */
public interface HttpMetricsRecorder {
    /** Counts the requests of one route. Confined to one event loop. */
    interface RouteCounter {
        /** @param span null if the request is not traced */
        void done(int status, long nanos, long requestBytes, long responseBytes, @Nullable RequestSpan span);
    }

    /** The counter of a route, by its template. */
    RouteCounter route(String method, String template);

    void connectionOpened();

    void connectionClosed();

    /** Counts nothing. */
    HttpMetricsRecorder NONE = new HttpMetricsRecorder() {
        @Override
        public RouteCounter route(String method, String template) {
            return (status, nanos, requestBytes, responseBytes, span) -> {};
        }

        @Override
        public void connectionOpened() {}

        @Override
        public void connectionClosed() {}
    };
}
