package io.synap.server.core.metrics;

import io.opentelemetry.api.trace.SpanContext;
import io.prometheus.metrics.model.snapshots.Exemplar;
import io.prometheus.metrics.model.snapshots.Labels;
import io.synap.server.core.tracing.RequestSpan;

/**
 * An exemplar: a recorded duration whose request was traced. OpenMetrics shows it beside its bucket, so that a slow
 * request can be found.
 *
 * @param value the duration in nanoseconds
 */
record TracedDuration(String traceId, String spanId, long value, long epochMillis) {
    private static final double SECOND = 1_000_000_000;

    static TracedDuration of(long nanos, RequestSpan request) {
        SpanContext ids = request.context();
        return new TracedDuration(ids.getTraceId(), ids.getSpanId(), nanos, System.currentTimeMillis());
    }

    Exemplar toExemplar() {
        return new Exemplar(
                value / SECOND, Labels.of(Exemplar.TRACE_ID, traceId, Exemplar.SPAN_ID, spanId), epochMillis);
    }
}
