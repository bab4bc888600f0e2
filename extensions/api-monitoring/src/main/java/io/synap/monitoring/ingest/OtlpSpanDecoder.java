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

/** Reads the traces of OTLP/HTTP. The spans of HTTP servers become records, and all others are skipped. Confined to one thread. */
final class OtlpSpanDecoder {
    private static final String HEADER = "http.request.header.";
    private static final double NANOS_PER_MILLI = 1e6;

    /** The attributes for each text of a record: that of the stable conventions, and then older ones. */
    private static final Map<String, List<String>> TEXTS = Map.of(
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
            LogAttributeCollector resource = OtlpLogsProtocol.resource(spans);
            for (ProtobufFieldReader scopes = spans.again(); scopes.find(2, "scopeSpans"); ) {
                for (ProtobufFieldReader scope = scopes.message(); scope.find(2, "spans"); ) {
                    ProtobufFieldReader present = scope;
                    batch.read(() -> add(present.message(), resource));
                }
            }
        }
    }

    private void add(ProtobufFieldReader span, LogAttributeCollector resource) {
        ProtobufFieldReader kind = span.again();
        if (!kind.find(6, "kind") || !List.of("2", "SPAN_KIND_SERVER").contains(kind.constant())) {
            return;
        }
        RawRequestRecord sent = new RawRequestRecord();
        LogAttributeCollector own = new LogAttributeCollector();
        long startNanos = 0;
        long endNanos = 0;
        boolean hasFailed = false;
        while (span.next()) {
            if (span.is(1, "traceId")) {
                sent.texts.put("trace_id", span.hex());
            } else if (span.is(2, "spanId")) {
                sent.texts.put("span_id", span.hex());
            } else if (span.is(4, "parentSpanId")) {
                sent.texts.put("parent_span_id", span.hex());
            } else if (span.is(7, "startTimeUnixNano")) {
                startNanos = span.integer();
            } else if (span.is(8, "endTimeUnixNano")) {
                endNanos = span.integer();
            } else if (span.is(9, "attributes")) {
                OtlpAnyValue.put(span.message(), own);
            } else if (span.is(15, "status")) {
                ProtobufFieldReader status = span.message();
                hasFailed = status.find(3, "code")
                        && List.of("2", "STATUS_CODE_ERROR").contains(status.constant());
            }
        }
        TEXTS.forEach((name, attributes) -> {
            String text = first(own, attributes);
            sent.texts.put(name, text.isEmpty() ? first(resource, attributes) : text);
        });
        if (!sent.texts.getOrDefault("method", "").isEmpty()) {
            sent.timeMillis = (double) Math.floorDiv(startNanos, 1_000_000);
            sent.durationMillis = (endNanos - startNanos) / NANOS_PER_MILLI;
            complete(sent, own, hasFailed);
            batch.add(sent.toRecord(nowMillis, geoLocator), null);
        }
    }

    private static void complete(RawRequestRecord sent, LogAttributeCollector span, boolean hasFailed) {
        // A span has no status code if its handler has thrown, or if its client has left.
        sent.status = number(
                span, hasFailed ? 500 : HttpRequestRecord.CLIENT_LEFT, "http.response.status_code", "http.status_code");
        sent.requestBytes = number(
                span,
                0,
                "http.request.body.size",
                "http.request_content_length",
                "http.request_content_length_uncompressed");
        sent.responseBytes = number(
                span,
                0,
                "http.response.body.size",
                "http.response_content_length",
                "http.response_content_length_uncompressed");
        sent.headers = headers(span);
        sent.texts.put("id", sent.headers.getOrDefault("x-request-id", ""));
        sent.texts.put("correlation_id", sent.headers.getOrDefault("x-correlation-id", ""));
        if (sent.texts.getOrDefault("path", "").isEmpty()) {
            sent.texts.put("path", "*");
            sent.texts.put("endpoint", HttpRequestRecord.UNMATCHED);
        }
    }

    /** A value is an array. The older conventions have underscores in the names. */
    private static Map<String, String> headers(LogAttributeCollector span) {
        Map<String, String> headers = new HashMap<>();
        span.map().forEach((name, values) -> {
            if (name.startsWith(HEADER)) {
                boolean isArray = values.startsWith("[\"") && values.endsWith("\"]") && values.length() > 3;
                headers.put(
                        name.substring(HEADER.length()).toLowerCase(Locale.ROOT).replace('_', '-'),
                        isArray ? LazyJsonValue.unescaped(values.substring(2, values.length() - 2)) : values);
            }
        });
        return headers;
    }

    private static String first(LogAttributeCollector all, List<String> names) {
        return names.stream()
                .map(all::get)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    private static double number(LogAttributeCollector span, double otherwise, String... names) {
        String text = first(span, List.of(names));
        try {
            return text.isEmpty() ? otherwise : Double.parseDouble(text);
        } catch (NumberFormatException other) {
            throw ExtensionRequest.invalid(names[0] + " must be a number");
        }
    }
}
