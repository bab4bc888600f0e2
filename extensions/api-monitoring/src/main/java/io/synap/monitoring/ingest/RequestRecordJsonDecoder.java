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
import io.synap.protocol.text.UnknownNameMessages;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decodes request records from a JSON array, {@code {"requests":[…]}}, or NDJSON. Confined to one thread. */
final class RequestRecordJsonDecoder {
    private static final int HEADERS_MAX = 128;

    /** One above the snapshot limit, so that the redactor can recognize a truncated value. */
    private static final int HEADER_CHARS_MAX = (8 << 10) + 1;

    /** The estimated heap overhead of a capture, excluding its string contents. */
    private static final int CAPTURE_OVERHEAD_BYTES = 2048;

    private static final int HEADER_OVERHEAD_BYTES = 128;

    private static final Set<String> TEXT_FIELDS = Set.of(
            "method",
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
            "ip");
    private static final Set<String> RECORD_FIELDS = Stream.concat(
                    TEXT_FIELDS.stream(),
                    Stream.of(
                            "time_ms",
                            "duration_ms",
                            "status",
                            "request_bytes",
                            "response_bytes",
                            "headers",
                            "geo",
                            "capture"))
            .collect(Collectors.toUnmodifiableSet());
    private static final Set<String> GEO_FIELDS = Set.of("country", "region", "city", "lat", "lon");
    private static final Set<String> CAPTURE_FIELDS = Set.of(
            "query",
            "headers",
            "body",
            "body_encoding",
            "body_truncated",
            "response_headers",
            "response_body",
            "response_body_encoding",
            "response_body_truncated");
    private static final Set<String> BATCH_FIELDS = Set.of("requests");

    private final RequestIngestBatch batch;
    private final GeoLocator geoLocator;
    private final long nowMillis;

    RequestRecordJsonDecoder(RequestIngestBatch batch, GeoLocator geoLocator, long nowMillis) {
        this.batch = batch;
        this.geoLocator = geoLocator;
        this.nowMillis = nowMillis;
    }

    /**
     * Decodes a request body, and adds its records to the batch.
     *
     * @throws SynapException MALFORMED if the body is not JSON; in NDJSON, only the malformed line is rejected
     */
    void read(String contentType, byte[] body) {
        boolean declaresJsonLines = contentType.contains("ndjson") || contentType.contains("jsonl");
        boolean isJsonLines = declaresJsonLines || looksLikeJsonLines(body);
        for (int position = LazyJsonValue.skipBlanks(body, 0, body.length); position < body.length; ) {
            int start = position;
            // Plain JSON is decoded here while its end is found. An NDJSON line is decoded below.
            int end = isJsonLines
                    ? LazyJsonValue.lineEnd(body, position)
                    : decodeTopLevelValue(LazyJsonValue.parseFirstValue(body, position, body.length));
            if (isJsonLines) {
                batch.decodeRecord(() -> addRecord(LazyJsonValue.parseSingleObject(body, start, end)));
            }
            position = LazyJsonValue.skipBlanks(body, end, body.length);
        }
    }

    /** Whether the first line starts and ends like an object and more content follows. */
    private static boolean looksLikeJsonLines(byte[] body) {
        int start = LazyJsonValue.skipBlanks(body, 0, body.length);
        int end = LazyJsonValue.lineEnd(body, start);
        int next = LazyJsonValue.skipBlanks(body, end, body.length);
        return next < body.length && body[start] == '{' && body[end - (body[end - 1] == '\r' ? 2 : 1)] == '}';
    }

    /** Decodes one top-level JSON value and returns its end position. */
    private int decodeTopLevelValue(LazyJsonValue value) {
        LazyJsonValue records = value.isArray() ? value : value.findNonNullMember("requests");
        if (records != null && value.isObject()) {
            refuseUnknownFields(value, "", BATCH_FIELDS);
        }
        for (LazyJsonValue element : records == null ? List.of(value) : records.elements()) {
            batch.decodeRecord(() -> addRecord(element));
        }
        return value.end();
    }

    private void addRecord(LazyJsonValue record) {
        if (!record.isObject()) {
            throw ExtensionRequest.invalid("a record must be an object");
        }
        RawRequestRecord rawRecord = new RawRequestRecord();
        HttpCapture capture = null;
        for (LazyJsonValue field : record.members()) {
            String name = field.name();
            refuseIfUnknown("", name, RECORD_FIELDS);
            if (field.isNull()) {
                continue;
            }
            switch (name) {
                case "time_ms" -> rawRecord.timeMillis = number(field);
                case "duration_ms" -> rawRecord.durationMillis = number(field);
                case "status" -> rawRecord.status = number(field);
                case "request_bytes" -> rawRecord.requestBytes = number(field);
                case "response_bytes" -> rawRecord.responseBytes = number(field);
                case "headers" -> rawRecord.headers = headers(field);
                case "geo" -> rawRecord.geo = geo(requireObject(field));
                case "capture" -> capture = capture(requireObject(field));
                default -> rawRecord.texts.put(name, text(field));
            }
        }
        batch.add(rawRecord.toRecord(nowMillis, geoLocator), capture);
    }

    private static void refuseUnknownFields(LazyJsonValue object, String prefix, Set<String> known) {
        for (LazyJsonValue field : object.members()) {
            refuseIfUnknown(prefix, field.name(), known);
        }
    }

    private static void refuseIfUnknown(String prefix, String name, Set<String> known) {
        if (!known.contains(name)) {
            throw ExtensionRequest.invalid(UnknownNameMessages.of("field", prefix, name, known));
        }
    }

    private static GeoLocation geo(LazyJsonValue geo) {
        refuseUnknownFields(geo, "geo.", GEO_FIELDS);
        return GeoLocationParser.of(
                text(geo, "country"),
                text(geo, "region"),
                text(geo, "city"),
                text(geo, "lat"),
                text(geo, "lon"),
                GeoLocation.Source.PLATFORM);
    }

    /** Reads the headers and bodies that were captured for replay, and charges their heap size to the batch. */
    private HttpCapture capture(LazyJsonValue capture) {
        refuseUnknownFields(capture, "capture.", CAPTURE_FIELDS);
        // A character takes up to two bytes.
        batch.reserveHeap(CAPTURE_OVERHEAD_BYTES + 2L * capture.length());
        Map<String, String> headers = headers(capture.findNonNullMember("headers"));
        Map<String, String> responseHeaders = headers(capture.findNonNullMember("response_headers"));
        batch.reserveHeap((long) HEADER_OVERHEAD_BYTES * (headers.size() + responseHeaders.size()));
        String query = text(capture, "query");
        return new HttpCapture(
                query.startsWith("?") ? query.substring(1) : query,
                headers,
                body(capture, "body"),
                responseHeaders,
                body(capture, "response_body"));
    }

    /** Reads a captured body. An object or array is stored as JSON text. */
    private static HttpCapture.Body body(LazyJsonValue capture, String name) {
        LazyJsonValue body = capture.findNonNullMember(name);
        String encoding = text(capture, name + "_encoding");
        if (!List.of("", "text", "base64").contains(encoding)) {
            throw ExtensionRequest.invalid(name + "_encoding must be text or base64");
        }
        boolean isTruncated = text(capture, name + "_truncated").equals("true")
                || (body != null && body.length() > IngestTextDecoder.BYTES_MAX);
        return new HttpCapture.Body(body == null ? "" : body.startOfText(), encoding.equals("base64"), isTruncated);
    }

    /**
     * Reads headers, whose values may be arrays. Excess headers are dropped, because rejecting the record would let a
     * client evade monitoring.
     */
    private static Map<String, String> headers(@Nullable LazyJsonValue object) {
        Map<String, String> headers = new LinkedHashMap<>();
        int count = 0;
        for (LazyJsonValue field : object == null
                ? List.<LazyJsonValue>of()
                : requireObject(object).members()) {
            for (LazyJsonValue value : field.isArray() ? field.elements() : List.of(field)) {
                if (++count > HEADERS_MAX) {
                    return headers;
                }
                if (!value.isNull()) {
                    headers.merge(
                            field.name().toLowerCase(Locale.ROOT),
                            TextTruncation.truncate(value.text(), HEADER_CHARS_MAX),
                            (first, next) -> first + ", " + next);
                }
            }
        }
        return headers;
    }

    private static LazyJsonValue requireObject(LazyJsonValue value) {
        if (!value.isObject()) {
            throw ExtensionRequest.invalid(value.name() + " must be an object");
        }
        return value;
    }

    private static String text(LazyJsonValue object, String name) {
        LazyJsonValue value = object.findNonNullMember(name);
        return value == null ? "" : text(value);
    }

    /** Returns a scalar as a string. Numbers are accepted, because many services use numeric ids. */
    private static String text(LazyJsonValue value) {
        if (value.isObject() || value.isArray()) {
            throw ExtensionRequest.invalid(value.name() + " must be a text");
        }
        return value.text();
    }

    private static double number(LazyJsonValue value) {
        try {
            return value.doubleValue();
        } catch (SynapException e) {
            throw ExtensionRequest.invalid(value.name() + " must be a number");
        }
    }
}
