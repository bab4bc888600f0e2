package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.tiering.RunRange;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;

/**
 * A read needs sealed events that are not in the cache. Nothing has changed. Waiting for it loads them, and the repeat finds them
 * pinned. If the load has failed or timed out, the repeat throws that error.
 */
public final class HistoryMissException extends ShardBusyException {
    private final transient HistoryReader reader;
    private final transient List<RunRange> ranges;
    private final int attempts;

    HistoryMissException(HistoryReader reader, List<RunRange> ranges, int attempts) {
        super(ErrorCode.HISTORY_UNAVAILABLE);
        this.reader = reader;
        this.ranges = ranges;
        this.attempts = attempts;
    }

    /** Starts the load, for a caller without an event loop. It must pass it to {@link HistoryReader#repeat}, or close it. */
    public HistoryLoad load() {
        return reader.load(ranges, attempts);
    }

    /**
     * For a reply in slices: returns false if this turn has made progress, which a repeat of the handler would lose. The next turn
     * misses again. Otherwise it throws this exception.
     */
    public boolean endTurn(boolean hasProgressed) {
        if (hasProgressed) {
            return false;
        }
        throw this;
    }

    /** The load has its own timeout. */
    @Override
    public void retry(ScheduledExecutorService loop, Runnable attempt) {
        whenFree(loop, attempt);
    }

    /** @param action must repeat the read before it returns, because the pin ends then */
    @Override
    public void whenFree(Executor loop, Runnable action) {
        HistoryLoad load = load();
        var _ = load.ended().thenRun(() -> {
            try {
                loop.execute(() -> reader.repeat(load, action));
            } catch (RejectedExecutionException stopped) {
                load.close();
            }
        });
    }
}
