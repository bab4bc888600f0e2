package io.synap.server.core.dispatch;

import java.util.concurrent.CompletableFuture;

/** Aborts a handler that has changed nothing. The handler is retried with the hook's response, or after a fence. */
final class HandlerSuspendedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Completes on the event loop. */
    final transient CompletableFuture<?> answer;

    /** Whether the handler starts again also if the client has left. */
    final boolean outlastsClient;

    HandlerSuspendedException(CompletableFuture<?> answer, boolean outlastsClient) {
        super(null, null, false, false);
        this.answer = answer;
        this.outlastsClient = outlastsClient;
    }
}
