package io.synap.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Tells a worker whether a transaction is sent, how it ends, and whether the program sees a failure. Thread-safe. */
public final class TransactionOutcome {
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean isSent;
    private volatile boolean isFailureObserved;

    /** Marks the transaction as sent, and returns the future for the program. The caller completes that future. */
    public CompletableFuture<Void> markSent() {
        isSent = true;
        return new CommitFuture<>();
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

    boolean isFailureCaught() {
        return isFailureObserved && ended.isCompletedExceptionally();
    }

    CompletableFuture<Void> ended() {
        return ended;
    }

    /** The future of the commit, or one derived from it. It notes the calls with which a program catches a failure. */
    private final class CommitFuture<T> extends ResponseFuture<T> {
        @Override
        public <U> CompletableFuture<U> newIncompleteFuture() {
            return new CommitFuture<>();
        }

        @Override
        public T get() throws InterruptedException, ExecutionException {
            try {
                return super.get();
            } finally {
                afterWait();
            }
        }

        @Override
        public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            try {
                return super.get(timeout, unit);
            } finally {
                afterWait();
            }
        }

        @Override
        public T join() {
            try {
                return super.join();
            } finally {
                afterWait();
            }
        }

        /** A wait that ends before the commit, for example with a timeout, has not seen its failure. */
        private void afterWait() {
            if (isCompletedExceptionally() && ended.isDone()) {
                isFailureObserved = true;
            }
        }

        @Override
        public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> recovery) {
            isFailureObserved = true;
            return super.exceptionally(recovery);
        }

        @Override
        public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> recovery) {
            isFailureObserved = true;
            return super.exceptionallyCompose(recovery);
        }

        @Override
        public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> recovery) {
            isFailureObserved = true;
            return super.handle(recovery);
        }
    }
}
