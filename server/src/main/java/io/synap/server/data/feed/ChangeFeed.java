package io.synap.server.data.feed;

import io.synap.engine.Shard;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.thread.Threads;
import io.synap.replication.NodePersistence;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.DataNode;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The change feed of one node: change data capture from its operation log. Thread-safe.
 *
 * <p>The feed stores nothing. It tails the log while the log is written; with {@code fsync: always} it reads only what
 * is synced. A {@link ChangeFeedPosition} holds a sequence for each shard, and clients see it as a cursor.
 * {@link #read} returns one page, and {@link #subscribe} pushes changes to a listener.
 *
 * <p>One thread, {@link ChangeFeedLoop}, serves all readers and runs only while there are any. Other threads send it
 * commands through a queue. A reader is in one of these states:
 *
 * <ul>
 *   <li>Queued: it waits, because only a limited number of readers can catch up at a time.
 *   <li>Catching up: it has its own tailer of the log, until it reaches the end.
 *   <li>Live: it shares one tailer with all readers at the end of the log.
 *   <li>Paused: too many of its changes are in flight. It keeps its position, and is queued when it has capacity again.
 * </ul>
 *
 * <p>If the log is trimmed past a reader, a subscription gets a gap and a page read fails with CURSOR_EXPIRED. Without
 * persistence there is no log, and the methods throw NOT_SUPPORTED.
 *
 * <p>The log has only the changes of this shard group. Readers of other shards use a {@link ClusterFeedPoller}.
 */
public final class ChangeFeed implements AutoCloseable {
    /** The budget for the in-flight changes of all subscribers. The minimum per subscriber takes precedence. */
    private static final long TOTAL_PENDING_BYTES_MAX = 32L << 20;
    /** The minimum budget of each subscriber. */
    private static final long SUBSCRIBER_PENDING_BYTES_MIN = 4L << 10;
    /**
     * A replication history ID (comparable to Redis's replication ID) that no real history has. It marks a position
     * whose changes were lost in a crash.
     */
    private static final ReplicationHistoryId LOST_HISTORY = new ReplicationHistoryId(0, 0);

    private final DataNode node;
    private final @Nullable NodePersistence persistence;
    private final ChangeFeedLimits limits;
    private final ConcurrentLinkedQueue<Runnable> commands = new ConcurrentLinkedQueue<>();
    private final Set<ChangeFeedReader> subscribers = ConcurrentHashMap.newKeySet();
    private final AtomicInteger clusterReaderCount = new AtomicInteger();
    private final LongAdder sentChangeCounter = new LongAdder();
    private final LongAdder gapCounter = new LongAdder();

    private volatile long pendingBytesMax;
    private volatile @Nullable ShardGroupRpcClient rpcClient;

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
    public ChangeFeedPosition latestPosition() {
        return new ChangeFeedPosition(historyId(), node.resumableSequences());
    }

    /** The position before the oldest change in the log. */
    public ChangeFeedPosition oldestPosition() {
        return new ChangeFeedPosition(historyId(), log().oldestSequences());
    }

    /**
     * Returns the position after a version of a key, for subscribers to this key only. A version is the shard sequence
     * of the write. The position is not {@link #isRetained retained} if an unclean stop has lost the version.
     *
     * @throws SynapException INVALID_ARGUMENT if the key's shard has not reached that version
     */
    public ChangeFeedPosition positionAfterVersion(int shard, long version) {
        long[] sequences = node.resumableSequences().toArray();
        if (version < 0 || version > sequences[shard]) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "no key has had this version");
        }
        boolean lost = requirePersistence().manifest().manifest().isLostSequence(shard, version, sequences[shard]);
        sequences[shard] = version;
        return new ChangeFeedPosition(lost ? LOST_HISTORY : historyId(), ShardSequenceVector.of(sequences));
    }

    /**
     * Parses a cursor.
     *
     * @throws SynapException INVALID_CURSOR if it is malformed or newer than the last change
     */
    public ChangeFeedPosition parseCursor(String cursor) {
        ChangeFeedPosition position = ChangeFeedPosition.parse(cursor);
        // a.isWithin(b) means that no shard's sequence in a exceeds the one in b.
        if (position.history().equals(historyId()) && !position.sequences().isWithin(node.resumableSequences())) {
            throw new SynapException(ErrorCode.INVALID_CURSOR, "the cursor is ahead of the latest change");
        }
        return position;
    }

    /**
     * Whether the log still has all changes after a position. The position must belong to the current replication
     * history, or to an earlier one that the current history continues.
     */
    public boolean isRetained(ChangeFeedPosition position) {
        return continues(position) && log().oldestSequences().isWithin(position.sequences());
    }

    boolean continues(ChangeFeedPosition position) {
        return requirePersistence().manifest().manifest().continues(position.history(), position.sequences());
    }

    /** Creates the error for a position that is no longer retained. */
    public SynapException cursorExpiredError() {
        return ChangeFeedPageReader.cursorExpiredError(oldestPosition().cursor());
    }

    // --- Shard groups ---

    /** Lets this node read the logs of all shard groups, and serves its own log to them. */
    public void connect(ShardGroupRpcClient client) {
        client.registerHandler(
                ChangeFeedRpcs.READ, new ChangeFeedRpcHandler(this, client, limits.catchUpsMax())::handle);
        rpcClient = client;
    }

    ShardGroupRpcClient rpcClient() {
        return Objects.requireNonNull(rpcClient);
    }

    /**
     * Whether readers can use the logs of all groups: this node is a member or a spare of a cluster that has had several
     * shard groups, and its group is not an isolated copy. Otherwise they get only the changes of this group.
     */
    boolean coversCluster() {
        ShardGroupRpcClient client = rpcClient;
        return client != null
                && !client.groupNumbers().isEmpty()
                && !node.groups().recognition().isCopy();
    }

    /** Whether this group has served these shards ever since a position; bit i is shard i. */
    boolean hasServedSince(ChangeFeedPosition position, long shards) {
        return ClusterFeedPosition.select(
                        shards,
                        shard -> arrivalSequence(shard) > position.sequences().get(shard))
                == 0;
    }

    /** Returns the sequence since which this group serves a shard; Long.MAX_VALUE if it does not. */
    private long arrivalSequence(int index) {
        Shard shard = node.engine().shard(index);
        if (shard.placement().equals(ShardPlacement.INITIAL) && shard.isServed()) {
            return 0;
        }
        shard.lockForInspection();
        try {
            return shard.isServed() ? shard.lastMigrationSequence() : Long.MAX_VALUE;
        } finally {
            shard.unlock();
        }
    }

    /** Returns the equivalent position in this node's log; null unless that log has all later changes of the shards. */
    @Nullable
    ChangeFeedPosition toLocal(ClusterFeedPosition position) {
        long shards = position.shards();
        ChangeFeedPosition inGroup = position.inOneGroup();
        if (inGroup == null || !continues(inGroup) || !hasServedSince(inGroup, shards)) {
            return null;
        }
        ShardSequenceVector latest = node.resumableSequences();
        ChangeFeedPosition local = positionAt(ShardSequenceVector.of(
                shard -> ((shards & 1L << shard) == 0 ? latest : inGroup.sequences()).get(shard)));
        return local.sequences().isWithin(latest) && isRetained(local) ? local : null;
    }

    // --- Reading ---

    /**
     * Reads one page after a position. If there is no change, it waits for the first one. A page can be short or even
     * empty and still have a cursor. It can exceed the limit by the changes of one atomic operation.
     *
     * @param waitMillis 0 to return at once
     * @return completes on the feed's thread; fails with CURSOR_EXPIRED if the position is no longer retained.
     *     Cancelling it ends the read
     * @throws SynapException OVERLOADED if the limit of subscribers is reached
     */
    public CompletableFuture<ChangeFeedPage> read(
            ChangeFeedPosition from, ChangeFeedFilter filter, int limit, long waitMillis) {
        if (!isRetained(from)) {
            return CompletableFuture.failedFuture(cursorExpiredError());
        }
        CompletableFuture<ChangeFeedPage> completion = new CompletableFuture<>();
        ChangeFeedPageReader pageReader = new ChangeFeedPageReader(
                filter,
                new ChangeFeedPosition(historyId(), from.sequences()),
                node.resumableSequences(),
                limit,
                System.nanoTime(),
                waitMillis,
                completion);
        registerReader(pageReader);
        CompletableFuture<ChangeFeedPage> result = completion.whenComplete((_, _) -> onReaderClosed(pageReader));
        // Cancelling the returned future neither cancels its source nor runs the callback above, so do both here.
        var _ = result.whenComplete((_, _) -> {
            if (result.isCancelled()) {
                completion.cancel(false);
                onReaderClosed(pageReader);
            }
        });
        return result;
    }

    /**
     * Sends all past and future changes after a position to a listener.
     *
     * @throws SynapException OVERLOADED if the limit of subscribers is reached
     */
    public ChangeFeedSubscription subscribe(
            ChangeFeedPosition from, ChangeFeedFilter filter, ChangeFeedListener listener) {
        ChangeFeedSubscription subscription = new ChangeFeedSubscription(this, filter, from.sequences(), listener);
        registerReader(subscription);
        return subscription;
    }

    private void requireSubscriberCapacity() {
        if (subscriberCount() >= limits.subscribersMax()) {
            throw LimitHitCounter.CHANGE_READERS.recordRefusal(new SynapException(
                    ErrorCode.OVERLOADED, "too many change feed subscribers (feed.subscribers_max)"));
        }
    }

    /** Counts a {@link ClusterFeedReader} as a subscriber. */
    void registerClusterReader() {
        requireSubscriberCapacity();
        clusterReaderCount.incrementAndGet();
        updatePendingLimit();
    }

    void unregisterClusterReader() {
        clusterReaderCount.decrementAndGet();
        updatePendingLimit();
    }

    private void registerReader(ChangeFeedReader subscriber) {
        requireSubscriberCapacity();
        subscribers.add(subscriber);
        updatePendingLimit();
        submitToLoop(feedLoop -> feedLoop.add(subscriber));
    }

    /** Divides the budget for in-flight changes among the subscribers. */
    private void updatePendingLimit() {
        long bytesPerSubscriber = TOTAL_PENDING_BYTES_MAX / Math.max(1, subscriberCount());
        pendingBytesMax =
                Math.min(limits.pendingBytesMax(), Math.max(SUBSCRIBER_PENDING_BYTES_MIN, bytesPerSubscriber));
    }

    /** The maximum size of one subscriber's in-flight changes. */
    long pendingBytesMax() {
        return pendingBytesMax;
    }

    void resume(ChangeFeedSubscription subscription) {
        submitToLoop(feedLoop -> feedLoop.resume(subscription));
    }

    /** Ends a subscriber; the thread releases its resources. */
    void onReaderClosed(ChangeFeedReader subscriber) {
        unregister(subscriber);
        submitToLoop(ChangeFeedLoop::removeFinishedReaders);
    }

    /** Removes a subscriber, and divides its share of the in-flight budget among the others. */
    void unregister(ChangeFeedReader subscriber) {
        subscribers.remove(subscriber);
        updatePendingLimit();
    }

    // --- Metrics ---

    /** The number of subscribers, including waiting requests. */
    public int subscriberCount() {
        return subscribers.size() + clusterReaderCount.get();
    }

    /** The number of operations that the slowest subscriber has not read. */
    public long lagOperations() {
        if (subscribers.isEmpty()) {
            return 0;
        }
        ShardSequenceVector applied = node.resumableSequences();
        return subscribers.stream()
                .mapToLong(subscriber -> subscriber.position().countUntil(applied))
                .max()
                .orElse(0);
    }

    /** The number of changes that were sent, counted for each subscriber. */
    public long sentChangeCount() {
        return sentChangeCounter.sum();
    }

    /** The number of gaps that were reported. */
    public long gapCount() {
        return gapCounter.sum();
    }

    void countSentChange() {
        sentChangeCounter.increment();
    }

    void countGap() {
        gapCounter.increment();
    }

    // --- The thread ---

    /** A command for the feed's thread. */
    private interface Command {
        void run(ChangeFeedLoop loop);
    }

    /**
     * Queues a command, and starts the feed's thread if needed. If no thread runs and the feed is closed or has no
     * subscribers, the command is dropped.
     */
    private synchronized void submitToLoop(Command command) {
        ChangeFeedLoop running = loop;
        if (running == null) {
            if (closed || subscribers.isEmpty()) {
                return;
            }
            running = new ChangeFeedLoop(this, requirePersistence(), node, limits, sentChangeCounter, gapCounter);
            loop = running;
            thread = Thread.ofPlatform().name("synap-feed").daemon().start(running);
        }
        ChangeFeedLoop current = running;
        commands.add(() -> command.run(current));
        running.wake();
    }

    @Nullable
    Runnable nextCommand() {
        return commands.poll();
    }

    /** Detaches an idle loop, unless a command is queued. Returns whether its thread may exit. */
    synchronized boolean tryDetachLoop(ChangeFeedLoop stoppingLoop) {
        if (!commands.isEmpty()) {
            return false;
        }
        onLoopStopped(stoppingLoop);
        return true;
    }

    /** Detaches a loop whose thread exits. The next subscriber starts another one. */
    synchronized void onLoopStopped(ChangeFeedLoop stoppingLoop) {
        if (loop == stoppingLoop) {
            loop = null;
            commands.clear();
        }
    }

    /** Ends all subscribers with an error. */
    void failAll(SynapException reason) {
        List.copyOf(subscribers).forEach(subscriber -> {
            subscriber.fail(reason);
            unregister(subscriber);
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

    ChangeFeedPosition positionAt(ShardSequenceVector sequences) {
        return new ChangeFeedPosition(historyId(), sequences);
    }

    DataNode node() {
        return node;
    }

    private ReplicationHistoryId historyId() {
        return requirePersistence().history().id();
    }

    OperationLog log() {
        return requirePersistence().log();
    }

    private NodePersistence requirePersistence() {
        NodePersistence present = persistence;
        if (present == null) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "changes are read from the log, and persistence.enabled is false");
        }
        return present;
    }
}
