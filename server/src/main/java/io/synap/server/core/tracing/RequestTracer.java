package io.synap.server.core.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.synap.extension.http.Traceparent;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Decides which requests are traced, and starts their spans. Thread-safe. */
public final class RequestTracer {
    /** The header of requests, messages and events that carries a W3C trace context. */
    public static final String HEADER = "traceparent";

    private static final int TRACEPARENT_LENGTH = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".length();

    /** Traces nothing. */
    public static final RequestTracer OFF = new RequestTracer(null, 0);

    private static final TextMapGetter<String> HEADER_GETTER =
            (traceparent, name) -> HEADER.equals(name) ? traceparent : null;

    /** 2 to the power of 64 divided by the golden ratio: multiples of it are spread evenly. */
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private final @Nullable Tracer tracer;
    /** A request is sampled if its non-negative hash is at most this value; -1 samples nothing. */
    private final long sampledHashMax;

    /** @param sampleRatio the fraction of requests without a trace context that start a trace, from 0 to 1 */
    public RequestTracer(@Nullable Tracer tracer, double sampleRatio) {
        this.tracer = tracer;
        this.sampledHashMax = sampleRatio == 0 ? -1 : (long) (sampleRatio * Long.MAX_VALUE);
    }

    public boolean isEnabled() {
        return tracer != null;
    }

    /**
     * Starts the span of a request; null if it is not traced.
     *
     * @param traceparent the trace context that the client sent; null for none
     * @param startNanos when the request arrived, as {@link System#nanoTime}
     */
    public @Nullable RequestSpan begin(@Nullable String traceparent, long startNanos) {
        Tracer activeTracer = tracer;
        // Most requests return here, before anything is allocated.
        if (activeTracer == null || (traceparent == null && !isSampled(startNanos))) {
            return null;
        }
        Context parent = traceparent == null ? Context.root() : extractContext(traceparent);
        // An invalid trace context counts as none.
        if (traceparent != null && !Span.fromContext(parent).getSpanContext().isValid() && !isSampled(startNanos)) {
            return null;
        }
        SpanBuilder builder =
                activeTracer.spanBuilder("request").setSpanKind(SpanKind.SERVER).setParent(parent);
        builder.setStartTimestamp(Instant.now().minusNanos(System.nanoTime() - startNanos));
        Span span = builder.startSpan();
        return span.getSpanContext().isSampled() ? new RequestSpan(activeTracer, span) : null;
    }

    /** Samples by a hash of the arrival time, so that the event loops need no shared random generator. */
    private boolean isSampled(long startNanos) {
        return (startNanos * GOLDEN_RATIO) >>> 1 <= sampledHashMax;
    }

    private static Context extractContext(String traceparent) {
        return W3CTraceContextPropagator.getInstance().extract(Context.root(), traceparent, HEADER_GETTER);
    }

    /**
     * Returns the trace context, or null if it is invalid. Later versions of the format may be longer, and are cut to
     * the known part.
     */
    public static @Nullable String validTraceparent(@Nullable String traceparent) {
        return traceparent == null || !Traceparent.of(traceparent).isValid()
                ? null
                : traceparent.substring(0, TRACEPARENT_LENGTH);
    }
}
