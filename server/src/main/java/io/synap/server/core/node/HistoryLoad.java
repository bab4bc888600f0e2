package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.tiering.RunRange;
import io.synap.protocol.tiering.RunStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Ranges that are loaded for the repeat of a read, and stay pinned in the cache until {@link #close}. Thread-safe. */
public final class HistoryLoad implements AutoCloseable {
    final List<RunRange> ranges;
    private final CompletableFuture<RunStore.Pin> pinned = new CompletableFuture<>();
    private final long timeoutMillis;

    /** The number of loads for the request, including this one. */
    final int attempts;

    private boolean isClosed;
    private volatile boolean isReading = true;

    HistoryLoad(RunStore store, List<RunRange> ranges, long timeoutMillis, int attempts) {
        this.ranges = ranges;
        this.timeoutMillis = timeoutMillis;
        this.attempts = attempts;

        var _ = store.load(ranges).whenComplete((pin, failure) -> {
            isReading = false;
            if (failure != null) {
                pinned.completeExceptionally(failure instanceof CompletionException ? failure.getCause() : failure);
            } else if (!pinned.complete(pin)) {
                pin.close();
            }
        });
        var _ = pinned.orTimeout(timeoutMillis, TimeUnit.MILLISECONDS);
    }

    /** Completes on any thread when the load has succeeded, failed or timed out. */
    public CompletionStage<?> ended() {
        return pinned.handle((_, _) -> true);
    }

    public boolean hasEnded() {
        return pinned.isDone();
    }

    /** Whether the store still works on it, also after its timeout. */
    boolean isReading() {
        return isReading;
    }

    boolean isPinned() {
        return pinned.isDone() && !pinned.isCompletedExceptionally();
    }

    /** The error for a read that misses these ranges; null unless the load has failed and had one of them. */
    @Nullable
    SynapException failureOf(List<RunRange> missed) {
        if (!pinned.isCompletedExceptionally() || missed.stream().noneMatch(this::overlaps)) {
            return null;
        }
        return failure();
    }

    /** The error of a load that has failed. */
    SynapException failure() {
        return switch (pinned.exceptionNow()) {
            case SynapException refused
            when !refused.code().retryIsSafe() -> new RestrictionException(ErrorCode.LIMIT_REACHED, message(refused));
            case SynapException refused -> new SynapException(ErrorCode.HISTORY_UNAVAILABLE, message(refused));
            case TimeoutException _ ->
                new SynapException(
                        ErrorCode.HISTORY_UNAVAILABLE,
                        "sealed events were not read from disk within " + timeoutMillis
                                + " ms (persistence.history.read_timeout_millis); retry later");
            case Throwable unreadable -> new SynapException(ErrorCode.HISTORY_UNREADABLE, message(unreadable));
        };
    }

    private static String message(Throwable failure) {
        return String.valueOf(failure.getMessage());
    }

    private boolean overlaps(RunRange other) {
        return ranges.stream()
                .anyMatch(one -> one.run().equals(other.run())
                        && one.position() - other.position() < other.length()
                        && other.position() - one.position() < one.length());
    }

    /** Unpins the ranges, at once or when they are loaded. Has no effect the second time. */
    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            var _ = pinned.thenAccept(RunStore.Pin::close);
        }
    }
}
