package io.synap.middleware;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request that the application is handling. When its response ends, it is queued for Synap as one JSON record.
 * If the request is sampled or matches the configured predicate, the record includes a <em>capture</em>: the query
 * string, headers and bodies. Thread-safe.
 */
public final class MonitoredRequest {
    /** The endpoint of requests that no route has matched. */
    static final String UNMATCHED = "(unmatched)";

    /** The status of a request whose client disconnected before the response, as in nginx. */
    static final int CLIENT_CLOSED_REQUEST = 499;

    /** Matches the geolocation headers of Cloudflare, Vercel, Netlify, CloudFront and App Engine. */
    private static final Pattern GEO = Pattern.compile("cf-(ip(country|city|latitude|longitude)|region)|x-vercel-ip-.*"
            + "|x-nf-geo|cloudfront-viewer-(country.*|city|l.*itude)|x-appengine-(country|region|city.*)");

    /** Matches the names of headers that may hold credentials. */
    private static final Pattern SECRET = Pattern.compile("passw|passphrase|token|secret|cookie|credential|session"
            + "|(^|[-_])auth|(key|pass|pwd|sig|signature|jwt|otp|assertion)$");

    private static final Pattern ID = Pattern.compile("[!-~]{1,128}");
    /** Follows W3C Trace Context: only versions after 00 may have extra fields, and all-zero IDs are invalid. */
    private static final Pattern TRACEPARENT = Pattern.compile(
            "(?!ff|00.{54})[\\da-f]{2}-(?!0{32})([\\da-f]{32})-(?!0{16})([\\da-f]{16})-[\\da-f]{2}(?:-|$)");

    record Head(
            @Nullable String query,
            Iterable<Map.Entry<String, String>> headers,
            @Nullable String ip) {}

    /** The headers are only read for a capture. */
    record Outcome(String endpoint, int status, Supplier<Iterable<Map.Entry<String, String>>> headers) {}

    final HttpBodyCapture requestBody;
    final HttpBodyCapture responseBody;

    private final RequestMonitor.Content content;
    private final RequestRecordSender recordSender;
    private final String id;
    private final boolean sampled;
    private final String method;
    private final String path;
    private final @Nullable String query;
    private final Map<String, String> headers;
    private final @Nullable String traceId;
    private final @Nullable String parentSpanId;
    private final String correlationId;
    private final long timeMillis = System.currentTimeMillis();
    private final long startNanos = System.nanoTime();
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile @Nullable String endpoint;
    private volatile @Nullable String user;
    private volatile @Nullable String ip;

    MonitoredRequest(
            RequestMonitor.Content content,
            RequestRecordSender recordSender,
            String id,
            boolean sampled,
            String method,
            String path,
            Head head) {
        this.content = content;
        this.recordSender = recordSender;
        this.id = id;
        this.sampled = sampled;
        this.method = method;
        this.path = path;
        query = head.query();
        ip = head.ip();
        headers = mergeHeaders(head.headers());
        Matcher trace = TRACEPARENT.matcher(headers.getOrDefault("traceparent", ""));
        traceId = trace.lookingAt() ? trace.group(1) : null;
        parentSpanId = traceId == null ? null : trace.group(2);
        correlationId = idIn(headers, "x-correlation-id")
                .or(() -> idIn(headers, "x-request-id"))
                .orElse(Objects.requireNonNullElse(traceId, id));
        // A capture predicate is evaluated only when the request ends, so bodies must be buffered whenever one is
        // configured.
        int bytesMax = sampled || content.when() != null ? content.bodyBytesMax() : 0;
        requestBody = new HttpBodyCapture(bytesMax);
        responseBody = new HttpBodyCapture(bytesMax);
    }

    public String id() {
        return id;
    }

    public String correlationId() {
        return correlationId;
    }

    /** Returns the correlation and causation headers to propagate to downstream calls and messages. */
    public Map<String, String> headers() {
        return Map.of("x-correlation-id", correlationId, "x-causation-id", id);
    }

    /** Replaces the template of the route. */
    public void setEndpoint(String template) {
        endpoint = template;
    }

    public void setUser(String name) {
        user = name;
    }

    /** Overrides the client IP address, for example behind a proxy. */
    public void setIp(String address) {
        ip = address;
    }

    /** The Content-Length of the request; -1 without one. */
    long contentLength() {
        try {
            return Math.max(-1, Long.parseLong(headers.getOrDefault("content-length", "-1")));
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** Queues the record of this request. Later calls are ignored. Never throws. */
    void end(Supplier<Outcome> outcome) {
        Duration duration = Duration.ofNanos(System.nanoTime() - startNanos);
        try {
            if (!ended.getAndSet(true)) {
                recordSender.add(toJsonLine(outcome.get(), duration));
            }
        } catch (RuntimeException e) {
            recordSender.reportFailure(e);
        }
    }

    private byte[] toJsonLine(Outcome outcome, Duration duration) {
        String template = Objects.requireNonNullElse(endpoint, outcome.endpoint());
        long contentLength = contentLength();
        JsonLineBuilder json = new JsonLineBuilder()
                .text("method", method)
                .text("path", path)
                .text("endpoint", template)
                .literal("status", outcome.status())
                .literal("time_ms", timeMillis)
                .literal("duration_ms", duration.toNanos() / 1e6)
                .literal("request_bytes", contentLength >= 0 ? contentLength : requestBody.bytes())
                .literal("response_bytes", responseBody.bytes())
                .text("id", id)
                .text("correlation_id", correlationId)
                .text("causation_id", idIn(headers, "x-causation-id").orElse(null))
                .text("trace_id", traceId)
                .text("parent_span_id", parentSpanId)
                .text("user", user)
                .text("ip", ip)
                .texts(
                        "headers",
                        headers,
                        name -> GEO.matcher(name).matches()
                                || (content.headers().contains(name) && isSafeToRecord(name)));
        content.labels().forEach(json::text);
        if (sampled || shouldCapture(new RequestMonitor.Ended(method, path, template, outcome.status(), duration))) {
            json.open("capture").text("query", query).texts("headers", headers, this::isSafeToRecord);
            json.texts("response_headers", mergeHeaders(outcome.headers().get()), this::isSafeToRecord);
            requestBody.writeTo(json, "body");
            responseBody.writeTo(json, "response_body");
            json.close();
        }
        return json.line();
    }

    private boolean shouldCapture(RequestMonitor.Ended request) {
        Predicate<RequestMonitor.Ended> when = content.when();
        try {
            return when != null && when.test(request);
        } catch (RuntimeException e) {
            recordSender.reportFailure(e);
            return false;
        }
    }

    private boolean isSafeToRecord(String header) {
        return !SECRET.matcher(header).find() && !content.secretHeaders().contains(header);
    }

    private static Optional<String> idIn(Map<String, String> headers, String name) {
        return Optional.ofNullable(headers.get(name)).filter(ID.asMatchPredicate());
    }

    private static Map<String, String> mergeHeaders(Iterable<Map.Entry<String, String>> headers) {
        Map<String, String> all = new LinkedHashMap<>();
        for (Map.Entry<String, String> header : headers) {
            all.merge(header.getKey().toLowerCase(Locale.ROOT), header.getValue(), (one, next) -> one + ", " + next);
        }
        return all;
    }
}
