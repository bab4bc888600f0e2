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

    /** Clients can choose their close code; codes above this number are counted together. */
    private static final int CODES_MAX = 100;

    private static final int OTHER = 0;

    private final EventLoopCounters<Counter> cells = new EventLoopCounters<>(Counter.class);
    private final Map<Integer, LongAdder> closedByCode = new ConcurrentHashMap<>();
    private final Map<String, LongAdder> subscriptions = new ConcurrentHashMap<>();

    WebSocketCounters() {}

    void opened() {
        cells.add(Counter.OPENED, 1);
    }

    /** @param code the code of the close frame; 1006 without one */
    void closed(int code) {
        cells.add(Counter.CLOSED, 1);
        boolean known = closedByCode.containsKey(code) || closedByCode.size() < CODES_MAX;
        closedByCode.computeIfAbsent(known ? code : OTHER, _ -> new LongAdder()).increment();
    }

    public void received(long messages, long bytes) {
        cells.add(Counter.MESSAGES_RECEIVED, messages);
        cells.add(Counter.BYTES_RECEIVED, bytes);
    }

    void sent(long messages, long bytes) {
        cells.add(Counter.MESSAGES_SENT, messages);
        cells.add(Counter.BYTES_SENT, bytes);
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
        cells.add(Counter.SLOW_CONSUMERS, 1);
    }

    void refused(ErrorCode code) {
        if (RequestMetricSource.isUnavailable(code)) {
            cells.add(Counter.UNAVAILABLE, 1);
        }
    }

    long get(Counter counter) {
        return cells.get(counter);
    }

    void forEachCode(ObjLongConsumer<Integer> action) {
        closedByCode.forEach((code, count) -> action.accept(code, count.sum()));
    }

    void forEachKind(ObjLongConsumer<String> action) {
        subscriptions.forEach((kind, count) -> action.accept(kind, count.sum()));
    }
}
