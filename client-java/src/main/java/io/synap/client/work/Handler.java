package io.synap.client.work;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Processes items. If it throws an exception or its stage fails, the items are nacked; a
 * {@link PermanentFailureException} rejects them. The worker's concurrency sets how many threads call it at the same
 * time.
 */
@FunctionalInterface
public interface Handler<T> {
    /**
     * @param items one item, or a batch if the worker uses batches
     * @return completes when the items are processed
     */
    CompletionStage<?> handle(List<T> items) throws Exception;

    /** Processes one item, on a thread that may block. */
    @FunctionalInterface
    interface OfOne<T> {
        void handle(T item) throws Exception;
    }

    /** Processes one item asynchronously: the item is processed when the returned stage completes. */
    @FunctionalInterface
    interface Begun<T> {
        CompletionStage<?> handle(T item) throws Exception;
    }

    /** Processes several items, on a thread that may block. All of them succeed or fail together. */
    @FunctionalInterface
    interface OfMany<T> {
        void handle(List<T> items) throws Exception;
    }

    static <T> Handler<T> ofOne(OfOne<? super T> handler) {
        return items -> {
            handler.handle(items.get(0));
            return Done.STAGE;
        };
    }

    static <T> Handler<T> begun(Begun<? super T> handler) {
        return items -> handler.handle(items.get(0));
    }

    static <T> Handler<T> ofMany(OfMany<T> handler) {
        return items -> {
            handler.handle(items);
            return Done.STAGE;
        };
    }

    /** Contains the shared completed stage, which no code can complete differently. */
    final class Done {
        static final CompletionStage<?> STAGE = CompletableFuture.completedStage(Boolean.TRUE);

        private Done() {}

        @SuppressWarnings("ReferenceEquality") // Compares with this specific instance.
        static boolean is(CompletionStage<?> stage) {
            return stage == STAGE;
        }
    }
}
