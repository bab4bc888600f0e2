package io.synap.monitoring.ingest;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.ingest.shipper.IngestTextDecoder;
import io.synap.logs.ingest.shipper.LazyJsonValue;
import io.synap.monitoring.geo.GeoLocationParser;
import io.synap.monitoring.geo.GeoLocator;
import io.synap.monitoring.request.HttpCapture;
import io.synap.protocol.error.SynapException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads a batch of records: an array, {@code {"requests":[…]}}, or one record a line. Confined to one thread. */
final class RequestRecordJsonDecoder {
    private static final int HEADERS_MAX = 128;

    /** One more than a snapshot keeps, so that it does not take the start of a value for the whole. */
    private static final int HEADER_CHARS_MAX = (8 << 10) + 1;

    /** Of the objects around the texts of a capture, and of those of a header. */
    private static final int CAPTURE_BYTES = 2048;

    private static final int HEADER_BYTES = 128;

    private final RequestIngestBatch batch;
    private final GeoLocator geoLocator;
    private final long nowMillis;

    RequestRecordJsonDecoder(RequestIngestBatch batch, GeoLocator geoLocator, long nowMillis) {
        this.batch = batch;
        this.geoLocator = geoLocator;
        this.nowMillis = nowMillis;
    }

    /** @throws SynapException MALFORMED if the body is not JSON; of JSON lines only that line is rejected */
    void read(String contentType, byte[] body) {
        boolean saysLines = contentType.contains("ndjson") || contentType.contains("jsonl");
        boolean hasLines = saysLines || startsAsLines(body);
        for (int at = LazyJsonValue.skipBlanks(body, 0, body.length); at < body.length; ) {
            int start = at;
            int end =
                    hasLines ? LazyJsonValue.lineEnd(body, at) : readValue(LazyJsonValue.first(body, at, body.length));
            if (hasLines) {
                batch.read(() -> add(LazyJsonValue.object(body, start, end)));
            }
            at = LazyJsonValue.skipBlanks(body, end, body.length);
        }
    }

    /** The first two lines start an object. No printer of JSON does that within one value, unless that is an array. */
    private static boolean startsAsLines(byte[] body) {
        int start = LazyJsonValue.skipBlanks(body, 0, body.length);
        int end = LazyJsonValue.lineEnd(body, start);
        int next = LazyJsonValue.skipBlanks(body, end, body.length);
        return next < body.length && body[start] == '{' && body[end - (body[end - 1] == '\r' ? 2 : 1)] == '}';
    }

    /** Returns the position after it. */
    private int readValue(LazyJsonValue value) {
        LazyJsonValue records = value.isArray() ? value : value.member("requests");
        for (LazyJsonValue each : records == null ? List.of(value) : records.elements()) {
            batch.read(() -> add(each));
        }
        return value.end();
    }

    private void add(LazyJsonValue record) {
        if (!record.isObject()) {
            throw ExtensionRequest.invalid("a record must be an object");
        }
        RawRequestRecord sent = new RawRequestRecord();
        HttpCapture capture = null;
        for (LazyJsonValue each : record.members()) {
            switch (each.isNull() ? "" : each.name()) {
                case "time_ms" -> sent.timeMillis = number(each);
                case "duration_ms" -> sent.durationMillis = number(each);
                case "status" -> sent.status = number(each);
                case "request_bytes" -> sent.requestBytes = number(each);
                case "response_bytes" -> sent.responseBytes = number(each);
                case "headers" -> sent.headers = headers(each);
                case "geo" -> sent.geo = geo(object(each));
                case "capture" -> capture = capture(object(each));
                case "method",
                        "path",
                        "endpoint",
                        "service",
                        "id",
                        "correlation_id",
                        "causation_id",
                        "trace_id",
                        "span_id",
                        "parent_span_id",
                        "user",
                        "version",
                        "stage",
                        "ip" -> sent.texts.put(each.name(), text(each));
                default -> {}
            }
        }
        batch.add(sent.toRecord(nowMillis, geoLocator), capture);
    }

    private static GeoLocation geo(LazyJsonValue geo) {
        return GeoLocationParser.of(
                text(geo, "country"),
                text(geo, "region"),
                text(geo, "city"),
                text(geo, "lat"),
                text(geo, "lon"),
                GeoLocation.Source.PLATFORM);
    }

    private HttpCapture capture(LazyJsonValue capture) {
        // A character takes up to two bytes.
        batch.take(CAPTURE_BYTES + 2L * capture.length());
        Map<String, String> headers = headers(capture.member("headers"));
        Map<String, String> responseHeaders = headers(capture.member("response_headers"));
        batch.take((long) HEADER_BYTES * (headers.size() + responseHeaders.size()));
        String query = text(capture, "query");
        return new HttpCapture(
                query.startsWith("?") ? query.substring(1) : query,
                headers,
                body(capture, "body"),
                responseHeaders,
                body(capture, "response_body"));
    }

    /** A body that is sent as an object or an array is its JSON. */
    private static HttpCapture.Body body(LazyJsonValue capture, String name) {
        LazyJsonValue body = capture.member(name);
        String encoding = text(capture, name + "_encoding");
        if (!List.of("", "text", "base64").contains(encoding)) {
            throw ExtensionRequest.invalid(name + "_encoding must be text or base64");
        }
        boolean isCut = text(capture, name + "_truncated").equals("true")
                || (body != null && body.length() > IngestTextDecoder.BYTES_MAX);
        return new HttpCapture.Body(body == null ? "" : body.text(), encoding.equals("base64"), isCut);
    }

    /** The values of a repeated header can be an array. Too many headers do not reject the record: a client could hide that way. */
    private static Map<String, String> headers(@Nullable LazyJsonValue object) {
        Map<String, String> headers = new LinkedHashMap<>();
        int count = 0;
        for (LazyJsonValue each :
                object == null ? List.<LazyJsonValue>of() : object(object).members()) {
            for (LazyJsonValue value : each.isArray() ? each.elements() : List.of(each)) {
                if (++count > HEADERS_MAX) {
                    return headers;
                }
                if (!value.isNull()) {
                    headers.merge(
                            each.name().toLowerCase(Locale.ROOT),
                            TextTruncation.cut(value.text(), HEADER_CHARS_MAX),
                            (first, next) -> first + ", " + next);
                }
            }
        }
        return headers;
    }

    private static LazyJsonValue object(LazyJsonValue value) {
        if (!value.isObject()) {
            throw ExtensionRequest.invalid(value.name() + " must be an object");
        }
        return value;
    }

    private static String text(LazyJsonValue object, String name) {
        LazyJsonValue value = object.member(name);
        return value == null ? "" : text(value);
    }

    /** A number is its digits, because many services have such ids. */
    private static String text(LazyJsonValue value) {
        if (value.isObject() || value.isArray()) {
            throw ExtensionRequest.invalid(value.name() + " must be a text");
        }
        return value.text();
    }

    private static double number(LazyJsonValue value) {
        try {
            return value.fraction();
        } catch (SynapException other) {
            throw ExtensionRequest.invalid(value.name() + " must be a number");
        }
    }
}
