package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.tiering.RunCacheMissException;
import io.synap.protocol.tiering.RunRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads events that can be sealed, and translates the engine's cache misses. Confined to the thread of its accessor, which has the
 * room's shard open.
 *
 * <p>A read throws {@link HistoryMissException} before any change, or HISTORY_UNAVAILABLE or HISTORY_UNREADABLE after its load has
 * failed. A request that misses again also loads what it has missed before, so it completes however small the cache is.
 *
 * <p>A transaction is repeated as a whole, which is impossible after its first change. So a {@link TransactionDryRun} meets the misses
 * before that. {@link LateMiss} describes the misses that it cannot foresee.
 */
public final class HistoryReader {
    /** What a miss does in a transaction that cannot be repeated. */
    public enum LateMiss {
        /** The command gets HISTORY_UNAVAILABLE. The replies of the earlier commands still reach the client. */
        FAIL,
        /** The command throws {@link HistoryMissException}. Its script is suspended, and repeats only that command. */
        SUSPEND,
        /** The thread waits. The script cannot be suspended, and an error would lose the events that it has read and removed. */
        BLOCK
    }

    /** The limit of pinned bytes for one request. */
    private static final long BYTES_MAX = 64L << 20;

    /** How often one request is repeated. A script can ask for other events each time. */
    private static final int ATTEMPTS_MAX = 256;

    private final ShardAccessor access;

    /** The load after which a read is being repeated. */
    private @Nullable HistoryLoad loaded;

    /** Whether the current request still needs all of that load. */
    private boolean needsLoaded;

    private boolean hasBegunCommand;
    private LateMiss lateMiss = LateMiss.FAIL;

    /** Whether a transaction has got the error of that load. Its further commands get it too, and later requests do not. */
    private boolean hasFailed;

    /** The ranges that the plan of {@link #together} has found. */
    private final List<RunRange> planned = new ArrayList<>();

    HistoryReader(ShardAccessor access) {
        this.access = access;
    }

    /** Called before and after each command of a script. */
    public void onLateMiss(LateMiss action) {
        lateMiss = action;
        // A command of a script that is not repeated needs nothing that was loaded for the earlier ones.
        needsLoaded &= action != LateMiss.FAIL || !isLate();
    }

    /** Whether it is too late to repeat the transaction after a load. */
    public boolean isLate() {
        return access.transaction.hasEffects() || access.transaction.wasPaused;
    }

    private boolean blocks() {
        return lateMiss == LateMiss.BLOCK && access.transaction.hasEffects();
    }

    /**
     * As {@link StreamRoom#read}, or for {@code back} as {@link StreamRoom#readBack}. It can end early. Outside a transaction the
     * caller must keep the events, and continue with the next slice after a miss.
     */
    public long readSlice(
            StreamRoom room, boolean back, long from, long to, int most, long bytesMost, OperationResultSink sink) {
        if (room.sealedLength() == 0) {
            return read(room, back, from, to, most, bytesMost, sink);
        }
        return slice(() -> read(room, back, from, to, most, bytesMost, sink));
    }

    /** As {@link #readSlice}, for any read of the open shard. */
    public long slice(LongSupplier read) {
        long result = translated(read);
        needsLoaded &= access.isInTransaction();
        return result;
    }

    /** Reads all events between two offsets, up to a number. After a miss the caller must drop those that it has got. */
    public void readAll(StreamRoom room, boolean back, long from, long to, int most, OperationResultSink sink) {
        if (room.sealedLength() == 0) {
            var _ = read(room, back, from, to, most, Long.MAX_VALUE, sink);
            return;
        }
        int[] left = {most};
        OperationResultSink counting = event -> {
            left[0]--;
            sink.value(event);
        };
        long next = from;
        while (next >= 0 && left[0] > 0) {
            long first = next;
            next = translated(() -> read(room, back, first, to, left[0], Long.MAX_VALUE, counting));
        }
    }

    private static long read(
            StreamRoom room, boolean back, long from, long to, int most, long bytesMost, OperationResultSink sink) {
        return back ? room.readBack(from, to, most, bytesMost, sink) : room.read(from, to, most, bytesMost, sink);
    }

    /** As {@link StreamRoom#withFields}. */
    public long withFields(StreamRoom room, long event) {
        return room.sealedLength() == 0 ? event : translated(() -> room.withFields(event));
    }

    /** Gets the sealed events that an operation delivers, directly before it is applied. */
    void stage(Shard shard, long operation) {
        if (isRepeat(shard, operation)) {
            return;
        }
        var _ = translated(() -> {
            shard.streams().history().stage(operation, access.now());
            return 0;
        });
    }

    /** A session answers the repeat of a request without events. */
    private static boolean isRepeat(Shard shard, long operation) {
        return EncodedOperation.has(operation, OperationFlags.IN_SESSION)
                && shard.sessions().requestStatus(operation) == RequestStatus.DONE;
    }

    /**
     * Executes several operations that deliver events, so that none misses after another one has changed something. The caller's
     * transaction holds their shards.
     *
     * @param plan calls {@link #plan} for each operation of the work
     */
    public void together(Runnable plan, Runnable work) {
        List<RunRange> ranges;
        try {
            plan.run();
            ranges = List.copyOf(planned);
        } finally {
            planned.clear();
        }
        if (ranges.isEmpty()) {
            work.run();
            return;
        }
        if (!isWithinLimits(ranges, 1)) {
            throw tooMuch();
        }
        try (HistoryLoad load = blocks() ? await(ranges) : load(ranges, 0)) {
            if (!load.isPinned()) {
                throw translate(ranges);
            }
            work.run();
        }
    }

    /** Notes the sealed events that an operation would deliver, see {@link #together}. */
    public void plan(long operation) {
        ShardHistory history =
                access.shard(DataNode.shardIndex(operation)).streams().history();
        history.refuseFields(true);
        try {
            history.stage(operation, access.now());
        } catch (RunCacheMissException needed) {
            planned.addAll(needed.ranges());
        } finally {
            history.refuseFields(false);
        }
    }

    /** The size of the sealed events that the plan has noted. */
    public long plannedBytes() {
        return bytes(planned);
    }

    private static long bytes(List<RunRange> ranges) {
        return ranges.stream().mapToLong(RunRange::length).sum();
    }

    /** @param read has passed nothing to its sink if it misses */
    private long translated(LongSupplier read) {
        try {
            return read.getAsLong();
        } catch (RunCacheMissException miss) {
            if (!blocks()) {
                throw translate(miss.ranges());
            }
            return readBlocking(read, miss.ranges());
        }
    }

    private long readBlocking(LongSupplier read, List<RunRange> missed) {
        List<RunRange> ranges = new ArrayList<>(missed);
        for (int attempts = 1; isWithinLimits(ranges, attempts); attempts++) {
            try (var _ = await(List.copyOf(ranges))) {
                return read.getAsLong();
            } catch (RunCacheMissException miss) {
                ranges.addAll(miss.ranges());
            }
        }
        throw tooMuch();
    }

    private HistoryLoad await(List<RunRange> ranges) {
        HistoryLoad load = access.history().loadBlocking(ranges, access.transaction);
        if (!load.isPinned()) {
            throw load.failure();
        }
        return load;
    }

    private static boolean isWithinLimits(List<RunRange> ranges, int attempts) {
        // One event can exceed the limit.
        return attempts <= ATTEMPTS_MAX && (ranges.size() <= 1 || bytes(ranges) <= BYTES_MAX);
    }

    private static SynapException tooMuch() {
        return new RestrictionException(
                ErrorCode.LIMIT_REACHED,
                "a transaction, script, claim or DUMP can load " + (BYTES_MAX >> 20) + " MiB of sealed events in "
                        + ATTEMPTS_MAX + " steps; ask for less");
    }

    private SynapException translate(List<RunRange> missed) {
        HistoryLoad before = loaded;
        SynapException failure = before == null ? null : before.failureOf(missed);
        if (failure != null) {
            hasFailed = access.isInTransaction();
            loaded = hasFailed ? before : null;
            return failure;
        }
        List<RunRange> ranges = new ArrayList<>(missed);
        int attempts = 1;
        if (before != null && needsLoaded) {
            ranges.addAll(before.ranges);
            attempts += before.attempts;
        }
        if (!isWithinLimits(ranges, attempts)) {
            return tooMuch();
        }
        if (isLate() && lateMiss != LateMiss.SUSPEND) {
            // The client's retry can find them in the cache.
            load(ranges, 0).close();
            return new SynapException(
                    ErrorCode.HISTORY_UNAVAILABLE,
                    "the transaction or script cannot wait for these sealed events; read them again");
        }
        return new HistoryMissException(this, ranges, attempts);
    }

    HistoryLoad load(List<RunRange> ranges, int attempts) {
        return access.history().load(ranges, attempts);
    }

    /** Repeats a read after its load has ended, and closes the load. */
    public void repeat(HistoryLoad load, Runnable read) {
        loaded = load;
        needsLoaded = true;
        hasBegunCommand = false;
        hasFailed = false;
        try (load) {
            read.run();
        } finally {
            loaded = null;
        }
    }

    /** Only the first command of a repeat is the one that has waited. The others follow it in a pipeline. */
    void beginCommand() {
        if (hasFailed) {
            loaded = null;
            hasFailed = false;
        }
        needsLoaded &= !hasBegunCommand;
        hasBegunCommand = true;
    }
}
