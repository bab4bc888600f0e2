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
    /** The name of the header, of requests, messages and events, that contains a trace context as the W3C defines it. */
    public static final String HEADER = "traceparent";

    private static final int LENGTH = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".length();

    /** Traces nothing. */
    public static final RequestTracer OFF = new RequestTracer(null, 0);

    private static final TextMapGetter<String> ONLY_HEADER =
            (traceparent, name) -> HEADER.equals(name) ? traceparent : null;

    /** 2 to the power of 64 divided by the golden ratio: multiples of it are spread evenly. */
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private final @Nullable Tracer tracer;
    /** Of the numbers from 0 to Long.MAX_VALUE, the last one that stands for a traced request; -1 for none. */
    private final long chosenMax;

    /** @param share of the requests without a trace context, how many start a trace: 0 to 1 */
    public RequestTracer(@Nullable Tracer tracer, double share) {
        this.tracer = tracer;
        this.chosenMax = share == 0 ? -1 : (long) (share * Long.MAX_VALUE);
    }

    public boolean isOn() {
        return tracer != null;
    }

    /**
     * Starts the span of a request; null if it is not traced.
     *
     * @param traceparent the trace context that the client sent; null for none
     * @param startNanos when the request arrived, as {@link System#nanoTime}
     */
    public @Nullable RequestSpan begin(@Nullable String traceparent, long startNanos) {
        Tracer present = tracer;
        // Most requests end here, so nothing is created before.
        if (present == null || (traceparent == null && !isChosen(startNanos))) {
            return null;
        }
        Context parent = traceparent == null ? Context.root() : context(traceparent);
        // An invalid trace context counts as none.
        if (traceparent != null && !Span.fromContext(parent).getSpanContext().isValid() && !isChosen(startNanos)) {
            return null;
        }
        SpanBuilder request =
                present.spanBuilder("request").setSpanKind(SpanKind.SERVER).setParent(parent);
        request.setStartTimestamp(Instant.now().minusNanos(System.nanoTime() - startNanos));
        Span span = request.startSpan();
        return span.getSpanContext().isSampled() ? new RequestSpan(present, span) : null;
    }

    /** Whether a request belongs to the share. Its time is spread evenly, so event loops share no generator. */
    private boolean isChosen(long startNanos) {
        return (startNanos * GOLDEN_RATIO) >>> 1 <= chosenMax;
    }

    private static Context context(String traceparent) {
        return W3CTraceContextPropagator.getInstance().extract(Context.root(), traceparent, ONLY_HEADER);
    }

    /** The trace context in a text; null if it is none. Of later versions, which may be longer, the part that is known. */
    public static @Nullable String checked(@Nullable String traceparent) {
        return traceparent == null || !Traceparent.of(traceparent).isValid() ? null : traceparent.substring(0, LENGTH);
    }
}
