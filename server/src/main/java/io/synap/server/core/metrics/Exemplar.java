package io.synap.server.core.metrics;

import io.opentelemetry.api.trace.SpanContext;
import io.synap.server.core.tracing.RequestSpan;
import java.math.BigDecimal;

/**
 * A recorded value whose request was traced. OpenMetrics shows it beside its bucket, so that a slow request can be found.
 *
 * @param value in nanoseconds
 */
record Exemplar(String traceId, String spanId, long value, long epochMillis) {
    private static final double SECOND = 1_000_000_000;

    static Exemplar of(long nanos, RequestSpan request) {
        SpanContext ids = request.context();
        return new Exemplar(ids.getTraceId(), ids.getSpanId(), nanos, System.currentTimeMillis());
    }

    void writeTo(StringBuilder line) {
        line.append(" # {trace_id=\"")
                .append(traceId)
                .append("\",span_id=\"")
                .append(spanId)
                .append("\"} ")
                .append(value / SECOND)
                .append(' ')
                .append(BigDecimal.valueOf(epochMillis, 3));
    }
}
