package io.synap.server.transport.sse;

/** Counts streams of server-sent events. Thread-safe. */
public interface SseMetricsRecorder {
    void opened();

    void closed();

    void sent(int events);

    /** A client was disconnected because it did not read its events. */
    void slow();

    /** Counts nothing. */
    SseMetricsRecorder NONE = new SseMetricsRecorder() {
        @Override
        public void opened() {}

        @Override
        public void closed() {}

        @Override
        public void sent(int events) {}

        @Override
        public void slow() {}
    };
}
