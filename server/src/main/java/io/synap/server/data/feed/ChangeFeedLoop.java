package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.replication.NodePersistence;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalTailer;
import io.synap.replication.log.WalTrimmedException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread of the {@link ChangeFeed}, which tails the write-ahead log and delivers its changes to the readers. A
 * reader is first queued, then catches up with its own tailer, and becomes <em>live</em> at the end of the log, where
 * all readers share one tailer.
 *
 * <p>Each iteration reads up to the end that the log had when the iteration started, so that all readers that reach the
 * end are at the same position. It first advances the shared tailer, and then reads a limited slice for each reader
 * that is catching up. A slice ends at the end of a log record, so that no page ends within an atomic operation.
 */
final class ChangeFeedLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedLoop.class);

    /** The maximum number of operations that the shared tailer reads per iteration. */
    private static final int LIVE_OPERATIONS_MAX = 4_096;

    /** The maximum number of operations per iteration for one reader that is catching up. */
    private static final int CATCH_UP_OPERATIONS_MAX = 1_024;

    private static final long CATCH_UP_BYTES_MAX = 4 << 20;
    /** The thread's linger time without readers, since a paging client returns soon. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long SYNC_CHECK_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    /** The changes that a reader has collected with its own tailer, and not delivered yet. */
    private record CatchUpSlice(ChangeFeedReader reader, WalTailer tailer, boolean atEnd) {}

    private final ChangeFeed feed;
    private final OperationLog log;
    /** Supplies the ID of the current replication history, which changes when a replica is promoted. */
    private final Supplier<ReplicationHistoryId> history;

    private final DataNode node;
    private final ChangeFeedLimits limits;
    private final LongAdder sentChangeCounter;
    private final LongAdder gapCounter;
    private final Runnable wake = this::wake;

    /** Readers that wait to catch up. */
    private final ArrayDeque<ChangeFeedReader> queued = new ArrayDeque<>();
    /** The readers that catch up with their own tailer. */
    private final ArrayList<ChangeFeedReader> catchingUp = new ArrayList<>();
    /** The readers that share the tailer at the end of the log. */
    private final ChangeFeedReaderIndex<ChangeFeedReader> liveReaders = new ChangeFeedReaderIndex<>();

    private @Nullable WalTailer sharedTailer;
    private @Nullable ShardAccessor accessor;
    private @Nullable OperationChangeDecoder decoder;
    private long idleSinceNanos;
    private boolean idle;
    /** Whether a live reader has become full in the shared tailer's current record. */
    private boolean hasFullReader;

    private volatile @Nullable Thread thread;
    private volatile boolean stopping;

    /** Whether work has arrived during this iteration. A wait for a sync or a lock can consume the thread's park permit. */
    private volatile boolean wakeRequested;

    ChangeFeedLoop(
            ChangeFeed feed,
            NodePersistence persistence,
            DataNode node,
            ChangeFeedLimits limits,
            LongAdder sentChangeCounter,
            LongAdder gapCounter) {
        this.feed = feed;
        this.log = persistence.log();
        this.history = () -> persistence.history().id();
        this.node = node;
        this.limits = limits;
        this.sentChangeCounter = sentChangeCounter;
        this.gapCounter = gapCounter;
    }

    // --- From any thread ---

    void wake() {
        wakeRequested = true;
        Thread running = thread;
        if (running != null) {
            LockSupport.unpark(running);
        }
    }

    void stop() {
        stopping = true;
        wake();
    }

    // --- Commands, run by the thread ---

    void add(ChangeFeedReader reader) {
        queued.add(reader);
    }

    void resume(ChangeFeedSubscription subscription) {
        if (!subscription.isDone()) {
            queued.add(subscription);
        }
    }

    /** Removes readers that have ended. */
    void removeFinishedReaders() {
        queued.removeIf(ChangeFeedReader::isDone);
        catchingUp.removeIf(ChangeFeedLoop::closeIfDone);
        liveReaders.removeIf(ChangeFeedReader::isDone);
        if (liveReaders.isEmpty()) {
            closeSharedTailer();
        }
    }

    private static boolean closeIfDone(ChangeFeedReader reader) {
        if (reader.isDone()) {
            reader.closeTailer();
            return true;
        }
        return false;
    }

    // --- The thread ---

    @Override
    public void run() {
        thread = Thread.currentThread();
        accessor = node.newAccessor();
        log.onReadable(wake);
        try {
            while (!stopping && runIteration()) {
                // The loop ends when there are no readers.
            }
        } catch (RuntimeException | Error e) {
            LOG.error("the change feed failed", e);
            feed.onLoopStopped(this);
            feed.failAll(new SynapException(ErrorCode.INTERNAL, "the change feed failed"));
        } finally {
            log.removeOnReadable(wake);
            closeAll();
            feed.onLoopStopped(this);
        }
    }

    /** Runs the queued commands and serves every reader once. Returns false if the thread should exit. */
    private boolean runIteration() {
        wakeRequested = false;
        for (Runnable next = feed.nextCommand(); next != null; next = feed.nextCommand()) {
            next.run();
        }
        WalPosition end = log.pollReadableEnd();
        boolean atEnd = readForLiveReaders(end);
        boolean busy = !atEnd;
        startCatchUps(atEnd);
        busy |= catchUp(end, atEnd);
        removeFinishedReaders();
        long now = System.nanoTime();
        long nanosUntilDeadline = fireDueDeadlines(now);
        if (!busy && (queued.isEmpty() || catchingUp.size() >= limits.catchUpsMax())) {
            return awaitWork(now, nanosUntilDeadline);
        }
        return true;
    }

    /** Sleeps until there is work; false if the thread should end. */
    private boolean awaitWork(long now, long nanosUntilDeadline) {
        boolean hasNoReaders = queued.isEmpty() && catchingUp.isEmpty() && liveReaders.isEmpty();
        if (!hasNoReaders) {
            idle = false;
        } else if (!idle) {
            idle = true;
            idleSinceNanos = now;
        } else if (now - idleSinceNanos >= LINGER_NANOS && feed.tryDetachLoop(this)) {
            return false;
        }
        if (!wakeRequested && !stopping) {
            LockSupport.parkNanos(this, hasNoReaders ? LINGER_NANOS : nanosUntilDeadline);
        }
        return true;
    }

    /** Notifies readers whose deadline has passed; returns the time until the next deadline. */
    private long fireDueDeadlines(long now) {
        long nanosUntilDeadline = Long.MAX_VALUE;
        for (List<ChangeFeedReader> group : List.of(catchingUp, liveReaders.all(), List.copyOf(queued))) {
            for (ChangeFeedReader reader : group) {
                long deadline = reader.deadlineNanos();
                if (deadline == Long.MAX_VALUE || stopping) {
                    continue;
                }
                if (deadline - now <= 0) {
                    reader.onDeadline();
                } else {
                    nanosUntilDeadline = Math.min(nanosUntilDeadline, deadline - now);
                }
            }
        }
        return nanosUntilDeadline;
    }

    /** Reads for all readers at the end of the log; returns whether the end was reached. */
    private boolean readForLiveReaders(WalPosition end) {
        WalTailer tailer = sharedTailer;
        if (tailer == null) {
            return true;
        }
        boolean atEnd = false;
        try {
            OperationChangeDecoder changeDecoder = refreshClockAndGetDecoder(tailer);
            for (int i = 0;
                    (i < LIVE_OPERATIONS_MAX || tailer.isWithinRecord()) && !liveReaders.isEmpty() && !atEnd;
                    i++) {
                if (tailer.next(end)) {
                    changeDecoder.beginOperation(tailer, /* cursors= */ true);
                    offerToLiveReaders(changeDecoder, tailer);
                } else {
                    atEnd = true;
                }
            }
        } catch (WalTrimmedException e) {
            // The log was trimmed past the shared tailer. Requeue its readers, so that each catches up separately or is
            // notified of the gap.
            advanceAndFlush(liveReaders.all(), tailer.consumedSequences());
            queued.addAll(liveReaders.all());
            liveReaders.removeIf(_ -> true);
        } catch (IOException | IllegalStateException e) {
            liveReaders.all().forEach(reader -> fail(reader, e));
        }
        flushLive(tailer);
        return atEnd || liveReaders.isEmpty();
    }

    /**
     * Offers one operation's changes to the live readers, and pauses readers that are full (cannot accept more
     * changes).
     */
    private void offerToLiveReaders(OperationChangeDecoder changeDecoder, WalTailer tailer) {
        if (changeDecoder.changesPlacement()) {
            endAtMigration(removeLiveReaders(reader -> reader.filter().endsAtMigrationOf(tailer.shard())), tailer);
        }
        boolean isWithinRecord = tailer.isWithinRecord();
        boolean anyMustStop = false;
        while (changeDecoder.next()) {
            for (ChangeFeedReader reader : changeDecoder.hasName()
                    ? liveReaders.candidates(changeDecoder.nameAddress(), changeDecoder.nameLength())
                    : liveReaders.all()) {
                if (reader.offer(changeDecoder)) {
                    sentChangeCounter.increment();
                    hasFullReader |= reader.isFull();
                    anyMustStop |= reader.mustStop(isWithinRecord);
                }
            }
        }
        if (anyMustStop || (hasFullReader && !isWithinRecord)) {
            hasFullReader = isWithinRecord;
            List<ChangeFeedReader> full = removeLiveReaders(reader -> reader.mustStop(isWithinRecord));
            advanceAndFlush(full, tailer.consumedSequences());
            full.forEach(this::pauseOrRequeue);
        }
    }

    private List<ChangeFeedReader> removeLiveReaders(Predicate<ChangeFeedReader> condition) {
        List<ChangeFeedReader> removed = new ArrayList<>();
        liveReaders.removeIf(reader -> condition.test(reader) && removed.add(reader));
        return removed;
    }

    /** Ends readers just before the current placement change. */
    private void endAtMigration(List<ChangeFeedReader> readers, WalTailer tailer) {
        long[] sequences = tailer.consumedSequences().toArray();
        sequences[tailer.shard()]--;
        advanceAndFlush(readers, ShardSequenceVector.of(sequences));
        if (!stopping) {
            readers.forEach(reader -> reader.onMigration(tailer.shard()));
        }
    }

    /** Records the position that readers have reached, and delivers their changes. */
    private void advanceAndFlush(List<ChangeFeedReader> readers, ShardSequenceVector position) {
        readers.forEach(reader -> reader.moveTo(position));
        awaitSyncAndFlush(readers);
    }

    /**
     * Delivers the readers' changes once the data that was read for them is synced. If a key was overwritten later, its
     * change omits the value and relies on the later change. That later write must be durable first, or a crash could
     * leave the reader without any value. The readers share one wait, because in a cluster it takes a round trip.
     */
    private void awaitSyncAndFlush(List<ChangeFeedReader> readers) {
        ShardAccessor currentAccessor = accessor;
        long requiredSync = currentAccessor == null || readers.isEmpty() ? 0 : currentAccessor.takeAwaitedPosition();
        while (requiredSync > node.committedPosition() && !stopping) {
            LockSupport.parkNanos(this, SYNC_CHECK_NANOS);
        }
        // A stop abandons the wait, so from then on no reader may receive the changes that it has collected.
        if (!stopping) {
            readers.forEach(ChangeFeedReader::flush);
        }
    }

    /** Pauses a full reader, or requeues it if it has regained capacity meanwhile. */
    private void pauseOrRequeue(ChangeFeedReader reader) {
        if (!reader.isDone() && !reader.pause()) {
            queued.add(reader);
        }
    }

    private void flushLive(WalTailer tailer) {
        if (liveReaders.isEmpty()) {
            closeSharedTailer();
            return;
        }
        advanceAndFlush(liveReaders.all(), tailer.consumedSequences());
    }

    /** Opens tailers for queued readers, up to the limit. */
    private void startCatchUps(boolean sharedTailerAtEnd) {
        while (catchingUp.size() < limits.catchUpsMax()) {
            ChangeFeedReader next = queued.poll();
            if (next == null) {
                return;
            }
            WalTailer current = sharedTailer;
            if (next.isDone()) {
                continue;
            }
            if (current != null
                    && sharedTailerAtEnd
                    && current.consumedSequences().equals(next.position())) {
                promoteToLive(next);
                continue;
            }
            try {
                next.attachTailer(log.openTailer(next.position()));
                catchingUp.add(next);
            } catch (WalTrimmedException e) {
                handleTrimmedLog(next, e.oldest());
            }
        }
    }

    /** Reads and delivers a slice for each reader that catches up; returns whether there is more to read. */
    private boolean catchUp(WalPosition end, boolean sharedTailerAtEnd) {
        boolean busy = false;
        List<CatchUpSlice> slices = new ArrayList<>();
        for (ChangeFeedReader reader : List.copyOf(catchingUp)) {
            busy |= readCatchUpSlice(reader, end, slices);
        }
        awaitSyncAndFlush(slices.stream().map(CatchUpSlice::reader).toList());
        for (CatchUpSlice slice : slices) {
            busy |= finishCatchUpSlice(slice, end, sharedTailerAtEnd);
        }
        return busy;
    }

    /** Adds a reader's slice to the list. Returns true if a migration or a trimmed log has ended its catch-up. */
    private boolean readCatchUpSlice(ChangeFeedReader reader, WalPosition end, List<CatchUpSlice> slices) {
        WalTailer tailer = reader.tailer();
        if (tailer == null || reader.isDone()) {
            return false;
        }
        boolean atEnd = false;
        try {
            OperationChangeDecoder changeDecoder = refreshClockAndGetDecoder(tailer);
            long bytes = 0;
            for (int i = 0; !atEnd && !endsSlice(reader, tailer, i, bytes); i++) {
                if (tailer.next(end)) {
                    bytes += EncodedOperation.length(tailer.operationAddress());
                    changeDecoder.beginOperation(tailer, reader.wantsCursors());
                    if (changeDecoder.changesPlacement() && reader.filter().endsAtMigrationOf(tailer.shard())) {
                        endAtMigration(List.of(reader), tailer);
                        return true;
                    }
                    while (changeDecoder.next()) {
                        if (reader.offer(changeDecoder)) {
                            sentChangeCounter.increment();
                        }
                    }
                } else {
                    atEnd = true;
                }
            }
            reader.moveTo(tailer.consumedSequences());
            slices.add(new CatchUpSlice(reader, tailer, atEnd));
        } catch (WalTrimmedException e) {
            advanceAndFlush(List.of(reader), tailer.consumedSequences());
            catchingUp.remove(reader);
            reader.closeTailer();
            handleTrimmedLog(reader, e.oldest());
            return true;
        } catch (IOException | IllegalStateException e) {
            fail(reader, e);
        }
        return false;
    }

    /** Pauses or promotes a reader after its slice was delivered; returns whether there is more to read. */
    private boolean finishCatchUpSlice(CatchUpSlice slice, WalPosition end, boolean sharedTailerAtEnd) {
        ChangeFeedReader reader = slice.reader();
        WalTailer tailer = slice.tailer();
        if (reader.isFull()) {
            catchingUp.remove(reader);
            reader.closeTailer();
            pauseOrRequeue(reader);
            return true;
        }
        // A mark of another thread can start a tailer beyond this end, where the shared tailer would repeat changes.
        if (slice.atEnd()
                && sharedTailerAtEnd
                && tailer.isPastStart()
                && tailer.startPosition().compareTo(end) <= 0) {
            catchingUp.remove(reader);
            promoteToLive(reader);
        }
        return !slice.atEnd();
    }

    private static boolean endsSlice(ChangeFeedReader reader, WalTailer tailer, int operations, long bytes) {
        return reader.mustStop(tailer.isWithinRecord())
                || (!tailer.isWithinRecord() && (operations >= CATCH_UP_OPERATIONS_MAX || bytes >= CATCH_UP_BYTES_MAX));
    }

    /**
     * Moves a reader that has reached the end of the log to the live readers. Its tailer becomes the shared one if
     * there is none.
     */
    private void promoteToLive(ChangeFeedReader reader) {
        WalTailer ownTailer = reader.detachTailer();
        if (ownTailer != null) {
            if (sharedTailer == null) {
                sharedTailer = ownTailer;
            } else {
                ChangeFeedReader.close(ownTailer);
            }
        }
        liveReaders.add(reader);
        if (!stopping) {
            reader.onCaughtUp();
        }
    }

    /** Moves a reader past the trimmed part of the log, notifies it of the gap and requeues it. */
    private void handleTrimmedLog(ChangeFeedReader reader, ShardSequenceVector oldest) {
        gapCounter.increment();
        reader.moveTo(reader.position().max(oldest));
        reader.onLogTrimmed(oldest);
        queued.add(reader);
    }

    private void fail(ChangeFeedReader reader, Exception cause) {
        LOG.error("the change feed cannot read the operation log", cause);
        reader.fail(new SynapException(
                ErrorCode.INTERNAL, "the operation log cannot be read; the reason is in the log of the server"));
        feed.unregister(reader);
    }

    /** Refreshes the accessor's clock and returns the shared decoder, which is created on first use. */
    private OperationChangeDecoder refreshClockAndGetDecoder(WalTailer tailer) {
        ShardAccessor currentAccessor = accessor;
        if (currentAccessor == null) {
            throw new IllegalStateException("the feed's thread does not run");
        }
        currentAccessor.refreshClockAndBudget();
        OperationChangeDecoder current = decoder;
        if (current == null) {
            current = new OperationChangeDecoder(currentAccessor, history, tailer, /* mergesShards= */ true);
            decoder = current;
        }
        return current;
    }

    private void closeSharedTailer() {
        WalTailer closing = sharedTailer;
        sharedTailer = null;
        if (closing != null) {
            ChangeFeedReader.close(closing);
        }
    }

    private void closeAll() {
        catchingUp.forEach(ChangeFeedReader::closeTailer);
        closeSharedTailer();
    }
}
