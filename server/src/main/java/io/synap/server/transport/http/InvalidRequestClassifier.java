package io.synap.server.transport.http;

import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.limit.LimitHitCounter;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps invalid or oversized requests to error codes. Thread-safe. */
final class InvalidRequestClassifier {
    private InvalidRequestClassifier() {}

    static ErrorCode codeOf(HttpServerRequest request) {
        Throwable cause = request.decoderResult().cause();
        if (cause instanceof TooLongHttpLineException) {
            return ErrorCode.URI_TOO_LONG;
        }
        if (cause instanceof TooLongHttpHeaderException) {
            LimitHitCounter.HTTP_HEADERS.recordHit();
            return ErrorCode.HEADERS_TOO_LARGE;
        }
        return ErrorCode.MALFORMED;
    }

    /**
     * Checks the URI and header limits of an HTTP/2 request; returns null if it is within them. Netty checks them for
     * HTTP/1.1. For HTTP/2 it has only one combined limit, and also resets the stream, so that the client may miss the
     * response.
     */
    static @Nullable ErrorCode checkSizeLimits(HttpServerRequest request, HttpLimits limits) {
        if (request.version() != HttpVersion.HTTP_2) {
            return null;
        }
        if (request.uri().length() > limits.uriBytesMax()) {
            return ErrorCode.URI_TOO_LONG;
        }
        int bytes = 0;
        for (Map.Entry<String, String> header : request.headers()) {
            bytes += header.getKey().length() + header.getValue().length();
        }
        if (bytes > limits.headerBytesMax()) {
            LimitHitCounter.HTTP_HEADERS.recordHit();
            return ErrorCode.HEADERS_TOO_LARGE;
        }
        return null;
    }
}
