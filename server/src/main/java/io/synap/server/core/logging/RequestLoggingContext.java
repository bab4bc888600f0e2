package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import io.opentelemetry.api.trace.SpanContext;
import io.synap.server.core.tracing.RequestSpan;
import org.jspecify.annotations.Nullable;
import org.slf4j.spi.MDCAdapter;

/**
 * Adds the IDs of a request to the lines that this thread logs, until it is closed. A request that logs nothing pays
 * only for a reference.
 *
 * <p>Confined to one thread. Later callbacks of the request need their own context.
 */
public final class RequestLoggingContext implements AutoCloseable {
    static final String REQUEST_ID = "request_id";

    /** The field name that existing log collectors expect. */
    static final String CORRELATION_ID = "correlationId";

    static final String TRACE_ID = "trace_id";
    static final String SPAN_ID = "span_id";
    static final String TRACE_FLAGS = "trace_flags";

    private static final ThreadLocal<@Nullable RequestLoggingIds> CURRENT = new ThreadLocal<>();
    private static final RequestLoggingContext OPEN = new RequestLoggingContext();

    private RequestLoggingContext() {}

    public static RequestLoggingContext of(RequestLoggingIds request) {
        CURRENT.set(request);
        return OPEN;
    }

    @Override
    public void close() {
        CURRENT.set(null);
    }

    /** Copies the thread-local request IDs into a log event, so that another thread can write it. */
    static void capture(ILoggingEvent line, MDCAdapter mdc) {
        RequestLoggingIds request = CURRENT.get();
        if (request == null) {
            line.prepareForDeferredProcessing();
            return;
        }
        put(mdc, REQUEST_ID, request.requestId());
        put(mdc, CORRELATION_ID, request.correlationId());
        RequestSpan span = request.span();
        if (span != null) {
            SpanContext ids = span.context();
            put(mdc, TRACE_ID, ids.getTraceId());
            put(mdc, SPAN_ID, ids.getSpanId());
            put(mdc, TRACE_FLAGS, ids.getTraceFlags().asHex());
        }
        line.prepareForDeferredProcessing();
        for (String name : new String[] {REQUEST_ID, CORRELATION_ID, TRACE_ID, SPAN_ID, TRACE_FLAGS}) {
            mdc.remove(name);
        }
    }

    private static void put(MDCAdapter mdc, String name, String id) {
        if (!id.isEmpty()) {
            mdc.put(name, id);
        }
    }
}
