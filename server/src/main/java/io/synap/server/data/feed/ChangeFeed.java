package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.thread.Threads;
import io.synap.replication.NodePersistence;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.DataNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The change feed of one node. Thread-safe.
 *
 * <p>It reads the operation log while the log is written; with {@code fsync: always} only what is synced. All readers at
 * the end of the log share one follower of the log. The others have a follower each, a limited number at a time, until they
 * reach the end. One thread does all of this and runs only while there are readers.
 *
 * <p>Without persistence there is no log, and the methods throw NOT_SUPPORTED.
 */
public final class ChangeFeed implements AutoCloseable {
    /** Maximum size of the changes that are in transit to all subscribers, if each has more than its minimum. */
    private static final long PENDING_BYTES_IN_ALL = 32L << 20;
    /** Minimum of this size for each subscriber. */
    private static final long PENDING_BYTES_EACH = 4L << 10;
    /** Stands for a history that was lost; no real history has this ID. */
    private static final ReplicationHistoryId LOST = new ReplicationHistoryId(0, 0);

    private final DataNode node;
    private final @Nullable NodePersistence persistence;
    private final ChangeFeedLimits limits;
    private final ConcurrentLinkedQueue<Runnable> inbox = new ConcurrentLinkedQueue<>();
    private final Set<ChangeFeedReader> subscribers = ConcurrentHashMap.newKeySet();
    private final LongAdder changes = new LongAdder();
    private final LongAdder gaps = new LongAdder();

    private volatile long pendingBytesMax;

    // Guarded by this.
    private @Nullable ChangeFeedLoop loop;
    private @Nullable Thread thread;
    private boolean closed;

    /** @param persistence null if the node stores nothing */
    public ChangeFeed(DataNode node, @Nullable NodePersistence persistence, ChangeFeedLimits limits) {
        this.node = node;
        this.persistence = persistence;
        this.limits = limits;
        this.pendingBytesMax = limits.pendingBytesMax();
    }

    // --- Positions ---

    /** The position after all changes so far. */
    public ChangeFeedPosition now() {
        return new ChangeFeedPosition(history(), node.sequences());
    }

    /** The position before the oldest change in the log. */
    public ChangeFeedPosition first() {
        return new ChangeFeedPosition(history(), log().oldest());
    }

    /**
     * The position after a version of a key, for subscribers to this key only. It is not {@link #holds held} if an unclean
     * stop has lost the version.
     *
     * @throws SynapException INVALID_ARGUMENT if the key's shard has not reached that version
     */
    public ChangeFeedPosition after(int shard, long version) {
        long[] sequences = node.sequences().toArray();
        if (version < 0 || version > sequences[shard]) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "no key has had this version");
        }
        boolean lost = kept().manifest().manifest().lacks(shard, version, sequences[shard]);
        sequences[shard] = version;
        return new ChangeFeedPosition(lost ? LOST : history(), ShardSequenceVector.of(sequences));
    }

    /**
     * Parses a cursor.
     *
     * @throws SynapException INVALID_CURSOR if it is malformed or newer than the last change
     */
    public ChangeFeedPosition parse(String cursor) {
        ChangeFeedPosition position = ChangeFeedPosition.parse(cursor);
        if (position.history().equals(history()) && !position.sequences().isWithin(node.sequences())) {
            throw new SynapException(ErrorCode.INVALID_CURSOR, "the cursor lies ahead of what has happened");
        }
        return position;
    }

    /** Whether the log still has all changes after a position, in this history or an earlier one that it continues. */
    public boolean holds(ChangeFeedPosition position) {
        return kept().manifest().manifest().continues(position.history(), position.sequences())
                && log().oldest().isWithin(position.sequences());
    }

    /** The error for a position that is not held. */
    public SynapException expired() {
        return ChangeFeedPageReader.expired(first());
    }

    // --- Reading ---

    /**
     * Reads one page after a position. If there is no change, it waits for the first one. A page can be short or even empty
     * and still have a cursor. It can exceed the limit by the changes of one operation.
     *
     * @param waitMillis 0 to return at once
     * @return completes on the feed's thread; fails with CURSOR_EXPIRED if the position is no longer held. Cancelling it ends the read
     * @throws SynapException OVERLOADED if the limit of subscribers is reached
     */
    public CompletableFuture<ChangeFeedPage> read(
            ChangeFeedPosition from, ChangeFeedFilter filter, int limit, long waitMillis) {
        if (!holds(from)) {
            return CompletableFuture.failedFuture(expired());
        }
        CompletableFuture<ChangeFeedPage> done = new CompletableFuture<>();
        ChangeFeedPageReader page = new ChangeFeedPageReader(
                filter,
                new ChangeFeedPosition(history(), from.sequences()),
                node.sequences(),
                limit,
                System.nanoTime(),
                waitMillis,
                done);
        add(page);
        CompletableFuture<ChangeFeedPage> result = done.whenComplete((_, _) -> closed(page));
        // The action above does not run once its own stage is cancelled.
        var _ = result.whenComplete((_, _) -> {
            if (result.isCancelled()) {
                done.cancel(false);
                closed(page);
            }
        });
        return result;
    }

    /**
     * Sends all changes after a position to a receiver, now and in the future.
     *
     * @throws SynapException OVERLOADED if the limit of subscribers is reached
     */
    public ChangeFeedSubscription subscribe(
            ChangeFeedPosition from, ChangeFeedFilter filter, ChangeFeedListener receiver) {
        ChangeFeedSubscription subscription = new ChangeFeedSubscription(this, filter, from.sequences(), receiver);
        add(subscription);
        return subscription;
    }

    private void add(ChangeFeedReader subscriber) {
        if (subscribers.size() >= limits.subscribersMax()) {
            throw LimitHitCounter.CHANGE_READERS.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "as many read changes as may (feed.subscribers_max)"));
        }
        subscribers.add(subscriber);
        share();
        execute(each -> each.add(subscriber));
    }

    /** Divides the heap for changes in transit among the subscribers. */
    private void share() {
        long each = PENDING_BYTES_IN_ALL / Math.max(1, subscribers.size());
        pendingBytesMax = Math.min(limits.pendingBytesMax(), Math.max(PENDING_BYTES_EACH, each));
    }

    /** Maximum size of the changes that are in transit to one subscriber. */
    long pendingBytesMax() {
        return pendingBytesMax;
    }

    void resume(ChangeFeedSubscription subscription) {
        execute(each -> each.resume(subscription));
    }

    /** Ends a subscriber; the thread releases its resources. */
    void closed(ChangeFeedReader subscriber) {
        forget(subscriber);
        execute(ChangeFeedLoop::sweep);
    }

    /** Removes a subscriber from the statistics. */
    void forget(ChangeFeedReader subscriber) {
        subscribers.remove(subscriber);
        share();
    }

    // --- Metrics ---

    /** The number of subscribers, including waiting requests. */
    public int subscribers() {
        return subscribers.size();
    }

    /** The number of operations that the slowest subscriber has not read. */
    public long lagOperations() {
        if (subscribers.isEmpty()) {
            return 0;
        }
        ShardSequenceVector applied = node.sequences();
        return subscribers.stream()
                .mapToLong(each -> each.position().countUntil(applied))
                .max()
                .orElse(0);
    }

    /** The number of changes that were sent, counted for each subscriber. */
    public long changes() {
        return changes.sum();
    }

    /** The number of gaps that were reported. */
    public long gaps() {
        return gaps.sum();
    }

    // --- The thread ---

    /** A command for the feed's thread. */
    private interface Command {
        void run(ChangeFeedLoop loop);
    }

    private synchronized void execute(Command command) {
        ChangeFeedLoop running = loop;
        if (running == null) {
            if (closed || subscribers.isEmpty()) {
                return;
            }
            running = new ChangeFeedLoop(this, kept(), node, limits, changes, gaps);
            loop = running;
            thread = Thread.ofPlatform().name("synap-feed").daemon().start(running);
        }
        ChangeFeedLoop current = running;
        inbox.add(() -> command.run(current));
        running.wake();
    }

    @Nullable
    Runnable nextCommand() {
        return inbox.poll();
    }

    /** Returns whether the thread can end because there is no command for it. */
    synchronized boolean mayEnd(ChangeFeedLoop ending) {
        if (!inbox.isEmpty()) {
            return false;
        }
        ended(ending);
        return true;
    }

    /** The thread ends; the next subscriber starts another one. */
    synchronized void ended(ChangeFeedLoop ending) {
        if (loop == ending) {
            loop = null;
            inbox.clear();
        }
    }

    /** Ends all subscribers with an error. */
    void failAll(SynapException reason) {
        List.copyOf(subscribers).forEach(each -> {
            each.fail(reason);
            forget(each);
        });
    }

    /** Ends all subscriptions, with SHUTTING_DOWN. */
    @Override
    public void close() {
        Thread running;
        synchronized (this) {
            closed = true;
            running = thread;
            if (loop != null) {
                loop.stop();
            }
        }
        if (running != null) {
            Threads.join(running);
        }
        failAll(new SynapException(ErrorCode.SHUTTING_DOWN));
    }

    String cursor(ShardSequenceVector position) {
        return new ChangeFeedPosition(history(), position).cursor();
    }

    private ReplicationHistoryId history() {
        return kept().history().id();
    }

    private OperationLog log() {
        return kept().log();
    }

    private NodePersistence kept() {
        NodePersistence present = persistence;
        if (present == null) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "changes are read from the log, and persistence.enabled is false");
        }
        return present;
    }
}
