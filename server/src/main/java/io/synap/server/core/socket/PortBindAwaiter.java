package io.synap.server.core.socket;

import io.vertx.core.Future;
import java.io.InterruptedIOException;
import java.util.concurrent.ExecutionException;

/** Waits for listeners to start. Stateless; not for event loops. */
public final class PortBindAwaiter {
    private PortBindAwaiter() {}

    /**
     * Waits until a port is open. There is no timeout: no peer takes part, so it would only detect a slow machine.
     *
     * @throws ExecutionException with the reason why it cannot be opened
     */
    public static <T> T await(Future<T> starting) throws ExecutionException, InterruptedIOException {
        try {
            return starting.toCompletionStage().toCompletableFuture().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the start was interrupted");
        }
    }
}
