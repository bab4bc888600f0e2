package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.UnknownFieldSet;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.KeyValue;
import io.opentelemetry.api.common.Value;
import io.opentelemetry.api.logs.Severity;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import io.opentelemetry.exporter.otlp.http.logs.OtlpHttpLogRecordExporter;
import io.opentelemetry.sdk.logs.SdkLoggerProvider;
import io.opentelemetry.sdk.logs.export.BatchLogRecordProcessor;
import io.opentelemetry.sdk.resources.Resource;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.io.IOException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OtlpLogsTest {
    private static final String TRACE = "5b8efff798038103d269b633813fc60c";
    private static final String SPAN = "eee19b7ec3c1b174";
    private static final String PROTOBUF = "application/x-protobuf";

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = LogServerFixture.newId();
    private final String logs = path(project) + "/v1/logs";

    @Test
    void logRecordFromTheOtelJavaExporterKeepsItsBodyLevelTraceIdAndAttributes() {
        OtlpHttpLogRecordExporter exporter = OtlpHttpLogRecordExporter.builder()
                .setEndpoint(server.url(logs))
                .setCompression("gzip")
                .setTimeout(1, TimeUnit.MINUTES)
                .build();
        SpanContext span = SpanContext.create(TRACE, SPAN, TraceFlags.getSampled(), TraceState.getDefault());
        try (SdkLoggerProvider provider = SdkLoggerProvider.builder()
                .setResource(Resource.create(Attributes.of(AttributeKey.stringKey("service.name"), "shop")))
                .addLogRecordProcessor(BatchLogRecordProcessor.builder(exporter).build())
                .build()) {
            provider.get("till")
                    .logRecordBuilder()
                    .setTimestamp(Instant.ofEpochMilli(1767225600123L))
                    .setSeverity(Severity.WARN3)
                    .setContext(Context.root().with(Span.wrap(span)))
                    .setAttribute(AttributeKey.stringKey("thread.name"), "main")
                    .setAttribute(AttributeKey.longKey("balance"), -5L)
                    .setAttribute(AttributeKey.booleanArrayKey("paid"), List.of(true, false))
                    .setBody("card declined")
                    .emit();
            provider.get("till")
                    .logRecordBuilder()
                    .setBody(Value.of(
                            KeyValue.of("message", Value.of("a \"b\"")),
                            KeyValue.of("parts", Value.of(Value.of(1.5), Value.of(new byte[] {1, 2})))))
                    .emit();
            assertThat(provider.forceFlush().join(1, TimeUnit.MINUTES).isSuccess())
                    .isTrue();
        }

        List<JsonNode> records = records(project, 2);
        assertThat(at(records.getFirst(), "/source /body /time_ms /level /logger /thread /trace_id /span_id"))
                .containsExactly("otlp", "card declined", "1767225600123", "warn", "till", "main", TRACE, SPAN);
        assertThat(at(records.getFirst().path("attributes"), "/service.name /balance /paid"))
                .containsExactly("shop", "-5", "[true,false]");
        assertThat(at(records.getLast(), "/message /body"))
                .containsExactly("a \"b\"", "{\"message\":\"a \\\"b\\\"\",\"parts\":[1.5,\"AQI=\"]}");
    }

    @Test
    void jsonIsParsedInAnyFieldOrderAndInvalidRecordsYieldPartialSuccess() {
        String deep = "{\"arrayValue\":{\"values\":[".repeat(2000) + "]}}".repeat(2000);

        Answer answer = server.post(
                "/otlp/v1/logs", """
                    {"resourceLogs": [{
                      "scope_logs": [{"logRecords": [
                        {"timeUnixNano": "0", "observedTimeUnixNano": 1767225600123456789, "severityNumber": 17,
                         "traceId": "5B8EFFF798038103D269B633813FC60C", "spanId": "0000000000000000", "body": {"intValue": "7"},
                         "attributes": [{"key": "zone", "value": {"stringValue": "own"}}, {"key": "empty", "value": {}}]},
                        {"timeUnixNano": "noon"}, {"body": %s},
                        {"timeUnixNano": "1767225601000000000", "severityNumber": "SEVERITY_NUMBER_DEBUG2", "body": null,
                         "eventName": "opened", "future": [1]}]}],
                      "resource": {"attributes": [{"value": {"stringValue": "eu"}, "key": "zone"}]}}]}
                    """.formatted(deep), "Content-Type", "application/json", "X-Scope-OrgID", project);

        assertThat(answer.ok().at("/partialSuccess/rejectedLogRecords").textValue())
                .isEqualTo("2");
        assertThat(records(project, 2))
                .map(each -> at(each, "/body /time_ms /level /trace_id /span_id /attributes/zone"))
                .containsExactly(
                        List.of("7", "1767225600123", "error", TRACE, "", "own"),
                        List.of("opened", "1767225601000", "debug", "", "", "eu"));
    }

    @Test
    void responseEncodingMatchesTheRequestContentType() throws IOException {
        Answer empty = server.send("POST", logs, new byte[0], "Content-Type", PROTOBUF);
        // One record, whose body is a number in place of a message.
        Answer partial =
                server.send("POST", logs, HexFormat.of().parseHex("0a06120412022801"), "Content-Type", PROTOBUF);
        Answer truncated = server.send("POST", logs, HexFormat.of().parseHex("0a0612"), "Content-Type", PROTOBUF);

        assertThat(empty.toString()).isEqualTo("200 ");
        assertThat(partial.header("Content-Type")).isEqualTo(PROTOBUF);
        UnknownFieldSet success = UnknownFieldSet.parseFrom(UnknownFieldSet.parseFrom(partial.body())
                .getField(1)
                .getLengthDelimitedList()
                .getFirst());
        assertThat(success.getField(1).getVarintList()).containsExactly(1L);
        assertThat(truncated.status()).isEqualTo(400);
        assertThat(UnknownFieldSet.parseFrom(truncated.body())
                        .getField(2)
                        .getLengthDelimitedList()
                        .getFirst()
                        .toStringUtf8())
                .contains("longer than its message");
        assertThat(server.post(logs, "{}", "Content-Type", "application/json").toString())
                .isEqualTo("200 {}");
        assertThat(server.post(logs, "{}").status()).isEqualTo(415);
    }
}
