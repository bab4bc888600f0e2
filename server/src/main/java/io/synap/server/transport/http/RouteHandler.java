package io.synap.server.transport.http;

import io.synap.server.core.dispatch.CommandHandler;

/**
 * Answers the requests of one route, on the event loop that read them: writes the reply into the exchange, throws an
 * exception, or defers. It may be called again from the start if the log had no capacity, so it checks for space before
 * it changes anything.
 */
public interface RouteHandler {
    void handle(HttpServerExchange exchange);

    /** Executes a command. Its arguments are in the path, the query or the body. */
    static RouteHandler to(CommandHandler handler) {
        return to(handler, 0);
    }

    /**
     * Like {@link #to(CommandHandler)}.
     *
     * @param firstVariable the index of the path variable that holds the command's first resource name
     */
    static RouteHandler to(CommandHandler handler, int firstVariable) {
        return exchange -> handler.handle(new RestCommandCall(exchange, firstVariable));
    }
}
