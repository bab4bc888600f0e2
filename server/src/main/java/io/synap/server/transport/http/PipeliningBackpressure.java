package io.synap.server.transport.http;

import io.synap.server.transport.http.HttpConnectionState.Phase;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;

/**
 * Applies backpressure to pipelined HTTP/1 requests. Stateless; called on the event loop of the connection.
 *
 * <p>Vert.x starts the next request within the call that ends a reply, however much the client has left unread. It
 * stops reading only while a request has no reply. So a request that waits here limits the memory of its connection.
 */
final class PipeliningBackpressure {
    private PipeliningBackpressure() {}

    /** Whether the last request is still being finished, or the client has not taken enough of the earlier replies. */
    static boolean mustWait(HttpServerRequest request, HttpConnectionState connection) {
        if (request.version() == HttpVersion.HTTP_2) {
            return false;
        }
        boolean isFree = connection.isIn(Phase.IDLE) || connection.isIn(Phase.FRESH);
        return !isFree || request.response().writeQueueFull();
    }

    /** Runs one of the tasks in a later turn of the event loop: the first if the reply can be sent, the second if the client has left. */
    static void await(HttpServerExchange exchange, Runnable begin, Runnable abandon) {
        exchange.request().pause();
        exchange.connection.forgetRequest();
        exchange.connection.later(() -> tryToBegin(exchange, begin, abandon));
    }

    private static void tryToBegin(HttpServerExchange exchange, Runnable begin, Runnable abandon) {
        HttpConnectionState connection = exchange.connection;
        HttpServerResponse response = exchange.request().response();
        if (response.closed() || connection.isClosing()) {
            abandon.run();
        } else if (response.writeQueueFull()) {
            connection.enter(Phase.SENDING, System.nanoTime());
            response.closeHandler(closed -> abandon.run());
            response.drainHandler(drained -> {
                response.drainHandler(null).closeHandler(null);
                connection.later(() -> tryToBegin(exchange, begin, abandon));
            });
        } else {
            connection.enter(Phase.BUSY, System.nanoTime());
            exchange.request().resume();
            begin.run();
        }
    }
}
