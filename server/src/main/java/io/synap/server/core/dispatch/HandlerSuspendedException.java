package io.synap.server.core.dispatch;

import java.util.concurrent.CompletableFuture;

/** Aborts a handler that has changed nothing. The handler is retried with the hook's response, or after a fence. */
final class HandlerSuspendedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The handler is restarted when this future completes. */
    final transient CompletableFuture<?> resumeSignal;

    /** Whether the handler is restarted even if the client has disconnected. */
    final boolean survivesDisconnect;

    HandlerSuspendedException(CompletableFuture<?> resumeSignal, boolean survivesDisconnect) {
        super(null, null, false, false);
        this.resumeSignal = resumeSignal;
        this.survivesDisconnect = survivesDisconnect;
    }
}
