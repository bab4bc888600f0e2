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
    static void follow(HttpServerExchange exchange) {
        HttpServerResponse response = exchange.request().response();
        if (exchange.request().version() == HttpVersion.HTTP_1_0) {
            // There are no chunks, so only the end of the connection ends a body of unknown length.
            response.bodyEndHandler(ended -> {
                if (response.bytesWritten() > 0 && !response.headers().contains(HeaderNames.CONTENT_LENGTH)) {
                    exchange.connection.closing();
                    exchange.closeConnection();
                }
            });
        }
        // Vert.x recognizes "close" only if it is the whole value.
        String options = exchange.header(HeaderNames.CONNECTION);
        if (options != null
                && options.indexOf(',') >= 0
                && Stream.of(options.split(",", -1))
                        .anyMatch(each -> each.strip().equalsIgnoreCase("close"))) {
            closeAfter(exchange);
        }
    }

    /** Tells a client that waits for it to send its body. */
    static void sendContinue(HttpServerExchange exchange) {
        if (expectsContinue(exchange.request())) {
            exchange.continued = true;
            exchange.request().response().writeContinue();
        }
    }

    /** A client that was not asked for its body may leave it out. Its next request would then be read as this body. */
    static void beforeReply(HttpServerExchange exchange) {
        HttpServerRequest request = exchange.request();
        if (request.version() == HttpVersion.HTTP_1_1 && !exchange.continued && expectsContinue(request)) {
            String length = request.getHeader(HeaderNames.CONTENT_LENGTH);
            boolean hasBody =
                    length == null ? request.getHeader(HeaderNames.TRANSFER_ENCODING) != null : !length.equals("0");
            if (hasBody && !request.isEnded() && !exchange.connection.isClosing()) {
                closeAfter(exchange);
            }
        }
    }

    /** A client of HTTP/1.0 would take the status 100 for the answer (RFC 9110, section 10.1.1). */
    private static boolean expectsContinue(HttpServerRequest request) {
        return request.version() != HttpVersion.HTTP_1_0
                && "100-continue".equalsIgnoreCase(request.getHeader(HeaderNames.EXPECT));
    }

    /** Closes the connection when reply and request have ended. A client that still sends could not read the reply. */
    private static void closeAfter(HttpServerExchange exchange) {
        HttpServerRequest request = exchange.request();
        exchange.connection.closing();
        request.response().endHandler(sent -> {
            if (request.isEnded()) {
                exchange.closeConnection();
            } else {
                request.endHandler(ended -> exchange.closeConnection());
            }
        });
    }
}
