package io.synap.client.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.LinkData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.transport.StubTransport;
import io.synap.client.work.Handler;
import io.synap.client.work.ObservedHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** The spans of a worker's handler. An item is represented by its headers. */
final class HandlerTraceTest {
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String PUBLISHER = "00f067aa0ba902b7";
    private static final Map<String, String> PUBLISHED = Map.of("traceparent", "00-" + TRACE + "-" + PUBLISHER + "-01");
    private static final String NO_PARENT = "0000000000000000";

    private final InMemorySpanExporter spans = InMemorySpanExporter.create();
    private final OpenTelemetrySdk telemetry = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(spans))
                    .build())
            .build();

    private static Handler<Map<String, String>> observed(
            List<CallObserver> observers, Handler<Map<String, String>> handler) {
        Caller caller = new Caller(new StubTransport(), Duration.ofSeconds(1), observers);
        return ObservedHandler.of(caller, "mail", headers -> headers, handler);
    }

    private Handler<Map<String, String>> traced(Handler<Map<String, String>> handler) {
        return observed(List.of(new OpenTelemetryObserver(telemetry)), handler);
    }

    private SpanData span() {
        assertThat(spans.getFinishedSpanItems()).hasSize(1);
        return spans.getFinishedSpanItems().getFirst();
    }

    @Test
    void handlerRunsInAChildSpanOfThePublishersSpan() throws Exception {
        AtomicReference<Span> current = new AtomicReference<>();
        var _ = traced(Handler.ofOne(item -> current.set(Span.current()))).handle(List.of(PUBLISHED));

        SpanData span = span();
        assertThat(span.getName()).isEqualTo("process mail");
        assertThat(span.getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(span.getTraceId()).isEqualTo(TRACE);
        assertThat(span.getParentSpanId()).isEqualTo(PUBLISHER);
        assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
        assertThat(span.getAttributes().asMap())
                .containsOnly(
                        Map.entry(AttributeKey.stringKey("messaging.system"), "synap"),
                        Map.entry(AttributeKey.stringKey("messaging.operation.name"), "process"),
                        Map.entry(AttributeKey.stringKey("messaging.destination.name"), "mail"));
        assertThat(current.get().getSpanContext()).isEqualTo(span.getSpanContext());
        assertThat(Span.current().getSpanContext().isValid()).isFalse();
    }

    @Test
    void spanOfAsyncHandlerEndsWhenItsFutureCompletes() throws Exception {
        CompletableFuture<String> work = new CompletableFuture<>();
        var _ = traced(Handler.begun(item -> work)).handle(List.of(PUBLISHED));
        assertThat(Span.current().getSpanContext().isValid()).isFalse();
        assertThat(spans.getFinishedSpanItems()).isEmpty();

        work.completeExceptionally(new IOException("no route"));
        SpanData span = span();
        assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        assertThat(span.getAttributes().get(AttributeKey.stringKey("error.type")))
                .isEqualTo("java.io.IOException");
        assertThat(span.getEvents().getFirst().getAttributes().get(AttributeKey.stringKey("exception.message")))
                .isEqualTo("no route");
    }

    @Test
    void exceptionInAMessageHandlerMarksItsSpanAsFailedAndIsRethrown() {
        IOException failure = new IOException("no route");
        Handler<Map<String, String>> handler = traced(Handler.ofOne(item -> {
            throw failure;
        }));
        assertThatThrownBy(() -> handler.handle(List.of(PUBLISHED))).isSameAs(failure);
        assertThat(span().getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        assertThat(Span.current().getSpanContext().isValid()).isFalse();
    }

    @Test
    void consumerSpanForAMessageBatchLinksToThePublisherSpans() throws Exception {
        Map<String, String> other = Map.of("traceparent", "00-" + TRACE + "-00f067aa0ba902b8-00");
        var _ = traced(Handler.ofMany(items -> {})).handle(List.of(PUBLISHED, Map.of(), other));

        SpanData span = span();
        assertThat(span.getParentSpanId()).isEqualTo(NO_PARENT);
        assertThat(span.getLinks())
                .extracting(LinkData::getSpanContext)
                .extracting(context -> context.getTraceId() + " " + context.getSpanId())
                .containsExactly(TRACE + " " + PUBLISHER, TRACE + " 00f067aa0ba902b8");
        assertThat(span.getAttributes().get(AttributeKey.longKey("messaging.batch.message_count")))
                .isEqualTo(3);
    }

    @Test
    void messageWithAMalformedTraceparentHeaderGetsASpanWithoutAParent() throws Exception {
        List<String> invalid = List.of(
                "",
                "nonsense",
                "00-" + TRACE + "-" + PUBLISHER,
                "00-" + TRACE + "-" + PUBLISHER + "-01-more",
                "00-" + "0".repeat(32) + "-" + PUBLISHER + "-01",
                "00-" + TRACE + "-" + NO_PARENT + "-01",
                "ff-" + TRACE + "-" + PUBLISHER + "-01",
                "00-" + TRACE.replace('b', 'x') + "-" + PUBLISHER + "-01");
        Handler<Map<String, String>> handler = traced(Handler.ofOne(item -> {}));
        for (String each : invalid) {
            var _ = handler.handle(List.of(Map.of("traceparent", each)));
        }
        assertThat(spans.getFinishedSpanItems())
                .hasSameSizeAs(invalid)
                .allSatisfy(span -> assertThat(span.getParentSpanId()).isEqualTo(NO_PARENT));
    }

    @Test
    void messageHandlerIsNotWrappedIfNoTelemetryObserverIsConfigured() {
        Handler<Map<String, String>> handler = Handler.ofOne(item -> {});
        assertThat(observed(List.of(), handler)).isSameAs(handler);
    }

    @Test
    void throwingObserverDoesNotAffectTheHandler() throws Exception {
        CallObserver faulty = new CallObserver() {
            @Override
            public Ending began(Command command) {
                return failure -> {};
            }

            @Override
            public Handling handling(String source, List<Map<String, String>> headers) {
                throw new IllegalStateException("faulty");
            }
        };
        AtomicReference<Map<String, String>> handled = new AtomicReference<>();
        var _ = observed(List.of(faulty), Handler.ofOne(handled::set)).handle(List.of(PUBLISHED));
        assertThat(handled.get()).isEqualTo(PUBLISHED);
    }
}
