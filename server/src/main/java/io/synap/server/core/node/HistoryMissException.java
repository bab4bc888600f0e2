package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Signals that a read needs sealed events that are not cached. Nothing has changed. {@link #whenFree} loads and pins
 * them, and then retries the read. If the load failed or timed out, the retry throws that error.
 */
public final class HistoryMissException extends ShardBusyException {
    private final transient HistoryReader reader;
    private final transient List<HistoryFileRange> ranges;
    private final int attempts;

    HistoryMissException(HistoryReader reader, List<HistoryFileRange> ranges, int attempts) {
        super(ErrorCode.HISTORY_UNAVAILABLE);
        this.reader = reader;
        this.ranges = ranges;
        this.attempts = attempts;
    }

    /**
     * Starts the load, for a caller without an event loop. The caller must pass the result to
     * {@link HistoryReader#retryAfterLoad}, or close it.
     */
    public HistoryLoad load() {
        return reader.startLoad(ranges, attempts);
    }

    /**
     * Handles a miss in a sliced reply. If the slice has made progress, which a restart would lose, this returns false
     * (not finished), and the next slice misses again. Otherwise it throws this exception.
     */
    public boolean endSliceOrThrow(boolean hasProgressed) {
        if (hasProgressed) {
            return false;
        }
        throw this;
    }

    /** Retries after the load, which has its own timeout. */
    @Override
    public void retry(ScheduledExecutorService loop, Runnable attempt) {
        whenFree(loop, attempt);
    }

    /** @param action must retry the read synchronously, because the ranges are unpinned when it returns */
    @Override
    public void whenFree(Executor loop, Runnable action) {
        HistoryLoad load = load();
        var _ = load.ended().thenRun(() -> {
            try {
                loop.execute(() -> reader.retryAfterLoad(load, action));
            } catch (RejectedExecutionException e) {
                load.close();
            }
        });
    }
}
