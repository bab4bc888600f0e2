package io.synap.server.transport.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.synap.extension.http.AccessRecordSink;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.logging.RequestLoggingContext;
import io.synap.server.core.quota.ClientRateLimiter;
import io.synap.server.core.socket.Http1ResponseEncoder;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.transport.http.grpc.GrpcCall;
import io.synap.server.transport.http.header.CorsOriginGuard;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.lang.ref.Cleaner;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends HTTP responses: sets the standard headers, writes the body (whole, compressed, chunked or as gRPC), and records
 * the request's metrics, span and access record. Confined to one event loop.
 */
final class HttpResponseWriter {
    /** The HTTP status of a successful WebSocket upgrade. */
    private static final int SWITCHING_PROTOCOLS = 101;

    private static final Logger LOG = LoggerFactory.getLogger(HttpResponseWriter.class);

    private static final Cleaner CLEANER = Cleaner.create();

    /**
     * The format of the Date header (RFC 9110, section 5.6.7). Java's RFC_1123_DATE_TIME does not pad the day to two
     * digits.
     */
    private static final DateTimeFormatter HTTP_DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private final Context context;
    private final int gzipBytesMin;
    private final HttpRouteMetrics unmatchedRouteMetrics;
    private final JsonResultEncoder sliceEncoder = new JsonResultEncoder(LargeValueBody.SLICE_BYTES);

    /** Protects the direct memory, without which all transports fail. Small responses are not counted. */
    final ConnectionBufferBudget unreadResponses;

    /** The separate budget of the reads of large values. */
    final ConnectionBufferBudget downloads;

    /** Writes the access records; null if the server does not record its requests. */
    final @Nullable HttpAccessRecorder recorder;

    private CharSequence cachedHttpDate = "";
    private long cachedDateEpochSeconds;

    HttpResponseWriter(Context context, HttpApiServer.Setup setup, @Nullable AccessRecordSink records) {
        this.recorder = records == null ? null : new HttpAccessRecorder(records);
        this.context = context;
        this.gzipBytesMin = setup.limits().gzipBytesMin();
        this.unreadResponses = setup.unreadResponses();
        this.downloads = setup.downloads();
        this.unmatchedRouteMetrics = setup.metrics().route("ANY", PendingReply.UNKNOWN_COMMAND_LABEL);
    }

    /**
     * Copies the response out of the shared buffer, so that it can wait while other responses are written. It may wait
     * forever if the cluster does not commit its write, so the request's memory is released first.
     *
     * @return a callback that releases the response's budget; run it before sending
     */
    Runnable detachResponse(HttpServerExchange exchange) {
        exchange.releaseBody();
        int length;
        if (exchange.largeBody != null) {
            length = LargeValueBody.SLICE_BYTES;
        } else {
            if (exchange.preparedBody == null) {
                exchange.preparedBody = exchange.out().toBuffer();
            }
            length = exchange.preparedBody.length();
        }
        if (length <= PendingReply.SMALL_REPLY_BYTES_MAX) {
            return () -> {};
        }
        ConnectionBufferBudget budget = exchange.largeBody == null ? unreadResponses : exchange.downloadBudget();
        budget.adjust(length);
        // If the response is never sent, the cleaner releases the budget when the exchange is garbage-collected. Its
        // action must not capture this writer, whose event loop can reach the exchange.
        return CLEANER.register(exchange, () -> budget.adjust(-length))::clean;
    }

    void send(HttpServerExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        if (response.closed() || response.ended()) {
            abandon(exchange);
            return;
        }
        // The count is negative until sendChunk has started a streamed response.
        if (exchange.streamedBytes >= 0) {
            endStream(exchange, response);
            return;
        }
        if (exchange.request() instanceof GrpcCall call) {
            sendGrpc(exchange, call);
            return;
        }

        setStatusAndHeaders(exchange, response);
        LargeValueBody large = exchange.largeBody;
        if (large != null) {
            sendLarge(exchange, large, response);
            return;
        }
        Buffer body = exchange.preparedBody;
        if (body == null) {
            body = exchange.out().toBuffer();
        }
        // Compression is slower than reading, so bodies can pile up. If the heap budget is exhausted, they are sent
        // uncompressed.
        if (Gzip.shouldCompress(exchange, body.length(), gzipBytesMin)
                && RequestHeapBudget.GLOBAL.tryReserveMore(estimateHeapBytes(body))) {
            sendCompressed(exchange, body, response);
        } else {
            writeBodyAndEnd(exchange, body, response);
        }
    }

    private void sendGrpc(HttpServerExchange exchange, GrpcCall call) {
        MultiMap headers = HttpHeaders.headers().add(HeaderNames.CONTENT_TYPE, exchange.contentType());
        setHeaders(exchange.responseHeaders(), headers);
        addRateLimitHeaders(exchange, headers);
        Buffer body = exchange.preparedBody == null ? exchange.out().toBuffer() : exchange.preparedBody;
        Future<Void> sent = call.reply(exchange.status(), headers, body);
        chargeUntilSent(exchange.connection, body.length(), sent);
        releaseAndRecordCompletion(exchange, body.length());
        exchange.connection.onResponseEnded(sent);
    }

    /**
     * Sends a body chunk, preceded by the headers on the first call. Completes when the chunk is written to the socket.
     * {@link #send} sends the last chunk.
     */
    Future<Void> sendChunk(HttpServerExchange exchange, Buffer chunk) {
        HttpServerResponse response = exchange.request().response();
        if (exchange.streamedBytes < 0) {
            exchange.streamedBytes = 0;
            setStatusAndHeaders(exchange, response);
            response.setChunked(true).putHeader(HeaderNames.NGINX_BUFFERING, "no");
        }
        exchange.streamedBytes += chunk.length();
        return response.write(chunk);
    }

    /**
     * Ends a streamed response. After a failure the client already has a success status, so the connection is aborted,
     * and the metrics count the error status.
     */
    private void endStream(HttpServerExchange exchange, HttpServerResponse response) {
        if (exchange.hasFailed()) {
            exchange.connection.abort(exchange.request().version());
            releaseAndRecordCompletion(exchange, 0);
        } else {
            writeBodyAndEnd(
                    exchange,
                    exchange.preparedBody == null ? exchange.out().toBuffer() : exchange.preparedBody,
                    response);
        }
    }

    /** Estimates the heap used by a body and by the encoder from which it was copied. */
    private static long estimateHeapBytes(Buffer body) {
        return 3L * body.length();
    }

    private void sendCompressed(HttpServerExchange exchange, Buffer plain, HttpServerResponse response) {
        context.executeBlocking(() -> Gzip.compress(plain), false)
                .andThen(_ -> RequestHeapBudget.GLOBAL.release(estimateHeapBytes(plain)))
                .onComplete(
                        compressed -> {
                            if (response.closed()) {
                                abandon(exchange);
                                return;
                            }
                            response.putHeader(HeaderNames.CONTENT_ENCODING, HeaderNames.GZIP);
                            response.putHeader(HeaderNames.VARY, HeaderNames.VARY_ORIGIN_AND_ENCODING);
                            writeBodyAndEnd(exchange, compressed, response);
                        },
                        failure -> {
                            LOG.error("a reply could not be compressed", failure);
                            writeBodyAndEnd(exchange, plain, response);
                        });
    }

    private void writeBodyAndEnd(HttpServerExchange exchange, Buffer body, HttpServerResponse response) {
        boolean head = exchange.request().method().equals(HttpMethod.HEAD);
        // The length must equal that of GET (RFC 9110, section 8.6). It is known only if the handler has run, as shown
        // by a body or a resource version (ETag).
        if (head && mayHaveBody(exchange.status()) && (body.length() > 0 || exchange.version() >= 0)) {
            response.putHeader(HeaderNames.CONTENT_LENGTH, Integer.toString(body.length()));
        }
        boolean hasBody = !head && mayHaveBody(exchange.status());
        Future<Void> sent = hasBody ? response.end(body) : response.end();
        chargeUntilSent(exchange.connection, body.length(), sent);
        releaseAndRecordCompletion(exchange, head ? 0 : body.length());
        exchange.connection.onResponseEnded(sent);
    }

    private void chargeUntilSent(HttpConnectionState connection, int bytes, Future<Void> sent) {
        if (bytes > PendingReply.SMALL_REPLY_BYTES_MAX) {
            connection.charge(unreadResponses, bytes);
            var _ = sent.onComplete(_ -> connection.release(unreadResponses, bytes));
        }
    }

    /** Prepares a response whose body another class writes. It is counted immediately, because it may never end. */
    HttpServerResponse beginEventStream(HttpServerExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        setStatusAndHeaders(exchange, response);
        response.setChunked(true);
        releaseAndRecordCompletion(exchange, 0);
        exchange.connection.beginEventStream(exchange.route().template());
        return response;
    }

    /** Sends an error while the body is still arriving. The connection closes after the body. */
    void sendBeforeBodyEnds(HttpServerExchange exchange) {
        exchange.connection.markClosing();
        send(exchange);
        exchange.connection.enterPhase(HttpConnectionState.Phase.BODY, System.nanoTime());
    }

    /** Finishes a request whose client has disconnected. */
    void abandon(HttpServerExchange exchange) {
        LargeValueBody large = exchange.largeBody;
        if (large != null) {
            large.close();
        }
        releaseAndRecordCompletion(exchange, 0);
    }

    /** Finishes a forwarded request after the leader's response was relayed. */
    void onForwarded(HttpServerExchange exchange) {
        releaseAndRecordCompletion(exchange, 0);
    }

    /** Finishes a request that has switched its connection to another protocol. */
    void onUpgraded(HttpServerExchange exchange) {
        releaseAndRecordCompletion(exchange, 0);
    }

    private void sendLarge(HttpServerExchange exchange, LargeValueBody large, HttpServerResponse response) {
        if (exchange.request().method().equals(HttpMethod.HEAD)) {
            if (large.form() == LargeValueBody.Form.BYTES) {
                response.putHeader(
                        HeaderNames.CONTENT_LENGTH,
                        Integer.toString(large.value().length()));
            }
            large.close();
            response.end();
            releaseAndRecordCompletion(exchange, 0);
            return;
        }
        exchange.connection.enterPhase(HttpConnectionState.Phase.SENDING, System.nanoTime());
        new LargeValueSender(
                        large,
                        exchange.request(),
                        context,
                        exchange.connection,
                        exchange.downloadBudget(),
                        sliceEncoder,
                        sent -> releaseAndRecordCompletion(exchange, sent))
                .start();
    }

    private void setStatusAndHeaders(HttpServerExchange exchange, HttpServerResponse response) {
        int status = exchange.status();
        if (status != HttpResponseStatus.OK.code()) {
            response.setStatusCode(status);
        }
        MultiMap headers = response.headers();
        List<CharSequence> common = commonHeaders(exchange);
        Http1ResponseEncoder encoder = exchange.connection.encoder;
        // With HTTP/1, the encoder writes the common headers itself.
        if (encoder != null) {
            encoder.setDefaultHeaders(common);
        } else {
            setHeaders(common, headers);
        }
        if (mayHaveBody(status)) {
            addBrowserPolicyHeaders(exchange, headers);
        }
        if (exchange.connection.secure && !CorsOriginGuard.isLoopback(exchange.request())) {
            headers.add(HeaderNames.STRICT_TRANSPORT, HeaderNames.HSTS_ONE_YEAR);
        }
        String origin = exchange.origin;
        if (origin != null) {
            headers.set(HeaderNames.ALLOW_ORIGIN, origin);
            headers.set(HeaderNames.ALLOW_CREDENTIALS, HeaderNames.TRUE);
            headers.set(HeaderNames.EXPOSE_HEADERS, HeaderNames.CORS_EXPOSED_HEADER_LIST);
        }
        setHeaders(exchange.responseHeaders(), headers);
        HttpConnectionCloser.beforeReply(exchange);
        if (exchange.connection.isClosing()) {
            headers.set(HeaderNames.CONNECTION, HeaderNames.CLOSE);
        }
        if (exchange.request().version() == HttpVersion.HTTP_2) {
            // HTTP/2 forbids connection-specific headers (RFC 9113, section 8.2.2).
            headers.remove(HeaderNames.CONNECTION);
            headers.remove(HeaderNames.UPGRADE);
        }
        addRateLimitHeaders(exchange, headers);
    }

    /**
     * Returns the names and values of the headers that nearly every response has. The only client input in them is the
     * validated request ID.
     */
    private List<CharSequence> commonHeaders(HttpServerExchange exchange) {
        List<CharSequence> headers = new ArrayList<>(16);
        if (mayHaveBody(exchange.status())) {
            addHeader(headers, HeaderNames.CONTENT_TYPE, exchange.contentType());
        }
        addHeader(headers, HeaderNames.CONTENT_TYPE_OPTIONS, HeaderNames.NO_SNIFF);
        addHeader(headers, HeaderNames.REQUEST_ID, exchange.requestId());
        addHeader(headers, HeaderNames.DATE, currentHttpDate());
        // A negative version means that the response has no ETag, so caches must not store it.
        long version = exchange.version();
        addHeader(headers, HeaderNames.CACHE_CONTROL, version < 0 ? HeaderNames.NO_STORE : HeaderNames.NO_CACHE);
        addHeader(
                headers, HeaderNames.VARY, version < 0 ? HeaderNames.VARY_ORIGIN : HeaderNames.VARY_ACCEPT_AND_ORIGIN);
        if (version >= 0) {
            String number = Long.toString(version);
            addHeader(headers, HeaderNames.VERSION, number);
            addHeader(headers, HeaderNames.ETAG, '"' + number + exchange.etagSuffix + '"');
        }
        return headers;
    }

    private static void addHeader(List<CharSequence> headers, CharSequence name, CharSequence value) {
        headers.add(name);
        headers.add(value);
    }

    private static void setHeaders(@Nullable List<CharSequence> namesAndValues, MultiMap headers) {
        for (int i = 0; namesAndValues != null && i < namesAndValues.size(); i += 2) {
            headers.set(namesAndValues.get(i), namesAndValues.get(i + 1));
        }
    }

    private static void addRateLimitHeaders(HttpServerExchange exchange, MultiMap headers) {
        if (exchange.retryAfterSeconds() > 0) {
            headers.set(HeaderNames.RETRY_AFTER, Long.toString(exchange.retryAfterSeconds()));
        }
        ClientRateLimiter limiter = exchange.authState().rateLimiter();
        if (limiter != null) {
            headers.set(HeaderNames.RATE_LIMIT_POLICY, limiter.policyHeader(exchange.rateLimitClass()));
            headers.set(HeaderNames.RATE_LIMIT, limiter.stateHeader(exchange.rateLimitClass()));
            if (exchange.status() == HttpResponseStatus.TOO_MANY_REQUESTS.code()) {
                // Another limit can have refused the request, with a longer wait.
                long existingSeconds =
                        Long.parseLong(Objects.requireNonNullElse(headers.get(HeaderNames.RETRY_AFTER), "0"));
                headers.set(HeaderNames.RETRY_AFTER, Long.toString(Math.max(existingSeconds, limiter.retrySeconds())));
            }
        }
    }

    /** Adds policy headers for browsers and search engines. */
    private static void addBrowserPolicyHeaders(HttpServerExchange exchange, MultiMap headers) {
        boolean isPublic = exchange.entry != null && exchange.route().isPublic();
        if (isPublic) {
            headers.add(HeaderNames.ROBOTS, HeaderNames.NO_INDEX);
            headers.add(HeaderNames.FRAME_OPTIONS, HeaderNames.DENY);
        }
        if (isPublic || isBrowserNavigation(exchange)) {
            headers.add(HeaderNames.CONTENT_SECURITY_POLICY, HeaderNames.CSP_DENY_ALL);
            headers.add(HeaderNames.REFERRER_POLICY, HeaderNames.NO_REFERRER);
            headers.add(HeaderNames.PERMISSIONS_POLICY, HeaderNames.NO_PERMISSIONS);
        }
    }

    /**
     * Returns whether a browser will display the response as a page or in a frame. API clients are spared the policy
     * headers, which they ignore.
     */
    static boolean isBrowserNavigation(HttpServerExchange exchange) {
        String accepted = exchange.request().getHeader(HeaderNames.ACCEPT);
        return accepted != null && accepted.contains("text/html");
    }

    /** The time in the format of HTTP, formatted once per second. */
    private CharSequence currentHttpDate() {
        long millis = System.currentTimeMillis();
        if (millis / 1_000 != cachedDateEpochSeconds) {
            cachedDateEpochSeconds = millis / 1_000;
            cachedHttpDate = HttpHeaders.createOptimized(HTTP_DATE.format(Instant.ofEpochMilli(millis)));
        }
        return cachedHttpDate;
    }

    private static boolean mayHaveBody(int status) {
        return status != 204 && status != 304;
    }

    /**
     * Logs a request with its path template. The path itself is not logged, because it contains names that clients have
     * chosen.
     */
    private static void logRequest(HttpServerExchange exchange, long nanos) {
        HttpRouter.Entry entry = exchange.entry;
        try (var _ = RequestLoggingContext.of(exchange)) {
            LOG.atDebug()
                    .addKeyValue(
                            "method",
                            entry == null ? "" : entry.route().method().name())
                    .addKeyValue(
                            "path",
                            entry == null
                                    ? PendingReply.UNKNOWN_COMMAND_LABEL
                                    : entry.route().template())
                    .addKeyValue("command", exchange.commandName())
                    .addKeyValue("status", exchange.status())
                    .addKeyValue("failed", exchange.hasFailed())
                    .addKeyValue("micros", nanos / 1_000)
                    .log("answered");
        }
    }

    /** Ends the span of a request that has its reply, or whose client has disconnected. */
    static void endSpan(HttpServerExchange exchange) {
        RequestSpan span = exchange.span();
        if (span != null) {
            HttpRouter.Entry entry = exchange.entry;
            HttpMethod method = exchange.request().method();
            int status = exchange.status();
            boolean replied = exchange.request().response().headWritten() || status == SWITCHING_PROTOCOLS;
            span.setCommand(exchange.commandName());
            span.setHttpAttributes(
                    HttpMethod.values().contains(method) ? method.name() : "",
                    entry == null ? "" : entry.route().template(),
                    replied ? status : 0);
            span.end();
        }
    }

    /** Releases the request's body, and records the audit event, access record, span and metrics. */
    private void releaseAndRecordCompletion(HttpServerExchange exchange, long finalChunkBytes) {
        if (exchange.loginAudit != null) {
            exchange.loginAudit.run();
            exchange.loginAudit = null;
        }
        long responseBytes = Math.max(0, exchange.streamedBytes) + finalChunkBytes;
        long now = System.nanoTime();
        long nanos = now - exchange.startNanos();
        if (recorder != null) {
            recorder.onCompleted(exchange, nanos, exchange.body.size(), responseBytes);
        }
        exchange.body.release();
        exchange.connection.onResponse(exchange.requestNumber, now);
        HttpRouter.Entry entry = exchange.entry;
        endSpan(exchange);
        int requestBytes = exchange.body.size();
        if (LOG.isDebugEnabled()) {
            logRequest(exchange, nanos);
        }
        if (entry == null) {
            unmatchedRouteMetrics.record(exchange.status(), nanos, requestBytes, responseBytes, exchange.span());
            return;
        }
        long unblockedNanos = exchange.withoutBlockedTime(nanos);
        entry.counter().record(exchange.status(), unblockedNanos, requestBytes, responseBytes, exchange.span());
        exchange.recordCompletion(nanos);
    }
}
