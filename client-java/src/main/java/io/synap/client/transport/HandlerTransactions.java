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
     * transactions is committed, it fails with the failure of the last one, even if the handler has caught that, or
     * because the last one was never sent.
     */
    public synchronized CompletableFuture<Void> await() {
        if (outcomes.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        TransactionOutcome last = outcomes.get(outcomes.size() - 1);
        CompletableFuture<Void> lastEnded = last.isSent()
                ? last.ended()
                : CompletableFuture.failedFuture(
                        new IllegalStateException("the handler has returned without committing its transaction"));
        return CompletableFuture.allOf(outcomes.stream()
                        .filter(TransactionOutcome::isSent)
                        .map(TransactionOutcome::ended)
                        .toArray(CompletableFuture[]::new))
                .handle((done, failure) -> isCommitted())
                .thenCompose(committed -> committed ? CompletableFuture.completedStage(null) : lastEnded);
    }

    private synchronized boolean isCommitted() {
        return outcomes.stream().anyMatch(TransactionOutcome::isCommitted);
    }
}
