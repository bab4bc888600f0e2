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
    private @Nullable Span syncSpan;
    private boolean ended;

    RequestSpan(Tracer tracer, Span span) {
        this.tracer = tracer;
        this.span = span;
    }

    public SpanContext context() {
        return span.getSpanContext();
    }

    /** Returns the W3C trace context to propagate to the work that this request causes. */
    public String traceparent() {
        SpanContext spanContext = context();
        return "00-" + spanContext.getTraceId() + '-' + spanContext.getSpanId() + '-'
                + spanContext.getTraceFlags().asHex();
    }

    /**
     * @param method empty if it is not a known one, because clients can choose any text
     * @param route the template of the path; empty if no route has it
     * @param status 0 if the client has disconnected before the reply
     */
    public void setHttpAttributes(String method, String route, int status) {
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
    public void setCommand(String name) {
        if (!name.isEmpty()) {
            span.updateName(name);
            span.setAttribute(COMMAND, name);
        }
    }

    /** Marks the span as covering several commands that arrived together. */
    public void markBatch(int commands) {
        span.updateName("batch");
        span.setAttribute(COMMANDS, commands);
    }

    /** Records the request's error. Only server errors mark the span as failed. */
    public void recordFailure(ErrorCode code) {
        span.setAttribute(ERROR, code.name());
        if (code.httpStatus() >= 500) {
            span.setStatus(StatusCode.ERROR);
        }
    }

    /** Starts a child span for the time that the response waits for the log sync. {@link #endSyncWait} must follow. */
    public void beginSyncWait() {
        syncSpan = tracer.spanBuilder("log sync")
                .setParent(Context.root().with(span))
                .startSpan();
    }

    public void endSyncWait() {
        Span finishedSpan = syncSpan;
        syncSpan = null;
        if (finishedSpan != null) {
            finishedSpan.end();
        }
        if (ended) {
            span.end();
        }
    }

    /** Ends the span, at the earliest when the log is synced. */
    public void end() {
        ended = true;
        if (syncSpan == null) {
            span.end();
        }
    }
}
