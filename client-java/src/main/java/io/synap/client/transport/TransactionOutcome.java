package io.synap.client.transport;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells a worker whether a transaction is sent, and how it ends. Thread-safe. */
public final class TransactionOutcome {
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean isSent;

    /** Marks the transaction as sent, and returns the future for the program. The caller completes that future. */
    public CompletableFuture<Void> markSent() {
        isSent = true;
        return new ResponseFuture<>();
    }

    /** Records the failure of the commit, or null for its success. This must precede the program's notification. */
    public void end(@Nullable Throwable failure) {
        if (failure == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(failure);
        }
    }

    boolean isSent() {
        return isSent;
    }

    boolean isCommitted() {
        return ended.isDone() && !ended.isCompletedExceptionally();
    }

    CompletableFuture<Void> ended() {
        return ended;
    }
}
