package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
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
 * <p>A miss is <em>late</em> if its transaction has already had an effect. A script is then suspended if possible, and
 * retries only that command. Otherwise the transaction is rolled back, and repeated after the load. The thread waits for
 * the disk only if that is impossible too: after an external effect, or in a script that was paused.
 */
public final class HistoryReader {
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

    private boolean suspendsOnLateMiss;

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

    /** Begins a command of a script. If the script can be suspended, a late miss throws, and it retries that command. */
    public void beginScriptCommand(boolean canSuspend) {
        suspendsOnLateMiss = canSuspend;
    }

    public void endScriptCommand() {
        suspendsOnLateMiss = false;
        // If the script can no longer restart, the command will not run again, so its ranges are no longer needed.
        needsPreviousRanges &= !isLate() || access.transaction.isRepeatable();
    }

    /** Whether the current command of a script is retried on its own after a miss, while the script is suspended. */
    public boolean suspendsScript() {
        return suspendsOnLateMiss && isLate();
    }

    private boolean isLate() {
        return access.transaction.hasEffects() || access.transaction.wasPaused;
    }

    /** Decides whether the thread waits for these ranges. If so, it also waits for the command's further misses. */
    private boolean blocksOnMiss(List<HistoryFileRange> ranges) {
        if (!isLate()) {
            return false;
        }
        // A retried command needs all its ranges at once, but a waiting thread only needs one slice at a time.
        suspendsOnLateMiss = suspendsOnLateMiss && createMiss(ranges).isWithinStoreLimits();
        return !suspendsOnLateMiss && !access.transaction.isRepeatable();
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
        boolean blocks = blocksOnMiss(ranges);
        HistoryMissException miss = new HistoryMissException(this, ranges, 1);
        if (!blocks && !miss.isWithinLimits()) {
            throw HistoryMissException.loadLimitError();
        }
        if (blocks && !miss.isWithinStoreLimits()) {
            // Each operation waits for its own events.
            work.run();
            return;
        }
        try (HistoryLoad load = blocks ? loadBlocking(ranges) : startLoad(ranges, 0)) {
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
        return HistoryMissException.bytes(collectedRanges);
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
            if (!blocksOnMiss(e.ranges())) {
                throw recordMissAndCreateError(e.ranges());
            }
            return readBlocking(read, e.ranges());
        }
    }

    private long readBlocking(LongSupplier read, List<HistoryFileRange> missedRanges) {
        List<HistoryFileRange> ranges = new ArrayList<>(missedRanges);
        for (int attempts = 1; attempts <= HistoryMissException.ATTEMPTS_MAX; attempts++) {
            try (var _ = loadBlocking(List.copyOf(ranges))) {
                return read.getAsLong();
            } catch (HistoryFileCacheMissException e) {
                ranges.addAll(e.ranges());
            }
        }
        throw HistoryMissException.loadLimitError();
    }

    private HistoryLoad loadBlocking(List<HistoryFileRange> ranges) {
        HistoryLoad load = access.history().loadBlocking(ranges, access.transaction);
        if (!load.isPinned()) {
            throw load.failure();
        }
        return load;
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
        HistoryMissException miss = createMiss(missedRanges);
        return miss.isWithinLimits() ? miss : HistoryMissException.loadLimitError();
    }

    /** Returns a miss for these ranges, and for those of earlier attempts that the retry needs again. */
    private HistoryMissException createMiss(List<HistoryFileRange> ranges) {
        HistoryLoad previous = needsPreviousRanges ? retryLoad : null;
        return previous == null
                ? new HistoryMissException(this, ranges, 1)
                : new HistoryMissException(this, ranges, previous.attempts + 1).including(previous.ranges);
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
