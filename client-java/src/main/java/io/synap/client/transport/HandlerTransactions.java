package io.synap.client.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The transactions that have a step to settle the item of one handler call. Thread-safe. */
public final class HandlerTransactions {
    private final List<TransactionOutcome> outcomes = new ArrayList<>();

    public synchronized void add(TransactionOutcome outcome) {
        outcomes.add(outcome);
    }

    /**
     * Called when the handler has returned. Completes when the commits in flight have ended. Unless one of the
     * transactions is committed, it fails if the last one was never sent, or with a failure that the handler has not
     * caught.
     */
    public synchronized CompletableFuture<Void> await() {
        CompletableFuture<Void> uncaught = CompletableFuture.allOf(outcomes.stream()
                .filter(each -> each.isSent() && !each.isFailureCaught())
                .map(TransactionOutcome::ended)
                .toArray(CompletableFuture[]::new));
        boolean isLastUnsent =
                !outcomes.isEmpty() && !outcomes.get(outcomes.size() - 1).isSent();
        return uncaught.thenRun(() -> {
                    if (isLastUnsent) {
                        throw new IllegalStateException("the handler has returned without committing its transaction");
                    }
                })
                .exceptionallyCompose(failure -> isCommitted()
                        ? CompletableFuture.completedStage(null)
                        : CompletableFuture.failedStage(failure));
    }

    private synchronized boolean isCommitted() {
        return outcomes.stream().anyMatch(TransactionOutcome::isCommitted);
    }
}
