package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.LinkData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.room.GroupSettings;
import io.synap.client.room.NewEvent;
import io.synap.client.room.SharedGroupSettings;
import io.synap.client.tracing.OpenTelemetryObserver;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Publishing a message and processing it are one trace. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class TracedClientTest {
    private final InMemorySpanExporter spans = InMemorySpanExporter.create();
    private final OpenTelemetrySdk telemetry = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(spans))
                    .build())
            .build();
    private final TestServer server = TestServer.inMemory();
    private final SynapClient client = SynapClient.connect(new ClientOptions()
            .endpoint("127.0.0.1:" + server.httpPort())
            .observer(new OpenTelemetryObserver(telemetry)));

    @AfterEach
    void close() {
        client.close();
        server.close();
    }

    private Optional<SpanData> find(String name) {
        return spans.getFinishedSpanItems().stream()
                .filter(span -> span.getName().equals(name))
                .findFirst();
    }

    private SpanData span(String name) {
        Eventually.until(() -> find(name).isPresent());
        return find(name).orElseThrow();
    }

    private List<String> publishSpanIds() {
        return spans.getFinishedSpanItems().stream()
                .filter(span -> span.getName().equals("queue.publish"))
                .map(SpanData::getSpanId)
                .toList();
    }

    private void assertOneTrace(String publish, String process) {
        SpanData published = span(publish);
        SpanData processed = span(process);
        assertThat(processed.getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(processed.getParentSpanContext().getSpanId()).isEqualTo(published.getSpanId());
        assertThat(processed.getTraceId()).isEqualTo(published.getTraceId());
    }

    @Test
    void publishingAndConsumingAQueueMessageBelongToOneTrace() {
        client.queues().blocking().create("mail");
        client.queues().blocking().publish("mail", "hello");
        try (Worker worker = client.queues().worker("mail").handle(delivery -> {})) {
            assertThat(worker.isRunning()).isTrue();
            assertOneTrace("queue.publish", "process mail");
        }
    }

    @Test
    void spanOfABatchHandlerLinksToThePublishSpanOfEachMessage() {
        client.queues().blocking().create("mail");
        client.queues().blocking().publish("mail", "one");
        client.queues().blocking().publish("mail", "two");
        try (Worker worker = client.queues().worker("mail").handleBatch(2, Duration.ofSeconds(30), batch -> {})) {
            assertThat(worker.isRunning()).isTrue();
            // A call can return before its span has ended.
            Eventually.until(() -> publishSpanIds().size() == 2);
            assertThat(span("process mail").getLinks())
                    .extracting(LinkData::getSpanContext)
                    .extracting(context -> context.getSpanId())
                    .containsExactlyInAnyOrderElementsOf(publishSpanIds());
        }
    }

    @Test
    void publishingAndConsumingAStreamEventBelongToOneTrace() {
        client.rooms().blocking().create("orders");
        client.rooms().group("orders", "billing").blocking().configure(SharedGroupSettings.unchanged());
        client.rooms().blocking().publish("orders", "7");
        try (Worker worker = client.rooms().worker("orders", "billing").handle(delivery -> {})) {
            assertThat(worker.isRunning()).isTrue();
            assertOneTrace("stream.publish", "process orders");
        }
    }

    @Test
    void publishingAndConsumingATopicEventBelongToOneTrace() {
        client.topics().blocking().create("orders", 2);
        client.groups().blocking().create("audit", GroupSettings.ofTopic("orders"));
        client.topics().blocking().publish("orders", NewEvent.of("7"));
        try (Worker worker = client.rooms().orderedWorker("audit").handle(event -> {})) {
            assertThat(worker.isRunning()).isTrue();
            assertOneTrace("topic.publish", "process orders");
        }
    }
}
