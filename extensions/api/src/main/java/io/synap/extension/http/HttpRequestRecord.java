package io.synap.extension.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;

/**
 * The metadata of a completed HTTP request, without headers or bodies. Unknown strings are empty, and unknown sizes are
 * 0. Immutable.
 *
 * @param timeMillis the start time
 * @param endpoint the route template, such as {@code /users/:id}
 * @param path the path without the query
 * @param id the request id assigned by the service
 */
public record HttpRequestRecord(
        long timeMillis,
        long durationMicros,
        int status,
        String method,
        String endpoint,
        String path,
        String service,
        long requestBytes,
        long responseBytes,
        String id,
        String correlationId,
        String causationId,
        String traceId,
        String spanId,
        String parentSpanId,
        String user,
        String version,
        String stage,
        String ip,
        GeoLocation geo) {
    /** The nginx status for a client that disconnected before the response. */
    public static final int CLIENT_CLOSED_REQUEST = 499;

    /** The endpoint of requests that matched no route. */
    public static final String UNMATCHED = "(unmatched)";

    public static final int PATH_CHARS_MAX = 2048;

    /** The length limit of the ids, and of the texts that describe the service and the client. */
    public static final int TEXT_CHARS_MAX = 128;

    /** Creates a record with only the required fields, using the path as the endpoint. */
    public static HttpRequestRecord of(long timeMillis, String method, String path, int status, long durationMicros) {
        return new HttpRequestRecord(
                timeMillis,
                durationMicros,
                status,
                method,
                path,
                path,
                "",
                0,
                0,
                "",
                "",
                "",
                "",
                "",
                "",
                "",
                "",
                "",
                "",
                GeoLocation.NONE);
    }

    public HttpRequestRecord withLocation(GeoLocation location) {
        return with(endpoint, path, user, location);
    }

    /** Returns a copy with these four fields replaced. */
    public HttpRequestRecord with(String endpoint, String path, String user, GeoLocation location) {
        return new HttpRequestRecord(
                timeMillis,
                durationMicros,
                status,
                method,
                endpoint,
                path,
                service,
                requestBytes,
                responseBytes,
                id,
                correlationId,
                causationId,
                traceId,
                spanId,
                parentSpanId,
                user,
                version,
                stage,
                ip,
                location);
    }

    public double durationMillis() {
        return durationMicros / 1000.0;
    }

    /** Converts the record to JSON with the field names of the ingest API. Unknown strings become null. */
    public ObjectNode json() {
        ObjectNode json = SnakeCaseJson.object()
                .put("time_ms", timeMillis)
                .put("method", method)
                .put("endpoint", endpoint)
                .put("path", path)
                .put("status", status)
                .put("duration_ms", durationMillis())
                .put("request_bytes", requestBytes)
                .put("response_bytes", responseBytes);
        put(json, "service", service);
        put(json, "id", id);
        put(json, "correlation_id", correlationId);
        put(json, "causation_id", causationId);
        put(json, "trace_id", traceId);
        put(json, "span_id", spanId);
        put(json, "parent_span_id", parentSpanId);
        put(json, "user", user);
        put(json, "version", version);
        put(json, "stage", stage);
        put(json, "ip", ip);
        return json.set("geo", geo.json());
    }

    private static void put(ObjectNode json, String name, String text) {
        json.put(name, text.isEmpty() ? null : text);
    }
}
