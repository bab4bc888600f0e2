package io.synap.server.transport.http;

import io.synap.server.transport.http.HttpConnectionState.Phase;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;

/**
 * Applies backpressure to pipelined HTTP/1 requests. Stateless; called on the connection's event loop.
 *
 * <p>Vert.x starts the next request within the call that ends a response, regardless of how much the client has left
 * unread. It stops reading only while a request has no response. Delaying a request here therefore bounds the
 * connection's memory.
 */
final class PipeliningBackpressure {
    private PipeliningBackpressure() {}

    /** Returns whether the previous request is still being finished, or the write queue is full. */
    static boolean mustWait(HttpServerRequest request, HttpConnectionState connection) {
        if (request.version() == HttpVersion.HTTP_2) {
            return false;
        }
        boolean isFree = connection.isInPhase(Phase.IDLE) || connection.isInPhase(Phase.FRESH);
        return !isFree || request.response().writeQueueFull();
    }

    /**
     * Pauses the request. A later event loop iteration runs {@code begin} once the connection is writable, or
     * {@code abandon} if the client has disconnected.
     */
    static void await(HttpServerExchange exchange, Runnable begin, Runnable abandon) {
        exchange.request().pause();
        exchange.connection.clearRequestState();
        exchange.connection.runLater(() -> tryToBegin(exchange, begin, abandon));
    }

    private static void tryToBegin(HttpServerExchange exchange, Runnable begin, Runnable abandon) {
        HttpConnectionState connection = exchange.connection;
        HttpServerResponse response = exchange.request().response();
        if (response.closed() || connection.isClosing()) {
            abandon.run();
        } else if (response.writeQueueFull()) {
            connection.enterPhase(Phase.SENDING, System.nanoTime());
            response.closeHandler(closed -> abandon.run());
            response.drainHandler(drained -> {
                response.drainHandler(null).closeHandler(null);
                connection.runLater(() -> tryToBegin(exchange, begin, abandon));
            });
        } else {
            connection.enterPhase(Phase.BUSY, System.nanoTime());
            exchange.request().resume();
            begin.run();
        }
    }
}
