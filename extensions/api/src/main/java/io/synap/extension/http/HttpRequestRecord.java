package io.synap.extension.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;

/**
 * An HTTP request that was answered, without headers and bodies. A text that is not known is empty, and such a size is 0.
 * Immutable.
 *
 * @param timeMillis when it started
 * @param endpoint the template of its route, such as {@code /users/:id}
 * @param path without the query
 * @param id the id that the service has given to the request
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
    /** The status of a request whose client has left before the response, as in nginx. */
    public static final int CLIENT_CLOSED_REQUEST = 499;

    /** The endpoint of requests that no route has taken. */
    public static final String UNMATCHED = "(unmatched)";

    public static final int PATH_CHARS_MAX = 2048;

    /** A record with only what is required. Its endpoint is its path. */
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

    /** With other values for these four fields. */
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

    /** With the names that services send; a text that is not known is null. */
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
