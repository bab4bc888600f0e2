package io.synap.server.transport.http;

import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.util.stream.Stream;

/**
 * Closes connections of HTTP/1 that Vert.x would keep open, although they cannot carry another request (RFC 9112, section 9.3).
 * Stateless; called on the event loop of the connection.
 */
final class HttpConnectionCloser {
    private HttpConnectionCloser() {}

    /** Called before a request is executed or forwarded. */
    static void beforeRequest(HttpServerExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        if (exchange.request().version() == HttpVersion.HTTP_1_0) {
            // HTTP/1.0 has no chunked encoding, so only closing the connection ends a body of unknown length.
            response.bodyEndHandler(ended -> {
                if (response.bytesWritten() > 0 && !response.headers().contains(HeaderNames.CONTENT_LENGTH)) {
                    exchange.connection.markClosing();
                    exchange.closeConnection();
                }
            });
        }
        // Vert.x recognizes "close" only if it is the whole value.
        String options = exchange.header(HeaderNames.CONNECTION);
        if (options != null
                && options.indexOf(',') >= 0
                && Stream.of(options.split(",", -1))
                        .anyMatch(option -> option.strip().equalsIgnoreCase("close"))) {
            closeAfter(exchange);
        }
    }

    /** Sends {@code 100 Continue} if the client expects it. */
    static void sendContinue(HttpServerExchange exchange) {
        if (expectsContinue(exchange.request())) {
            exchange.continueSent = true;
            exchange.request().response().writeContinue();
        }
    }

    /**
     * Arranges to close the connection if the client expected {@code 100 Continue} and did not get it. The client may
     * omit the body, and its next request would then be read as that body.
     */
    static void beforeReply(HttpServerExchange exchange) {
        HttpServerRequest request = exchange.request();
        if (request.version() == HttpVersion.HTTP_1_1 && !exchange.continueSent && expectsContinue(request)) {
            String length = request.getHeader(HeaderNames.CONTENT_LENGTH);
            boolean hasBody =
                    length == null ? request.getHeader(HeaderNames.TRANSFER_ENCODING) != null : !length.equals("0");
            if (hasBody && !request.isEnded() && !exchange.connection.isClosing()) {
                closeAfter(exchange);
            }
        }
    }

    /**
     * Always false for HTTP/1.0, whose clients would mistake status 100 for the final response (RFC 9110, section
     * 10.1.1).
     */
    private static boolean expectsContinue(HttpServerRequest request) {
        return request.version() != HttpVersion.HTTP_1_0
                && "100-continue".equalsIgnoreCase(request.getHeader(HeaderNames.EXPECT));
    }

    /**
     * Closes the connection after both response and request have ended. After an earlier close, a client that is still
     * sending could not read the response.
     */
    private static void closeAfter(HttpServerExchange exchange) {
        HttpServerRequest request = exchange.request();
        exchange.connection.markClosing();
        request.response().endHandler(sent -> {
            if (request.isEnded()) {
                exchange.closeConnection();
            } else {
                request.endHandler(ended -> exchange.closeConnection());
            }
        });
    }
}
