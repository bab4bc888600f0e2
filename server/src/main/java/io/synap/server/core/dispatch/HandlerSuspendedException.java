package io.synap.server.core.dispatch;

import java.util.concurrent.CompletableFuture;

/**
 * Aborts a command handler that has changed nothing and must wait for asynchronous work, such as an authorization
 * webhook or a read fence (Raft ReadIndex). The handler is then restarted from the beginning.
 */
public final class HandlerSuspendedException extends RuntimeException {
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
