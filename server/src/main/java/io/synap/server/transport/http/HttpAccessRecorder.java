package io.synap.server.transport.http;

import io.synap.extension.http.AccessRecordSink;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.http.Traceparent;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.tracing.RequestSpan;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Records completed requests whose path matches {@code monitor.paths}. Each record is encoded immediately, because
 * another thread would lose more time to CPU cache misses. Confined to one event loop.
 */
final class HttpAccessRecorder {
    /** The HTTP status of a successful WebSocket upgrade. */
    private static final int SWITCHING_PROTOCOLS = 101;

    private static final CharSequence CORRELATION_ID = HttpHeaders.createOptimized("x-correlation-id");
    private static final CharSequence CAUSATION_ID = HttpHeaders.createOptimized("x-causation-id");

    private final AccessRecordSink records;
    private final Set<String> paths;
    private final List<String> prefixes;

    /** The headers that carry the client's country. */
    private final List<CharSequence> geoHeaders;

    private final List<CommandSpec> excludedCommands;

    // The same instant on the wall clock and the monotonic clock, so that a request needs no further clock reads.
    private long baseMillis;
    private long baseNanos;

    HttpAccessRecorder(AccessRecordSink records) {
        this.records = records;
        AccessRecordSink.Options options = records.options();
        excludedCommands =
                options.excludedCommands().stream().map(CommandCatalogue::get).toList();
        paths = Set.copyOf(options.paths());
        prefixes = paths.stream()
                .filter(pattern -> pattern.endsWith("*"))
                .map(pattern -> pattern.substring(0, pattern.length() - 1))
                .toList();
        geoHeaders =
                options.geoHeaders().stream().map(HttpHeaders::createOptimized).toList();
    }

    void onCompleted(HttpServerExchange exchange, long nanos, long requestBytes, long responseBytes) {
        HttpRouter.Entry entry = exchange.entry;
        // The member that executes a request records it.
        boolean wasForwarded = exchange.connection.isForwarded() && !exchange.hasFailed();
        if (wasForwarded || !matches(exchange.path()) || (entry != null && isExcluded(entry.command()))) {
            return;
        }
        if (records.isEmpty()) {
            baseMillis = records.options().clock().millis();
            baseNanos = System.nanoTime();
        }
        records.add(toRecord(exchange, nanos, requestBytes, responseBytes));
    }

    private HttpRequestRecord toRecord(HttpServerExchange exchange, long nanos, long requestBytes, long responseBytes) {
        HttpRouter.Entry entry = exchange.entry;
        HttpServerRequest request = exchange.request();
        String endpoint =
                entry == null ? HttpRequestRecord.UNMATCHED : entry.route().template();
        // The path of a public route contains a secret, and an unmatched path may be a mistyped one, so neither is
        // recorded.
        String path = entry == null || entry.route().isPublic() ? endpoint : exchange.path();
        boolean hasResponse = request.response().headWritten() || exchange.status() == SWITCHING_PROTOCOLS;
        Traceparent traceparent = Traceparent.of(exchange.clientTraceparent());
        RequestSpan span = exchange.span();
        // Geolocation headers are trusted only if a proxy or cluster member has reported the original sender.
        return new HttpRequestRecord(
                baseMillis + Math.floorDiv(exchange.startNanos() - baseNanos, 1_000_000),
                nanos / 1000,
                hasResponse ? exchange.status() : HttpRequestRecord.CLIENT_CLOSED_REQUEST,
                entry != null || HttpMethod.values().contains(request.method())
                        ? request.method().name()
                        : "_OTHER",
                endpoint,
                TextTruncation.truncateWithHash(path, HttpRequestRecord.PATH_CHARS_MAX),
                "synap",
                requestBytes,
                responseBytes,
                exchange.requestId(),
                TextTruncation.truncateWithHash(header(request, CORRELATION_ID), HttpRequestRecord.TEXT_CHARS_MAX),
                TextTruncation.truncateWithHash(header(request, CAUSATION_ID), HttpRequestRecord.TEXT_CHARS_MAX),
                span == null ? traceparent.traceId() : span.context().getTraceId(),
                span == null ? "" : span.context().getSpanId(),
                traceparent.parentId(),
                exchange.identity().user(),
                "",
                "",
                exchange.clientAddress(),
                exchange.connection.sender() == null ? GeoLocation.NONE : geoLocation(request));
    }

    void flush() {
        records.flush();
    }

    /**
     * Removes the geolocation headers before forwarding a request that did not come from a trusted proxy, because the
     * leader trusts this member's headers.
     */
    void removeGeoHeaders(MultiMap headers) {
        geoHeaders.forEach(headers::remove);
    }

    private boolean matches(String path) {
        for (int i = 0; i < prefixes.size(); i++) {
            if (path.startsWith(prefixes.get(i))) {
                return true;
            }
        }
        return paths.contains(path);
    }

    @SuppressWarnings("ReferenceEquality") // Each CommandSpec has a single instance, and equals() would compare all its
    // components.
    private boolean isExcluded(CommandSpec command) {
        for (int i = 0; i < excludedCommands.size(); i++) {
            if (excludedCommands.get(i) == command) {
                return true;
            }
        }
        return false;
    }

    private GeoLocation geoLocation(HttpServerRequest request) {
        for (int i = 0; i < geoHeaders.size(); i++) {
            if (request.getHeader(geoHeaders.get(i)) != null) {
                return records.locate(name -> header(request, name));
            }
        }
        return GeoLocation.NONE;
    }

    private static String header(HttpServerRequest request, CharSequence name) {
        return Objects.requireNonNullElse(request.getHeader(name), "");
    }
}
