package io.synap.server.transport.http;

import io.netty.util.AsciiString;
import io.synap.server.core.dispatch.ReplyScheduler;
import io.synap.server.transport.http.canonical.CanonicalMapping;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;

/**
 * Translates a handler's JSON response to the canonical field names and formats of the REST API, as defined by the
 * route's {@link CanonicalMapping}. The translation also serves as the buffer copy that every response needs.
 * Stateless.
 */
final class CanonicalResponses {
    /** A worker thread translates larger responses, because that takes more than a millisecond. */
    private static final int INLINE_BYTES_MAX = 512 * 1024;

    private CanonicalResponses() {}

    /**
     * Whether the route has a mapping, and the response is successful, non-empty JSON that is fully buffered rather
     * than streamed.
     */
    static boolean needsTranslation(HttpServerExchange exchange) {
        return exchange.entry != null
                && exchange.route()
                        .canonical()
                        .changesResponse(exchange.request().query())
                && !exchange.hasFailed()
                && exchange.largeBody == null
                && exchange.streamedBytes < 0
                && exchange.out().size() > 0
                && AsciiString.contentEquals(exchange.contentType(), HeaderNames.JSON);
    }

    /** @param send runs on the event loop when the exchange has its response */
    static void translate(Vertx vertx, HttpServerExchange exchange, Runnable send) {
        CanonicalMapping mapping = exchange.route().canonical();
        String query = exchange.request().query();
        if (exchange.out().size() <= INLINE_BYTES_MAX) {
            try {
                exchange.preparedBody = mapping.response(exchange.out().view(), query);
            } catch (RuntimeException e) {
                ReplyScheduler.fail(exchange, e);
            }
            send.run();
            return;
        }
        exchange.detachOutput();
        ByteBuffer json = exchange.out().view();
        vertx.executeBlocking(() -> mapping.response(json, query), true).onComplete(translated -> {
            if (translated.succeeded()) {
                exchange.preparedBody = translated.result();
            } else {
                ReplyScheduler.fail(exchange, translated.cause());
            }
            send.run();
        });
    }
}
