package io.synap.server.core.tracing;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.synap.protocol.error.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * The span of one request. Confined to its event loop. Attributes have the names of OpenTelemetry's conventions; names
 * that clients have chosen, such as keys, are not among them.
 */
public final class RequestSpan {
    private static final AttributeKey<String> METHOD = AttributeKey.stringKey("http.request.method");
    private static final AttributeKey<String> ROUTE = AttributeKey.stringKey("http.route");
    private static final AttributeKey<Long> STATUS = AttributeKey.longKey("http.response.status_code");
    private static final AttributeKey<String> COMMAND = AttributeKey.stringKey("synap.command");
    private static final AttributeKey<Long> COMMANDS = AttributeKey.longKey("synap.commands");
    private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");

    private final Tracer tracer;
    private final Span span;
    private @Nullable Span sync;
    private boolean ended;

    RequestSpan(Tracer tracer, Span span) {
        this.tracer = tracer;
        this.span = span;
    }

    public SpanContext context() {
        return span.getSpanContext();
    }

    /** The trace context for what the request causes. */
    public String traceparent() {
        SpanContext own = context();
        return "00-" + own.getTraceId() + '-' + own.getSpanId() + '-'
                + own.getTraceFlags().asHex();
    }

    /**
     * @param method empty if it is not a known one, because clients can choose any text
     * @param route the template of the path; empty if no route has it
     * @param status 0 if the client has disconnected before the reply
     */
    public void http(String method, String route, int status) {
        String name = method.isEmpty() ? "HTTP" : method;
        span.updateName(route.isEmpty() ? name : name + ' ' + route);
        span.setAttribute(METHOD, method.isEmpty() ? "_OTHER" : method);
        if (!route.isEmpty()) {
            span.setAttribute(ROUTE, route);
        }
        if (status > 0) {
            span.setAttribute(STATUS, status);
        }
    }

    /** @param name empty if the command is unknown */
    public void command(String name) {
        if (!name.isEmpty()) {
            span.updateName(name);
            span.setAttribute(COMMAND, name);
        }
    }

    /** The span is that of several commands, which have arrived together. */
    public void batch(int commands) {
        span.updateName("batch");
        span.setAttribute(COMMANDS, commands);
    }

    /** The request has failed. Only faults of the server mark the span as failed. */
    public void failed(ErrorCode code) {
        span.setAttribute(ERROR, code.name());
        if (code.httpStatus() >= 500) {
            span.setStatus(StatusCode.ERROR);
        }
    }

    /** The reply is complete and waits until the log is synced. {@link #synced} must follow. */
    public void awaitsSync() {
        sync = tracer.spanBuilder("log sync")
                .setParent(Context.root().with(span))
                .startSpan();
    }

    public void synced() {
        Span waited = sync;
        sync = null;
        if (waited != null) {
            waited.end();
        }
        if (ended) {
            span.end();
        }
    }

    /** Ends the span, at the earliest when the log is synced. */
    public void end() {
        ended = true;
        if (sync == null) {
            span.end();
        }
    }
}
