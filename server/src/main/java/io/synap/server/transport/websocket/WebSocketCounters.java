package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.SubscriptionMetrics;
import io.synap.server.core.metrics.EventLoopCounters;
import io.synap.server.core.metrics.RequestMetricSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;

/** The counters of WebSockets of one event loop. Written by that loop only; any thread can read it. */
public final class WebSocketCounters implements SubscriptionMetrics {
    enum Counter {
        OPENED,
        CLOSED,
        MESSAGES_RECEIVED,
        BYTES_RECEIVED,
        MESSAGES_SENT,
        BYTES_SENT,
        SLOW_CONSUMERS,
        UNAVAILABLE
    }

    /**
     * The maximum number of distinct close codes that are counted, because clients can choose them. Further codes are
     * counted together.
     */
    private static final int CODES_MAX = 100;

    private static final int OTHER = 0;

    private final EventLoopCounters<Counter> counters = new EventLoopCounters<>(Counter.class);
    private final Map<Integer, LongAdder> closedByCode = new ConcurrentHashMap<>();
    private final Map<String, LongAdder> subscriptions = new ConcurrentHashMap<>();

    WebSocketCounters() {}

    void opened() {
        counters.add(Counter.OPENED, 1);
    }

    /**
     * Counts a closed connection.
     *
     * @param code the code of the close frame; 1006 without one
     */
    void closed(int code) {
        counters.add(Counter.CLOSED, 1);
        boolean isTracked = closedByCode.containsKey(code) || closedByCode.size() < CODES_MAX;
        closedByCode
                .computeIfAbsent(isTracked ? code : OTHER, _ -> new LongAdder())
                .increment();
    }

    public void received(long messages, long bytes) {
        counters.add(Counter.MESSAGES_RECEIVED, messages);
        counters.add(Counter.BYTES_RECEIVED, bytes);
    }

    void sent(long messages, long bytes) {
        counters.add(Counter.MESSAGES_SENT, messages);
        counters.add(Counter.BYTES_SENT, bytes);
    }

    @Override
    public void subscribed(String kind) {
        subscriptions.computeIfAbsent(kind, _ -> new LongAdder()).increment();
    }

    @Override
    public void unsubscribed(String kind) {
        subscriptions.computeIfAbsent(kind, _ -> new LongAdder()).decrement();
    }

    @Override
    public void slowConsumer() {
        counters.add(Counter.SLOW_CONSUMERS, 1);
    }

    void refused(ErrorCode code) {
        if (RequestMetricSource.isUnavailable(code)) {
            counters.add(Counter.UNAVAILABLE, 1);
        }
    }

    long get(Counter counter) {
        return counters.get(counter);
    }

    void forEachCode(ObjLongConsumer<Integer> action) {
        closedByCode.forEach((code, count) -> action.accept(code, count.sum()));
    }

    void forEachKind(ObjLongConsumer<String> action) {
        subscriptions.forEach((kind, count) -> action.accept(kind, count.sum()));
    }
}
