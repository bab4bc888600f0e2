package io.synap.server.transport.http;

import io.synap.server.core.metrics.Histogram;
import io.synap.server.core.tracing.RequestSpan;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** The metrics of one route. Thread-safe. */
public final class HttpRouteMetrics {
    private final Map<Integer, LongAdder> byStatus = new ConcurrentHashMap<>();
    private final Histogram durations = Histogram.ofRequests();
    private final Histogram requestSizes = Histogram.ofSizes();
    private final Histogram responseSizes = Histogram.ofSizes();

    HttpRouteMetrics() {}

    /**
     * Records an answered request.
     *
     * @param status the status of the response
     * @param nanos time from the request's headers to the end of the response, without the wait of a long poll
     * @param span null if the request is not traced
     */
    public void record(int status, long nanos, long requestBytes, long responseBytes, @Nullable RequestSpan span) {
        byStatus.computeIfAbsent(status, _ -> new LongAdder()).increment();
        durations.record(nanos);
        if (span != null) {
            durations.recordExemplar(nanos, span);
        }
        requestSizes.record(requestBytes);
        responseSizes.record(responseBytes);
    }

    void forEachStatus(ObjLongConsumer<Integer> action) {
        byStatus.forEach((status, count) -> action.accept(status, count.sum()));
    }

    long count(int status) {
        LongAdder count = byStatus.get(status);
        return count == null ? 0 : count.sum();
    }

    Histogram durations() {
        return durations;
    }

    Histogram requestSizes() {
        return requestSizes;
    }

    Histogram responseSizes() {
        return responseSizes;
    }
}
