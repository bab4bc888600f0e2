package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of rooms (streams) with tiered storage, and handles cache misses. Old events are <em>sealed</em>
 * into history files on disk, and are read through a cache. A load <em>pins</em> file ranges in that cache until the
 * read has been retried. Confined to the thread of its accessor, which must have the room's shard open.
 *
 * <p>On a miss, a read throws {@link HistoryMissException} before any change, and is retried after the load. If the
 * load failed, the retry throws HISTORY_UNAVAILABLE or HISTORY_UNREADABLE. A request that misses again also pins its
 * earlier ranges, so it completes however small the cache is.
 *
 * <p>A transaction can only be retried as a whole, which is impossible after its first change. A
 * {@link TransactionDryRun} therefore triggers the misses beforehand. {@link LateMiss} covers the misses that the dry
 * run cannot foresee.
 */
public final class HistoryReader {
    /** How a miss is handled in a transaction that can no longer be retried. */
    public enum LateMiss {
        /** The command gets HISTORY_UNAVAILABLE. The replies of the earlier commands still reach the client. */
        FAIL,
        /** The command throws {@link HistoryMissException}. Its script is suspended, and retries only that command. */
        SUSPEND,
        /** The thread waits. The script cannot be suspended, and an error would lose the events that it has read and removed. */
        BLOCK
    }

    /** The limit of pinned bytes for one request. */
    private static final long PINNED_BYTES_MAX = 64L << 20;

    /** The maximum number of retries of one request. A script can request different events each time. */
    private static final int ATTEMPTS_MAX = 256;

    private final ShardAccessor access;

    /** The finished load of the read that is being retried; null outside a retry. */
    private @Nullable HistoryLoad retryLoad;

    /**
     * Whether another miss must pin the ranges of {@link #retryLoad} again, because the request would restart from its
     * beginning.
     */
    private boolean needsPreviousRanges;

    /** Whether a command has begun since the current retry started. */
    private boolean hasBegunCommand;

    private LateMiss lateMissPolicy = LateMiss.FAIL;

    /**
     * Whether a transaction has received the error of {@link #retryLoad}. Its remaining commands get the error too;
     * later requests do not.
     */
    private boolean hasReportedFailure;

    /** The ranges that {@link #collectDeliveryRanges} has collected. */
    private final List<HistoryFileRange> collectedRanges = new ArrayList<>();

    HistoryReader(ShardAccessor access) {
        this.access = access;
    }

    /** Sets how late misses are handled. Called before and after each command of a script. */
    public void setLateMissPolicy(LateMiss action) {
        lateMissPolicy = action;
        // FAIL is set after each command of a script. If the script can no longer restart, that command will not run
        // again, so its ranges are no longer needed.
        needsPreviousRanges &= action != LateMiss.FAIL || !isTooLateToRetry();
    }

    /** Whether the transaction has had effects or was paused, so that it cannot be retried after a load. */
    public boolean isTooLateToRetry() {
        return access.transaction.hasEffects() || access.transaction.wasPaused;
    }

    private boolean blocksOnMiss() {
        return lateMissPolicy == LateMiss.BLOCK && access.transaction.hasEffects();
    }

    /**
     * Reads part of the events between two offsets into the sink, and may stop before the limits are reached. Outside a
     * transaction, the caller must keep the events already read, and continue with the next slice after a miss.
     *
     * @return the offset at which to continue; negative at the end
     */
    public long readSlice(
            StreamRoom room,
            boolean backwards,
            long from,
            long to,
            int countMax,
            long bytesMax,
            OperationResultSink sink) {
        if (room.sealedLength() == 0) {
            return read(room, backwards, from, to, countMax, bytesMax, sink);
        }
        return runReadSlice(() -> read(room, backwards, from, to, countMax, bytesMax, sink));
    }

    /**
     * Runs one step of an incremental read of the open shard with cache miss handling, and returns that step's result.
     */
    public long runReadSlice(LongSupplier read) {
        long result = readHandlingMiss(read);
        // Outside a transaction, a finished slice is never read again, so its ranges are no longer needed.
        needsPreviousRanges &= access.isInTransaction();
        return result;
    }

    /**
     * Reads up to {@code countMax} events between two offsets. After a miss, the caller must discard the events already
     * read.
     */
    public void readAll(
            StreamRoom room, boolean backwards, long from, long to, int countMax, OperationResultSink sink) {
        if (room.sealedLength() == 0) {
            var _ = read(room, backwards, from, to, countMax, Long.MAX_VALUE, sink);
            return;
        }
        int[] left = {countMax};
        OperationResultSink counting = event -> {
            left[0]--;
            sink.value(event);
        };
        long next = from;
        while (next >= 0 && left[0] > 0) {
            long first = next;
            next = readHandlingMiss(() -> read(room, backwards, first, to, left[0], Long.MAX_VALUE, counting));
        }
    }

    private static long read(
            StreamRoom room,
            boolean backwards,
            long from,
            long to,
            int countMax,
            long bytesMax,
            OperationResultSink sink) {
        return backwards
                ? room.readBackwards(from, to, countMax, bytesMax, sink)
                : room.read(from, to, countMax, bytesMax, sink);
    }

    /** Returns the native address of an event including its fields, which for a sealed event come from the cache. */
    public long readEventWithFields(StreamRoom room, long event) {
        return room.sealedLength() == 0 ? event : readHandlingMiss(() -> room.withFields(event));
    }

    /**
     * Fetches from the cache the sealed events that a consumer group operation will deliver, so that applying it cannot
     * miss.
     */
    void prefetchDeliveryEvents(Shard shard, long operation) {
        if (isDuplicate(shard, operation)) {
            return;
        }
        var _ = readHandlingMiss(() -> {
            shard.streams().history().stage(operation, access.now());
            return 0;
        });
    }

    /** Whether the idempotency session has already executed the operation; its response then needs no events. */
    private static boolean isDuplicate(Shard shard, long operation) {
        return EncodedOperation.hasFlag(operation, OperationFlags.IN_SESSION)
                && shard.sessions().lookUpRequestStatus(operation) == RequestStatus.DONE;
    }

    /**
     * Pins the sealed events of several delivery operations and then executes them, so that none misses after another
     * has made a change. The caller's transaction holds their shards.
     *
     * @param plan calls {@link #collectDeliveryRanges} for each operation of the work
     */
    public void runWithPinnedEvents(Runnable plan, Runnable work) {
        List<HistoryFileRange> ranges;
        try {
            plan.run();
            ranges = List.copyOf(collectedRanges);
        } finally {
            collectedRanges.clear();
        }
        if (ranges.isEmpty()) {
            work.run();
            return;
        }
        if (!isWithinLimits(ranges, 1)) {
            throw loadLimitError();
        }
        try (HistoryLoad load = blocksOnMiss() ? loadBlocking(ranges) : startLoad(ranges, 0)) {
            // isPinned() means that all ranges are in the cache and protected from eviction.
            if (!load.isPinned()) {
                throw recordMissAndCreateError(ranges);
            }
            work.run();
        }
    }

    /** Collects the ranges of the sealed events that an operation would deliver, see {@link #runWithPinnedEvents}. */
    public void collectDeliveryRanges(long operation) {
        ShardHistory history =
                access.shard(DataNode.shardIndex(operation)).streams().history();
        // Force misses, so that the exception lists all needed ranges, including cached ones that could be evicted
        // before use.
        history.forceCacheMisses(true);
        try {
            history.stage(operation, access.now());
        } catch (HistoryFileCacheMissException e) {
            collectedRanges.addAll(e.ranges());
        } finally {
            history.forceCacheMisses(false);
        }
    }

    /** The total size of the ranges that {@link #collectDeliveryRanges} has collected. */
    public long collectedBytes() {
        return bytes(collectedRanges);
    }

    private static long bytes(List<HistoryFileRange> ranges) {
        return ranges.stream().mapToLong(HistoryFileRange::length).sum();
    }

    /**
     * Runs a read. On a cache miss, either blocks until the data is loaded, or throws {@link #recordMissAndCreateError}.
     *
     * @param read must not have passed anything to its sink when it misses
     */
    private long readHandlingMiss(LongSupplier read) {
        try {
            return read.getAsLong();
        } catch (HistoryFileCacheMissException e) {
            if (!blocksOnMiss()) {
                throw recordMissAndCreateError(e.ranges());
            }
            return readBlocking(read, e.ranges());
        }
    }

    private long readBlocking(LongSupplier read, List<HistoryFileRange> missedRanges) {
        List<HistoryFileRange> ranges = new ArrayList<>(missedRanges);
        for (int attempts = 1; isWithinLimits(ranges, attempts); attempts++) {
            try (var _ = loadBlocking(List.copyOf(ranges))) {
                return read.getAsLong();
            } catch (HistoryFileCacheMissException e) {
                ranges.addAll(e.ranges());
            }
        }
        throw loadLimitError();
    }

    private HistoryLoad loadBlocking(List<HistoryFileRange> ranges) {
        HistoryLoad load = access.history().loadBlocking(ranges, access.transaction);
        if (!load.isPinned()) {
            throw load.failure();
        }
        return load;
    }

    private static boolean isWithinLimits(List<HistoryFileRange> ranges, int attempts) {
        // A single range is exempt from the byte limit, because one event can exceed it.
        return attempts <= ATTEMPTS_MAX && (ranges.size() <= 1 || bytes(ranges) <= PINNED_BYTES_MAX);
    }

    private static SynapException loadLimitError() {
        return new RestrictionException(
                ErrorCode.LIMIT_REACHED,
                "a transaction, script, claim or DUMP can load " + (PINNED_BYTES_MAX >> 20)
                        + " MiB of sealed events in " + ATTEMPTS_MAX + " steps; ask for less");
    }

    /**
     * Returns the exception for a miss: a {@link HistoryMissException} if the request can be retried, otherwise an
     * error for the client.
     */
    private SynapException recordMissAndCreateError(List<HistoryFileRange> missedRanges) {
        HistoryLoad previousLoad = retryLoad;
        SynapException failure = previousLoad == null ? null : previousLoad.failureOf(missedRanges);
        if (failure != null) {
            // A transaction keeps the failed load, so that its remaining commands fail the same way. Otherwise the next
            // request loads again.
            hasReportedFailure = access.isInTransaction();
            retryLoad = hasReportedFailure ? previousLoad : null;
            return failure;
        }
        List<HistoryFileRange> ranges = new ArrayList<>(missedRanges);
        int attempts = 1;
        if (previousLoad != null && needsPreviousRanges) {
            ranges.addAll(previousLoad.ranges);
            attempts += previousLoad.attempts;
        }
        if (!isWithinLimits(ranges, attempts)) {
            return loadLimitError();
        }
        if (isTooLateToRetry() && lateMissPolicy != LateMiss.SUSPEND) {
            // Prefetch the ranges, so that the client's retry can find them in the cache.
            startLoad(ranges, 0).close();
            return new SynapException(
                    ErrorCode.HISTORY_UNAVAILABLE,
                    "the transaction or script cannot wait for these sealed events; read them again");
        }
        return new HistoryMissException(this, ranges, attempts);
    }

    HistoryLoad startLoad(List<HistoryFileRange> ranges, int attempts) {
        return access.history().startLoad(ranges, attempts);
    }

    /** Retries a read after its load has ended, and closes the load. */
    public void retryAfterLoad(HistoryLoad load, Runnable read) {
        retryLoad = load;
        needsPreviousRanges = true;
        hasBegunCommand = false;
        hasReportedFailure = false;
        try (load) {
            read.run();
        } finally {
            retryLoad = null;
        }
    }

    /**
     * Called before each command. Only the first command of a retry has waited for the load; later ones are pipelined
     * behind it.
     */
    void beginCommand() {
        if (hasReportedFailure) {
            retryLoad = null;
            hasReportedFailure = false;
        }
        // From the second command on, the retried command has finished, so its ranges are no longer needed.
        needsPreviousRanges &= !hasBegunCommand;
        hasBegunCommand = true;
    }
}
