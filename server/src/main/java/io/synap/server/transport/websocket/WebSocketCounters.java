package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.SubscriptionMetrics;
import io.synap.server.core.metrics.CounterArray;
import io.synap.server.core.metrics.TrafficSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;

/** The counters of WebSockets of one event loop. Written by that loop only; any thread can read it. */
public final class WebSocketCounters implements SubscriptionMetrics {
    private static final int OPENED = 0;
    private static final int CLOSED = 1;
    private static final int MESSAGES_RECEIVED = 2;
    private static final int BYTES_RECEIVED = 3;
    private static final int MESSAGES_SENT = 4;
    private static final int BYTES_SENT = 5;
    private static final int SLOW = 6;
    private static final int UNAVAILABLE = 7;

    /** Clients can choose their close code; codes above this number are counted together. */
    private static final int CODES_MAX = 100;

    private static final int OTHER = 0;

    private final CounterArray cells = new CounterArray(8);
    private final Map<Integer, LongAdder> closedByCode = new ConcurrentHashMap<>();
    private final Map<String, LongAdder> subscriptions = new ConcurrentHashMap<>();

    WebSocketCounters() {}

    void opened() {
        cells.addOwned(OPENED, 1);
    }

    /** @param code the code of the close frame; 1006 without one */
    void closed(int code) {
        cells.addOwned(CLOSED, 1);
        boolean known = closedByCode.containsKey(code) || closedByCode.size() < CODES_MAX;
        closedByCode.computeIfAbsent(known ? code : OTHER, _ -> new LongAdder()).increment();
    }

    public void received(long messages, long bytes) {
        cells.addOwned(MESSAGES_RECEIVED, messages);
        cells.addOwned(BYTES_RECEIVED, bytes);
    }

    void sent(long messages, long bytes) {
        cells.addOwned(MESSAGES_SENT, messages);
        cells.addOwned(BYTES_SENT, bytes);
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
        cells.addOwned(SLOW, 1);
    }

    void refused(ErrorCode code) {
        if (TrafficSource.isUnavailable(code)) {
            cells.addOwned(UNAVAILABLE, 1);
        }
    }

    long unavailable() {
        return cells.get(UNAVAILABLE);
    }

    long open() {
        return cells.get(OPENED) - cells.get(CLOSED);
    }

    long openedInAll() {
        return cells.get(OPENED);
    }

    long messagesReceived() {
        return cells.get(MESSAGES_RECEIVED);
    }

    long bytesReceived() {
        return cells.get(BYTES_RECEIVED);
    }

    long messagesSent() {
        return cells.get(MESSAGES_SENT);
    }

    long bytesSent() {
        return cells.get(BYTES_SENT);
    }

    long slowConsumers() {
        return cells.get(SLOW);
    }

    void forEachCode(ObjLongConsumer<Integer> action) {
        closedByCode.forEach((code, count) -> action.accept(code, count.sum()));
    }

    void forEachKind(ObjLongConsumer<String> action) {
        subscriptions.forEach((kind, count) -> action.accept(kind, count.sum()));
    }
}
