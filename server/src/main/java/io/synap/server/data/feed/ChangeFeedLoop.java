package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The feed's thread. It runs in rounds. A round reads up to the end that the log had when the round started, so that all
 * readers that reach it are at the same position. First it advances the shared follower at the end of the log, then each
 * reader that catches up reads a limited slice.
 */
final class ChangeFeedLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedLoop.class);
    private static final int TAIL_OPERATIONS = 4_096;
    private static final int SLICE_OPERATIONS = 1_024;
    private static final long SLICE_BYTES = 4 << 20;
    /** The thread's linger time without readers, since a paging client returns soon. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long SYNC_CHECK_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    private final ChangeFeed feed;
    private final OperationLog log;
    /** The current history, which a promotion changes. */
    private final Supplier<ReplicationHistoryId> history;

    private final DataNode node;
    private final ChangeFeedLimits limits;
    private final LongAdder changes;
    private final LongAdder gaps;
    private final Runnable wake = this::wake;

    /** Readers that wait to catch up. */
    private final ArrayDeque<ChangeFeedReader> queued = new ArrayDeque<>();
    /** Readers with a follower of their own. */
    private final ArrayList<ChangeFeedReader> catching = new ArrayList<>();
    /** Readers that share the follower at the end of the log. */
    private final ChangeFeedReaderIndex live = new ChangeFeedReaderIndex();

    private @Nullable WalTailer tail;
    private @Nullable ShardAccessor access;
    private @Nullable OperationChangeDecoder decoder;
    private long idleSinceNanos;
    private boolean idle;

    private volatile @Nullable Thread thread;
    private volatile boolean stopping;

    ChangeFeedLoop(
            ChangeFeed feed,
            NodePersistence kept,
            DataNode node,
            ChangeFeedLimits limits,
            LongAdder changes,
            LongAdder gaps) {
        this.feed = feed;
        this.log = kept.log();
        this.history = () -> kept.history().id();
        this.node = node;
        this.limits = limits;
        this.changes = changes;
        this.gaps = gaps;
    }

    // --- From any thread ---

    void wake() {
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

    void add(ChangeFeedReader subscriber) {
        queued.add(subscriber);
    }

    void resume(ChangeFeedSubscription subscription) {
        if (!subscription.isDone()) {
            queued.add(subscription);
        }
    }

    /** Removes readers that have ended. */
    void sweep() {
        queued.removeIf(ChangeFeedReader::isDone);
        catching.removeIf(ChangeFeedLoop::closeIfDone);
        live.removeIf(ChangeFeedReader::isDone);
        if (live.isEmpty()) {
            closeTail();
        }
    }

    private static boolean closeIfDone(ChangeFeedReader subscriber) {
        if (subscriber.isDone()) {
            subscriber.closeFollower();
            return true;
        }
        return false;
    }

    // --- The thread ---

    @Override
    public void run() {
        thread = Thread.currentThread();
        access = node.newAccess();
        log.onReadable(wake);
        try {
            while (!stopping && round()) {
                // The loop ends when there are no readers.
            }
        } catch (RuntimeException | Error unexpected) {
            LOG.error("the change feed failed", unexpected);
            feed.ended(this);
            feed.failAll(new SynapException(ErrorCode.INTERNAL, "the change feed failed"));
        } finally {
            log.removeOnReadable(wake);
            closeAll();
            feed.ended(this);
        }
    }

    private boolean round() {
        for (Runnable next = feed.nextCommand(); next != null; next = feed.nextCommand()) {
            next.run();
        }
        WalPosition end = log.readableEnd();
        boolean atEnd = readTail(end);
        boolean busy = !atEnd;
        startCatchUps(atEnd);
        for (ChangeFeedReader each : List.copyOf(catching)) {
            busy |= catchUp(each, end, atEnd);
        }
        sweep();
        long now = System.nanoTime();
        long rest = timeUp(now);
        if (!busy && (queued.isEmpty() || catching.size() >= limits.catchUpsMax())) {
            return awaitWork(now, rest);
        }
        return true;
    }

    /** Sleeps until there is work; false if the thread should end. */
    private boolean awaitWork(long now, long untilDeadline) {
        boolean unused = queued.isEmpty() && catching.isEmpty() && live.isEmpty();
        if (!unused) {
            idle = false;
        } else if (!idle) {
            idle = true;
            idleSinceNanos = now;
        } else if (now - idleSinceNanos >= LINGER_NANOS && feed.mayEnd(this)) {
            return false;
        }
        LockSupport.parkNanos(this, unused ? LINGER_NANOS : untilDeadline);
        return true;
    }

    /** Notifies readers whose deadline has passed; returns the time until the next deadline. */
    private long timeUp(long now) {
        long rest = Long.MAX_VALUE;
        for (List<ChangeFeedReader> group : List.of(catching, live.all(), List.copyOf(queued))) {
            for (ChangeFeedReader each : group) {
                long deadline = each.deadlineNanos();
                if (deadline == Long.MAX_VALUE) {
                    continue;
                }
                if (deadline - now <= 0) {
                    each.timeUp();
                } else {
                    rest = Math.min(rest, deadline - now);
                }
            }
        }
        return rest;
    }

    /** Reads for all readers at the end of the log; returns whether the end was reached. */
    private boolean readTail(WalPosition end) {
        WalTailer follower = tail;
        if (follower == null) {
            return true;
        }
        boolean atEnd = false;
        try {
            OperationChangeDecoder what = decoder(follower);
            for (int i = 0; i < TAIL_OPERATIONS && !live.isEmpty() && !atEnd; i++) {
                if (follower.next(end)) {
                    what.of(follower, true);
                    deliver(what, follower);
                } else {
                    atEnd = true;
                }
            }
        } catch (WalTrimmedException overtaken) {
            // The shared follower is a whole segment behind. Its readers catch up separately, or learn of the gap.
            ShardSequenceVector place = follower.position();
            live.all().forEach(each -> leave(each, place));
            queued.addAll(live.all());
            live.removeIf(_ -> true);
        } catch (IOException | IllegalStateException broken) {
            live.all().forEach(each -> fail(each, broken));
        }
        flushLive(follower);
        return atEnd || live.isEmpty();
    }

    private void deliver(OperationChangeDecoder what, WalTailer follower) {
        boolean anyFull = false;
        while (what.next()) {
            for (ChangeFeedReader each : what.named() ? live.candidates(what.name(), what.nameLength()) : live.all()) {
                if (each.offer(what)) {
                    changes.increment();
                    anyFull |= each.isFull();
                }
            }
        }
        if (anyFull) {
            ShardSequenceVector place = follower.position();
            live.removeIf(each -> {
                if (each.isFull()) {
                    leave(each, place);
                    pause(each);
                    return true;
                }
                return false;
            });
        }
    }

    /** Stores the reader's position, which the shared follower had. */
    private void leave(ChangeFeedReader subscriber, ShardSequenceVector place) {
        subscriber.moveTo(place);
        flush(subscriber);
    }

    /**
     * Hands over changes. One that says that a later operation replaced its value must wait until that operation is safe: if it
     * were lost, nobody would learn the value.
     */
    private void flush(ChangeFeedReader subscriber) {
        ShardAccessor way = access;
        long seen = way == null ? 0 : way.takeAwaited();
        while (seen > node.synced() && !stopping) {
            LockSupport.parkNanos(this, SYNC_CHECK_NANOS);
        }
        if (seen <= node.synced()) {
            subscriber.flush();
        }
    }

    private void pause(ChangeFeedReader subscriber) {
        if (!subscriber.isDone() && !subscriber.pause()) {
            queued.add(subscriber);
        }
    }

    private void flushLive(WalTailer follower) {
        if (live.isEmpty()) {
            closeTail();
            return;
        }
        ShardSequenceVector place = follower.position();
        for (ChangeFeedReader each : live.all()) {
            leave(each, place);
        }
    }

    /** Starts followers for waiting readers. */
    private void startCatchUps(boolean tailAtEnd) {
        while (catching.size() < limits.catchUpsMax()) {
            ChangeFeedReader next = queued.poll();
            if (next == null) {
                return;
            }
            WalTailer present = tail;
            if (next.isDone()) {
                continue;
            }
            if (present != null && tailAtEnd && present.position().equals(next.position())) {
                join(next);
                continue;
            }
            try {
                next.follow(log.follow(next.position()));
                catching.add(next);
            } catch (WalTrimmedException gone) {
                trimmed(next, gone.oldest());
            }
        }
    }

    /** Reads a slice for one reader; returns whether there is more to read. */
    private boolean catchUp(ChangeFeedReader subscriber, WalPosition end, boolean tailAtEnd) {
        WalTailer follower = subscriber.follower();
        if (follower == null || subscriber.isDone()) {
            return false;
        }
        boolean atEnd = false;
        try {
            OperationChangeDecoder what = decoder(follower);
            long bytes = 0;
            for (int i = 0; i < SLICE_OPERATIONS && bytes < SLICE_BYTES && !atEnd && !subscriber.isFull(); i++) {
                if (follower.next(end)) {
                    bytes += EncodedOperation.length(follower.operation());
                    what.of(follower, subscriber.wantsCursors());
                    while (what.next()) {
                        if (subscriber.offer(what)) {
                            changes.increment();
                        }
                    }
                } else {
                    atEnd = true;
                }
            }
            leave(subscriber, follower.position());
        } catch (WalTrimmedException overtaken) {
            leave(subscriber, follower.position());
            catching.remove(subscriber);
            subscriber.closeFollower();
            trimmed(subscriber, overtaken.oldest());
            return true;
        } catch (IOException | IllegalStateException broken) {
            fail(subscriber, broken);
            return false;
        }
        if (subscriber.isFull()) {
            catching.remove(subscriber);
            subscriber.closeFollower();
            pause(subscriber);
            return true;
        }
        if (atEnd && tailAtEnd && follower.isPastStart()) {
            catching.remove(subscriber);
            join(subscriber);
        }
        return !atEnd;
    }

    /** Adds a reader at the end of the log. Its follower becomes the shared one if there is none. */
    private void join(ChangeFeedReader subscriber) {
        WalTailer own = subscriber.release();
        if (own != null) {
            if (tail == null) {
                tail = own;
            } else {
                ChangeFeedReader.close(own);
            }
        }
        live.add(subscriber);
        subscriber.caughtUp();
    }

    private void trimmed(ChangeFeedReader subscriber, ShardSequenceVector oldest) {
        gaps.increment();
        subscriber.moveTo(subscriber.position().max(oldest));
        subscriber.trimmed(oldest);
        queued.add(subscriber);
    }

    private void fail(ChangeFeedReader subscriber, Exception broken) {
        LOG.error("the change feed cannot read the operation log", broken);
        subscriber.fail(new SynapException(
                ErrorCode.INTERNAL, "the operation log cannot be read; the reason is in the log of the server"));
        feed.forget(subscriber);
    }

    private OperationChangeDecoder decoder(WalTailer follower) {
        ShardAccessor way = access;
        if (way == null) {
            throw new IllegalStateException("the feed's thread does not run");
        }
        way.tick();
        OperationChangeDecoder present = decoder;
        if (present == null) {
            present = new OperationChangeDecoder(way, history, follower);
            decoder = present;
        }
        return present;
    }

    private void closeTail() {
        WalTailer open = tail;
        tail = null;
        if (open != null) {
            ChangeFeedReader.close(open);
        }
    }

    private void closeAll() {
        catching.forEach(ChangeFeedReader::closeFollower);
        closeTail();
    }
}
