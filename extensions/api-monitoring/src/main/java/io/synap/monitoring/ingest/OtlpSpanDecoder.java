package io.synap.monitoring.ingest;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.logs.ingest.shipper.LazyJsonValue;
import io.synap.logs.ingest.shipper.LogAttributeCollector;
import io.synap.logs.ingest.shipper.OtlpAnyValue;
import io.synap.logs.ingest.shipper.OtlpLogsProtocol;
import io.synap.logs.ingest.shipper.ProtobufFieldReader;
import io.synap.monitoring.geo.GeoLocator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Decodes OTLP/HTTP traces. HTTP server spans become request records; other spans are skipped. Confined to one thread.
 *
 * <p>The input is protobuf or JSON, so each field and enum value is given by both its number and its name in
 * OpenTelemetry's trace.proto.
 */
final class OtlpSpanDecoder {
    private static final String HEADER_ATTRIBUTE_PREFIX = "http.request.header.";
    private static final double NANOS_PER_MILLI = 1e6;

    /**
     * The span attributes for each string field of a record: the stable semantic convention first, then legacy names.
     */
    private static final Map<String, List<String>> ATTRIBUTES_BY_FIELD = Map.of(
            "method", List.of("http.request.method", "http.method"),
            "path", List.of("url.path", "http.target", "url.full", "http.url", "http.route"),
            "endpoint", List.of("http.route"),
            "service", List.of("service.name"),
            "version", List.of("service.version"),
            "stage", List.of("deployment.environment.name", "deployment.environment"),
            "user", List.of("user.id", "enduser.id"),
            "ip",
                    List.of(
                            "client.address",
                            "http.client_ip",
                            "network.peer.address",
                            "net.sock.peer.addr",
                            "net.peer.ip"));

    private final RequestIngestBatch batch;
    private final GeoLocator geoLocator;
    private final long nowMillis;

    OtlpSpanDecoder(RequestIngestBatch batch, GeoLocator geoLocator, long nowMillis) {
        this.batch = batch;
        this.geoLocator = geoLocator;
        this.nowMillis = nowMillis;
    }

    void read(ProtobufFieldReader export) {
        while (export.find(1, "resourceSpans")) {
            ProtobufFieldReader spans = export.message();
            LogAttributeCollector resource = OtlpLogsProtocol.readResourceAttributes(spans);
            for (ProtobufFieldReader scopes = spans.fromStart(); scopes.find(2, "scopeSpans"); ) {
                for (ProtobufFieldReader scope = scopes.message(); scope.find(2, "spans"); ) {
                    ProtobufFieldReader currentScope = scope;
                    batch.decodeRecord(() -> decodeSpan(currentScope.message(), resource));
                }
            }
        }
    }

    private void decodeSpan(ProtobufFieldReader span, LogAttributeCollector resource) {
        ProtobufFieldReader kind = span.fromStart();
        if (!kind.find(6, "kind") || !List.of("2", "SPAN_KIND_SERVER").contains(kind.enumValue())) {
            return;
        }
        RawRequestRecord record = new RawRequestRecord();
        LogAttributeCollector spanAttributes = new LogAttributeCollector();
        long startNanos = 0;
        long endNanos = 0;
        boolean hasFailed = false;
        while (span.next()) {
            if (span.is(1, "traceId")) {
                record.texts.put("trace_id", span.hex());
            } else if (span.is(2, "spanId")) {
                record.texts.put("span_id", span.hex());
            } else if (span.is(4, "parentSpanId")) {
                record.texts.put("parent_span_id", span.hex());
            } else if (span.is(7, "startTimeUnixNano")) {
                startNanos = span.integer();
            } else if (span.is(8, "endTimeUnixNano")) {
                endNanos = span.integer();
            } else if (span.is(9, "attributes")) {
                OtlpAnyValue.put(span.message(), spanAttributes);
            } else if (span.is(15, "status")) {
                ProtobufFieldReader status = span.message();
                hasFailed = status.find(3, "code")
                        && List.of("2", "STATUS_CODE_ERROR").contains(status.enumValue());
            }
        }
        ATTRIBUTES_BY_FIELD.forEach((name, attributes) -> {
            String text = firstNonEmpty(spanAttributes, attributes);
            record.texts.put(name, text.isEmpty() ? firstNonEmpty(resource, attributes) : text);
        });
        // A server span without an HTTP method is not an HTTP request.
        if (!record.texts.getOrDefault("method", "").isEmpty()) {
            record.timeMillis = (double) Math.floorDiv(startNanos, 1_000_000);
            record.durationMillis = (endNanos - startNanos) / NANOS_PER_MILLI;
            copyHttpAttributes(record, spanAttributes, hasFailed);
            batch.add(record.toRecord(nowMillis, geoLocator), null);
        }
    }

    private static void copyHttpAttributes(RawRequestRecord record, LogAttributeCollector span, boolean hasFailed) {
        // A span has no status code if the handler threw or the client disconnected.
        record.status = number(
                span,
                hasFailed ? 500 : HttpRequestRecord.CLIENT_CLOSED_REQUEST,
                "http.response.status_code",
                "http.status_code");
        record.requestBytes = number(
                span,
                0,
                "http.request.body.size",
                "http.request_content_length",
                "http.request_content_length_uncompressed");
        record.responseBytes = number(
                span,
                0,
                "http.response.body.size",
                "http.response_content_length",
                "http.response_content_length_uncompressed");
        record.headers = headers(span);
        record.texts.put("id", record.headers.getOrDefault("x-request-id", ""));
        record.texts.put("correlation_id", record.headers.getOrDefault("x-correlation-id", ""));
        if (record.texts.getOrDefault("path", "").isEmpty()) {
            record.texts.put("path", "*");
            record.texts.put("endpoint", HttpRequestRecord.UNMATCHED);
        }
    }

    /** Extracts the request headers. Values are arrays, and legacy conventions use underscores in header names. */
    private static Map<String, String> headers(LogAttributeCollector span) {
        Map<String, String> headers = new HashMap<>();
        span.map().forEach((name, values) -> {
            if (name.startsWith(HEADER_ATTRIBUTE_PREFIX)) {
                // An array attribute arrives as JSON text, such as ["value"], whose brackets and quotes are stripped.
                boolean isArray = values.startsWith("[\"") && values.endsWith("\"]") && values.length() > 3;
                headers.put(
                        name.substring(HEADER_ATTRIBUTE_PREFIX.length())
                                .toLowerCase(Locale.ROOT)
                                .replace('_', '-'),
                        isArray ? LazyJsonValue.unescape(values.substring(2, values.length() - 2)) : values);
            }
        });
        return headers;
    }

    private static String firstNonEmpty(LogAttributeCollector attributes, List<String> names) {
        return names.stream()
                .map(attributes::get)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    private static double number(LogAttributeCollector span, double defaultValue, String... names) {
        String text = firstNonEmpty(span, List.of(names));
        try {
            return text.isEmpty() ? defaultValue : Double.parseDouble(text);
        } catch (NumberFormatException e) {
            throw ExtensionRequest.invalid(names[0] + " must be a number");
        }
    }
}
