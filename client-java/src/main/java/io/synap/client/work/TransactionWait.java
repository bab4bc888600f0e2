package io.synap.client.work;

import io.synap.client.transport.HandlerTransactions;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes the outcome of a handler call depend on its transactions. Stateless. */
public final class TransactionWait {
    private TransactionWait() {}

    /**
     * Extends the stage of a handler call until the transactions that settle its items have ended.
     *
     * @param transactionsOf returns null for an item without transactions
     */
    public static <T> CompletionStage<?> after(
            CompletionStage<?> handled,
            List<T> items,
            Function<? super T, @Nullable HandlerTransactions> transactionsOf) {
        return Handler.Done.is(handled)
                ? awaitTransactions(items, transactionsOf)
                : Objects.requireNonNull(handled, "the handler's stage")
                        .thenCompose(done -> awaitTransactions(items, transactionsOf));
    }

    private static <T> CompletionStage<?> awaitTransactions(
            List<T> items, Function<? super T, @Nullable HandlerTransactions> transactionsOf) {
        CompletionStage<?> all = Handler.Done.STAGE;
        for (T item : items) {
            HandlerTransactions transactions = transactionsOf.apply(item);
            if (transactions != null) {
                all = CompletableFuture.allOf(all.toCompletableFuture(), transactions.await());
            }
        }
        return all;
    }
}
