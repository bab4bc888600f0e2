package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Signals that a read needs sealed events that are not cached. Nothing has changed. {@link #whenFree} loads and pins
 * them, and then retries the read. If the load failed or timed out, the retry throws that error.
 */
public final class HistoryMissException extends ShardBusyException {
    /** The maximum number of retries of one request. A script can request different events each time. */
    static final int ATTEMPTS_MAX = 256;

    /** The limit of pinned bytes for one request. */
    private static final long PINNED_BYTES_MAX = 64L << 20;

    /** The store can pin this many ranges, even if each adds two partly used blocks. */
    private static final int SAFE_RANGES_MAX = 1024;

    private final transient HistoryReader reader;
    final transient List<HistoryFileRange> ranges;
    private final int attempts;

    HistoryMissException(HistoryReader reader, List<HistoryFileRange> ranges, int attempts) {
        super(ErrorCode.HISTORY_UNAVAILABLE);
        this.reader = reader;
        this.ranges = ranges;
        this.attempts = attempts;
    }

    /** Returns a miss that also loads other ranges. Overlapping ranges are merged, so that each byte counts once. */
    HistoryMissException including(List<HistoryFileRange> others) {
        Map<HistoryFileId, List<HistoryFileRange>> rangesByFile = Stream.concat(ranges.stream(), others.stream())
                .collect(Collectors.groupingBy(
                        HistoryFileRange::fileId, LinkedHashMap::new, Collectors.toCollection(ArrayList::new)));
        List<HistoryFileRange> merged = new ArrayList<>();
        rangesByFile.forEach((fileId, fileRanges) -> {
            fileRanges.sort(Comparator.comparingInt(HistoryFileRange::position));
            int end = -1;
            for (HistoryFileRange range : fileRanges) {
                int start = range.position() <= end ? merged.removeLast().position() : range.position();
                end = Math.max(end, range.position() + range.length());
                merged.add(new HistoryFileRange(fileId, start, end - start));
            }
        });
        return new HistoryMissException(reader, merged, attempts);
    }

    boolean isWithinLimits() {
        // A single range is exempt from the byte limit, because one event can exceed it.
        return attempts <= ATTEMPTS_MAX && (ranges.size() <= 1 || bytes(ranges) <= PINNED_BYTES_MAX);
    }

    /** Whether the store's own limit, which counts whole blocks, cannot refuse the load either. */
    boolean isWithinStoreLimits() {
        return isWithinLimits() && ranges.size() <= SAFE_RANGES_MAX;
    }

    static long bytes(List<HistoryFileRange> ranges) {
        return ranges.stream().mapToLong(HistoryFileRange::length).sum();
    }

    static SynapException loadLimitError() {
        return new RestrictionException(
                ErrorCode.LIMIT_REACHED,
                "a transaction, script, claim or DUMP can load " + (PINNED_BYTES_MAX >> 20)
                        + " MiB of sealed events in " + ATTEMPTS_MAX + " steps; ask for less");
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
