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
 * Records the requests to the paths of {@code monitor.paths}, when they are answered. It encodes each at once: another thread
 * would spend more time on fetching the texts from memory. Confined to one event loop.
 */
final class HttpAccessRecorder {
    private static final CharSequence CORRELATION_ID = HttpHeaders.createOptimized("x-correlation-id");
    private static final CharSequence CAUSATION_ID = HttpHeaders.createOptimized("x-causation-id");

    private static final int ID_CHARS_MAX = 128;

    private final AccessRecordSink records;
    private final Set<String> paths;
    private final List<String> prefixes;

    /** Those that name a country. */
    private final List<CharSequence> geoHeaders;

    private final List<CommandSpec> unrecorded;

    // One moment on both clocks, so that a request needs no further reading of them.
    private long baseMillis;
    private long baseNanos;

    HttpAccessRecorder(AccessRecordSink records) {
        this.records = records;
        AccessRecordSink.Options options = records.options();
        unrecorded =
                options.excludedCommands().stream().map(CommandCatalogue::get).toList();
        paths = Set.copyOf(options.paths());
        prefixes = paths.stream()
                .filter(each -> each.endsWith("*"))
                .map(each -> each.substring(0, each.length() - 1))
                .toList();
        geoHeaders =
                options.geoHeaders().stream().map(HttpHeaders::createOptimized).toList();
    }

    void done(HttpServerExchange exchange, long nanos, long requestBytes, long responseBytes) {
        HttpRouter.Entry entry = exchange.entry;
        // The member that executes a request records it.
        boolean isOthers = exchange.connection.isForwarded() && !exchange.hasFailed();
        if (isOthers || !matches(exchange.path()) || (entry != null && isUnrecorded(entry.command()))) {
            return;
        }
        if (records.isEmpty()) {
            baseMillis = records.options().clock().millis();
            baseNanos = System.nanoTime();
        }
        records.add(record(exchange, nanos, requestBytes, responseBytes));
    }

    private HttpRequestRecord record(HttpServerExchange exchange, long nanos, long requestBytes, long responseBytes) {
        HttpRouter.Entry entry = exchange.entry;
        HttpServerRequest request = exchange.request();
        String endpoint =
                entry == null ? HttpRequestRecord.UNMATCHED : entry.route().template();
        // The path of a public route is a secret. One without a route can be the same with a mistake.
        String path = entry == null || entry.route().isPublic() ? endpoint : exchange.path();
        boolean isAnswered = request.response().headWritten() || exchange.status() == 101;
        Traceparent sent = Traceparent.of(exchange.sentTraceparent());
        RequestSpan span = exchange.span();
        return new HttpRequestRecord(
                baseMillis + Math.floorDiv(exchange.startNanos() - baseNanos, 1_000_000),
                nanos / 1000,
                isAnswered ? exchange.status() : HttpRequestRecord.CLIENT_LEFT,
                entry != null || HttpMethod.values().contains(request.method())
                        ? request.method().name()
                        : "_OTHER",
                endpoint,
                TextTruncation.cut(path, HttpRequestRecord.PATH_CHARS_MAX),
                "synap",
                requestBytes,
                responseBytes,
                exchange.requestId(),
                TextTruncation.cut(header(request, CORRELATION_ID), ID_CHARS_MAX),
                TextTruncation.cut(header(request, CAUSATION_ID), ID_CHARS_MAX),
                span == null ? sent.traceId() : span.context().getTraceId(),
                span == null ? "" : span.context().getSpanId(),
                sent.parentId(),
                exchange.identity().user(),
                "",
                "",
                exchange.clientAddress(),
                exchange.connection.sender() == null ? GeoLocation.NONE : place(request));
    }

    void flush() {
        records.flush();
    }

    /** For a request that is forwarded and has not come from a trusted proxy: the leader trusts this member. */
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

    @SuppressWarnings("ReferenceEquality") // Each command exists once, and comparing its parts is slow.
    private boolean isUnrecorded(CommandSpec command) {
        for (int i = 0; i < unrecorded.size(); i++) {
            if (unrecorded.get(i) == command) {
                return true;
            }
        }
        return false;
    }

    private GeoLocation place(HttpServerRequest request) {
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
