package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous load of history file ranges for the retry of a read. The ranges stay pinned in the cache until
 * {@link #close}. Thread-safe.
 */
public final class HistoryLoad implements AutoCloseable {
    final List<HistoryFileRange> ranges;
    private final CompletableFuture<HistoryFileStore.Pin> pinFuture = new CompletableFuture<>();
    private final long timeoutMillis;

    /** The number of loads for the request, including this one. */
    final int attempts;

    private boolean isClosed;
    private volatile boolean isReading = true;

    HistoryLoad(HistoryFileStore store, List<HistoryFileRange> ranges, long timeoutMillis, int attempts) {
        this.ranges = ranges;
        this.timeoutMillis = timeoutMillis;
        this.attempts = attempts;

        var _ = store.loadAndPin(ranges).whenComplete((pin, failure) -> {
            isReading = false;
            if (failure != null) {
                pinFuture.completeExceptionally(failure instanceof CompletionException ? failure.getCause() : failure);
            } else if (!pinFuture.complete(pin)) {
                // The load has already timed out, so nobody will use the pin.
                pin.close();
            }
        });
        var _ = pinFuture.orTimeout(timeoutMillis, TimeUnit.MILLISECONDS);
    }

    /** Completes on any thread when the load has succeeded, failed or timed out. */
    public CompletionStage<?> ended() {
        return pinFuture.handle((_, _) -> true);
    }

    public boolean hasEnded() {
        return pinFuture.isDone();
    }

    /** Whether the disk read is still in flight, which it can be after the timeout. */
    boolean isReading() {
        return isReading;
    }

    boolean isPinned() {
        return pinFuture.isDone() && !pinFuture.isCompletedExceptionally();
    }

    /** Returns the load's error if it has failed and overlaps the missed ranges; otherwise null. */
    @Nullable
    SynapException failureOf(List<HistoryFileRange> missed) {
        if (!pinFuture.isCompletedExceptionally() || missed.stream().noneMatch(this::overlaps)) {
            return null;
        }
        return failure();
    }

    /** The error of a load that has failed. */
    SynapException failure() {
        return switch (pinFuture.exceptionNow()) {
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

    private boolean overlaps(HistoryFileRange other) {
        return ranges.stream()
                .anyMatch(range -> range.fileId().equals(other.fileId())
                        && range.position() - other.position() < other.length()
                        && other.position() - range.position() < range.length());
    }

    /** Unpins the ranges, at once or when they are loaded. Has no effect the second time. */
    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            var _ = pinFuture.thenAccept(HistoryFileStore.Pin::close);
        }
    }
}
