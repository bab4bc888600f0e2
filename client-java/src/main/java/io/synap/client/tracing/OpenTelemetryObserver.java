package io.synap.client.tracing;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Command;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Creates a span of kind CLIENT for every call, as a child of the current span, and a span of kind CONSUMER for every
 * call of a worker's handler. Thread-safe.
 *
 * <p>The span of a call has the name of the command. Attributes follow OpenTelemetry's conventions:
 * {@code db.system.name} and {@code db.operation.name} for keys, {@code messaging.system} and
 * {@code messaging.operation.name} for all other commands; for a failed call {@code error.type} is the error code. Keys
 * and values are not recorded.
 *
 * <p>The trace context is sent with the call, and the server stores it in the header {@code traceparent} of published
 * messages and events, unless they have one. It is the parent of the handler's span, which is the current span while
 * the handler runs on its thread. The span of a batch has a link to each message instead.
 *
 * {@snippet :
 * OpenTelemetry telemetry = GlobalOpenTelemetry.get();
 * SynapClient traced =
 *         SynapClient.connect(new ClientOptions().observer(new OpenTelemetryObserver(telemetry)));
 * }
 */
public final class OpenTelemetryObserver implements CallObserver {
    private static final String SCOPE = "io.synap.client";
    private static final String SYSTEM = "synap";
    private static final String PROCESS = "process";
    private static final Set<String> MESSAGING_COMMAND_PREFIXES =
            Set.of("queue", "stream", "topic", "group", "pubsub", "presence");

    private static final AttributeKey<String> DB_SYSTEM = AttributeKey.stringKey("db.system.name");
    private static final AttributeKey<String> DB_OPERATION = AttributeKey.stringKey("db.operation.name");
    private static final AttributeKey<String> MESSAGING_SYSTEM = AttributeKey.stringKey("messaging.system");
    private static final AttributeKey<String> MESSAGING_OPERATION = AttributeKey.stringKey("messaging.operation.name");
    private static final AttributeKey<String> ERROR_TYPE = AttributeKey.stringKey("error.type");

    private static final AttributeKey<String> MESSAGING_DESTINATION =
            AttributeKey.stringKey("messaging.destination.name");
    private static final AttributeKey<Long> MESSAGING_COUNT = AttributeKey.longKey("messaging.batch.message_count");

    private static final TextMapGetter<Map<String, String>> HEADER_GETTER =
            (headers, name) -> headers == null ? null : headers.get(name);

    private final Tracer tracer;

    public OpenTelemetryObserver(OpenTelemetry telemetry) {
        this.tracer = telemetry.getTracer(SCOPE);
    }

    @Override
    public Ending began(Command command) {
        Span span = tracer.spanBuilder(command.name())
                .setSpanKind(SpanKind.CLIENT)
                .setAllAttributes(attributes(command.name()))
                .startSpan();
        return new Ending() {
            @Override
            public void ended(Optional<Throwable> failure) {
                failure.ifPresent(reason -> recordFailure(span, reason));
                span.end();
            }

            @Override
            public Optional<String> traceparent() {
                return toTraceparent(span.getSpanContext());
            }
        };
    }

    /** The value of a W3C trace context header, version 00; empty if tracing is off. */
    private static Optional<String> toTraceparent(SpanContext span) {
        return span.isValid()
                ? Optional.of("00-" + span.getTraceId() + "-" + span.getSpanId() + "-"
                        + span.getTraceFlags().asHex())
                : Optional.empty();
    }

    @Override
    @SuppressWarnings("MustBeClosed") // The scope is closed when the handler returns.
    public Handling handling(String source, List<Map<String, String>> headers) {
        SpanBuilder builder = tracer.spanBuilder(PROCESS + " " + source)
                .setSpanKind(SpanKind.CONSUMER)
                .setAttribute(MESSAGING_SYSTEM, SYSTEM)
                .setAttribute(MESSAGING_OPERATION, PROCESS)
                .setAttribute(MESSAGING_DESTINATION, source);
        if (headers.size() == 1) {
            builder.setParent(extractProducerContext(Context.current(), headers.get(0)));
        } else {
            builder.setAttribute(MESSAGING_COUNT, (long) headers.size());
            // Invalid contexts are not linked.
            headers.forEach(each -> builder.addLink(Span.fromContext(extractProducerContext(Context.root(), each))
                    .getSpanContext()));
        }
        Span span = builder.startSpan();
        Scope scope = span.makeCurrent();
        return new Handling() {
            @Override
            public void returned() {
                scope.close();
            }

            @Override
            public void ended(Optional<Throwable> failure) {
                failure.ifPresent(reason -> {
                    span.recordException(reason);
                    recordFailure(span, reason);
                });
                span.end();
            }
        };
    }

    /** The context with the span that published the item as the current one; unchanged if the headers have none. */
    private static Context extractProducerContext(Context context, Map<String, String> headers) {
        return W3CTraceContextPropagator.getInstance().extract(context, headers, HEADER_GETTER);
    }

    private static Attributes attributes(String command) {
        int dot = command.indexOf('.');
        String family = dot < 0 ? "" : command.substring(0, dot);
        String operation = command.substring(dot + 1);
        return MESSAGING_COMMAND_PREFIXES.contains(family)
                ? Attributes.of(MESSAGING_SYSTEM, SYSTEM, MESSAGING_OPERATION, operation)
                : Attributes.of(DB_SYSTEM, SYSTEM, DB_OPERATION, command);
    }

    private static void recordFailure(Span span, Throwable reason) {
        if (reason instanceof SynapClientException clientError) {
            span.setAttribute(ERROR_TYPE, clientError.code());
            span.setStatus(StatusCode.ERROR, clientError.detail());
        } else {
            span.setAttribute(ERROR_TYPE, reason.getClass().getName());
            span.setStatus(StatusCode.ERROR);
        }
    }
}
