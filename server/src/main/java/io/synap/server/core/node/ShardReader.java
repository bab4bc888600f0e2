package io.synap.server.core.node;

import io.synap.engine.CpuCachePrefetcher;
import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.kv.EntryVisitor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.notify.KeyspaceNotificationRecorder;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The reads of an {@link ShardAccessor}. Confined to the thread that uses it.
 *
 * <p>A reader locks one shard at a time: every {@code open…} and {@code peek…} must be followed by {@link #close}, in a
 * finally block.
 */
public abstract sealed class ShardReader permits TransactionalShardAccessor {
    final DataNode node;
    final LogPositionTracker progress;
    ShardTransaction transaction;
    /** That of {@link #transaction}. */
    KeyspaceNotificationRecorder notifications;
    /** Whether the thread may wait for a shard that is held for long; an event loop may not. */
    boolean mayBlock = true;
    /** See {@link DataNode#newAccessForMetrics}. */
    boolean visits;
    /** The time of the current batch. */
    long now;

    private final BatchClock time;
    private final CrossShardKeyScanner keys;
    private @Nullable Shard open;
    private @Nullable KeyspaceEventType event;
    private int database;

    /** The shards that the present command has used by a name; bit i is shard i. */
    long used;

    /** Whether the present command has changed something that must not be changed twice. */
    boolean hasChanged;

    /** Grows with each write of a command. */
    long changes;

    /** The shards that it has asked for without success. */
    private long refused;

    /** See {@link #fenceShards}. */
    private long fencedShards;

    ShardReader(DataNode node) {
        this.node = node;
        this.time = new BatchClock(node.time());
        this.progress = new LogPositionTracker(node);
        this.keys = new CrossShardKeyScanner(node, progress, this);
        this.transaction = new ShardTransaction(node);
        this.notifications = transaction.notifications;
    }

    void readClock() {
        now = time.tick();
    }

    /** The database of the keys and rooms that are read and written. */
    public int database() {
        return database;
    }

    /** Changes the database, also within a transaction. A shard that was obtained earlier must be obtained again. */
    public void select(int number) {
        database = number;
    }

    /** Names the event of the next operation of this command, for notifications and the change feed. */
    public void event(KeyspaceEventType next) {
        event = next;
    }

    /** Gives an operation its event, and the database if it is one on keys or rooms. */
    final void stamp(long operation) {
        if (event != null) {
            event.writeTo(operation);
            event = null;
        }
        if (database != 0 && OperationType.isOfDatabase(EncodedOperation.type(operation))) {
            EncodedOperation.setDatabase(operation, database);
        }
        ensureLevel(operation);
    }

    final void ensureLevel(long operation) {
        node.featureLevel().use(EncodedOperation.level(operation), node.leadership() != null);
    }

    final void stamp(OperationBatch batch) {
        for (int i = 0; i < batch.count(); i++) {
            stamp(batch.operation(i));
        }
    }

    /** The time of the current batch, on the scale of all times in the state. See {@link NodeClock}. */
    public long now() {
        return now;
    }

    /** Converts a time of the state to the wall clock, for clients. 0 and the maximum mean no time, and stay as they are. */
    public long toWall(long stateMillis) {
        return time.toWall(stateMillis);
    }

    /** Converts a client's time, which is by the wall clock, to the state's scale; the result is at least 1. */
    public long ofWall(long wallMillis) {
        return time.ofWall(wallMillis);
    }

    /** Prefetches memory for the keys of the next operations. */
    public CpuCachePrefetcher newLookahead() {
        return new CpuCachePrefetcher(node.engine());
    }

    /**
     * Locks the shard of a name and returns it. {@link #close} must follow.
     *
     * @throws ShardNotServedException if this node does not serve it; then no shard is locked
     */
    public Shard open(long name, int length) {
        return opened(lockNamed(name, length));
    }

    private Shard lockNamed(long name, int length) {
        int index = HashSlots.shardOf(name, length);
        used |= 1L << index;
        return lockServed(index);
    }

    /** Locks a shard if this node serves it. The check comes first too, because a shard that arrives can be locked for long. */
    final Shard lockServed(int index) {
        Shard shard = node.shard(index);
        while (true) {
            if (shard.isServed() && (fencedShards & 1L << index) == 0) {
                acquire(shard);
                if (shard.isServed()) {
                    return shard;
                }
                shard.unlock();
            }
            ensureServed(1L << index);
        }
    }

    /**
     * Locks a shard of the node; {@link Shard#unlock} must follow. A transaction keeps the shard until its end.
     *
     * @throws ShardBusyException if a script holds it
     */
    final void acquire(Shard shard) {
        if (transaction.depth != 0) {
            transaction.locks.takeMore(1L << shard.index());
        }
        if (visits) {
            shard.locking().visit();
        } else if (!shard.locking().lockUnless(mayBlock ? Integer.MAX_VALUE : ShardLock.LONG)) {
            throw node.longScriptLocks().busy();
        }
        shard.selectDatabase(database);
    }

    /** Whether {@link ShardAccessor#begin} was called, and not yet {@link ShardAccessor#commit}. */
    public boolean isInTransaction() {
        return transaction.depth != 0;
    }

    /** Enqueues the recorded notifications, unless a transaction does so at its end. */
    final void commitNotifications(int shard) {
        if (transaction.depth == 0) {
            notifications.commit(progress.seen(shard));
        }
    }

    /**
     * Checks that this node serves a set of shards; bit i is shard i. Without their locks that can change at any time.
     *
     * @throws SynapException {@link ShardNotServedException}, or CROSS_SLOT if they are in several groups
     */
    public void ensureServed(long shards) {
        ensureServed(shards, -1);
    }

    /** @param slot one in these shards, which clients of the Redis protocol are told; -1 for any */
    public void ensureServed(long shards, int slot) {
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            if (!node.shard(Long.numberOfTrailingZeros(rest)).isServed()) {
                SynapException refusal = node.groups().refusal(shards, slot);
                if (refusal != null) {
                    refused = shards;
                    throw refusal;
                }
            }
        }
        if ((shards & fencedShards) != 0) {
            refused = shards;
            throw ShardNotServedException.moving(Long.numberOfTrailingZeros(shards & fencedShards));
        }
        used |= shards;
    }

    /** A command begins, see {@link #refusalToRepeat}. */
    public void beginCommand() {
        used = 0;
        event = null;
        hasChanged = false;
        refused = 0;
    }

    /** Whether the present command has changed something, so that it must not be executed again. */
    public boolean hasChanged() {
        return hasChanged;
    }

    /** A number that differs after a command has changed something. */
    public long changes() {
        return changes;
    }

    /** Treats shards as moving until the next call, because earlier requests of the client for them are in another group. */
    public void fenceShards(long shards) {
        fencedShards = shards;
    }

    /** The shards that the present command has asked for without success; bit i is shard i. */
    public long refusedShards() {
        return refused;
    }

    /**
     * Why no other group can execute the present command, which needs a shard that is not served here; null if one can. The command may
     * have created a queue or a room.
     */
    public @Nullable SynapException refusalToRepeat(int shard) {
        if (hasChanged) {
            return new SynapException(
                    ErrorCode.LEADER_LOST, "the shard has moved during the request, which may have been executed");
        }
        return (used & ~(1L << shard) & node.groups().served()) == 0 ? null : new SynapException(ErrorCode.CROSS_SLOT);
    }

    /** As {@link #open}, for a shard by its index. One that is not served here is empty. */
    public Shard openAt(int index) {
        Shard shard = node.shard(index);
        if (shard.isServed()) {
            acquire(shard);
        } else {
            shard = node.engine().absent();
            shard.lock();
        }
        return opened(shard);
    }

    /** As {@link #openAt}, but null if it is not served here. {@link #close} must follow in any case. */
    public @Nullable Shard openIfServed(int index) {
        return openAt(index).equals(node.shard(index)) && openShard().isServed() ? openShard() : null;
    }

    /** The results depend on all that was executed until now. */
    public void observeAll() {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            progress.observe(index);
        }
    }

    private Shard opened(Shard shard) {
        open = shard;
        progress.observe(shard.index());
        return shard;
    }

    /** The shard that is open. */
    public Shard openShard() {
        Shard shard = open;
        if (shard == null) {
            throw new IllegalStateException("no shard is open");
        }
        shard.selectDatabase(database);
        return shard;
    }

    /** Unlocks the shard that is open; there is none if it is served elsewhere. */
    public void close() {
        Shard shard = open;
        open = null;
        if (shard != null) {
            shard.unlock();
        }
    }

    /**
     * Finds an entry, 0 if it is absent, and keeps its shard locked. {@link #close} must follow. If it is found, the results may show
     * nothing else of the shard.
     */
    public long openEntry(long key, int keyLength) {
        Shard shard = lockNamed(key, keyLength);
        open = shard;
        long entry = shard.find(key, keyLength, now);
        progress.observe(shard.index(), entry);
        return entry;
    }

    /**
     * As {@link #openEntry(long, int)}, for a key of one type.
     *
     * @throws SynapException WRONG_TYPE if it has another type, or if only a room has the name; then no shard is open
     */
    public long openEntry(long key, int keyLength, ValueType type) {
        long entry = openEntry(key, keyLength);
        if (!hasType(openShard(), entry, key, keyLength, type)) {
            close();
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
        return entry;
    }

    /**
     * As {@link #findLocked(long, int)}, for a key of one type.
     *
     * @throws SynapException WRONG_TYPE if it has another type, or if only a room has the name
     */
    public long findLocked(long key, int keyLength, ValueType type) {
        long entry = findLocked(key, keyLength);
        if (!hasType(shard(HashSlots.shardOf(key, keyLength)), entry, key, keyLength, type)) {
            throw new SynapException(ErrorCode.WRONG_TYPE);
        }
        return entry;
    }

    private boolean hasType(Shard shard, long entry, long key, int keyLength, ValueType type) {
        return entry != 0 ? KeyValueEntry.type(entry) == type : rooms().find(shard, key, keyLength) == null;
    }

    /** Whether a shard that this accessor has locked has a key, or a room that counts as one. */
    public boolean existsLocked(long key, int keyLength) {
        return findLocked(key, keyLength) != 0
                || rooms().find(shard(HashSlots.shardOf(key, keyLength)), key, keyLength) != null;
    }

    /** The rules for rooms as keys. */
    public abstract RoomKeyspaceAdapter rooms();

    /** Locks the shard of a room, and returns the room; null if it is absent or expired. {@link #close} must follow. */
    public @Nullable StreamRoom openRoom(long name, int length) {
        return open(name, length).streams().find(name, length, now);
    }

    /** As {@link #openEntry}, without an effect on the key's access statistics. */
    public long peekEntry(long key, int keyLength) {
        return open(key, keyLength).peek(key, keyLength, now);
    }

    /** Whether a key exists. Locks its shard, without an effect on the key's access statistics. */
    public boolean isPresent(long key, int keyLength) {
        Shard shard = node.shard(HashSlots.shardOf(key, keyLength));
        acquire(shard);
        try {
            return shard.peek(key, keyLength, now) != 0;
        } finally {
            shard.unlock();
        }
    }

    /** A shard by its index, to be read while this accessor has locked it. */
    public Shard shard(int index) {
        Shard shard = node.shard(index);
        if ((transaction.locks.held() & 1L << index) != 0) {
            shard.selectDatabase(database);
        }
        return shard;
    }

    /** Finds an entry in a shard that this accessor has locked; 0 if it is absent. */
    public long findLocked(long key, int keyLength) {
        return shard(HashSlots.shardOf(key, keyLength)).find(key, keyLength, now);
    }

    /**
     * Visits keys from a cursor; a scan starts with 0, and 0 is returned at its end. Every key that exists during the
     * whole scan is visited at least once. The visitor runs under a shard's lock.
     */
    public long scan(long cursor, int countHint, EntryVisitor visitor) {
        return scan(cursor, countHint, visitor, room -> {});
    }

    /** As {@link #scan(long, int, EntryVisitor)}, and visits the rooms that count as keys too. */
    public long scan(long cursor, int countHint, EntryVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        return keys.scan(cursor, countHint, now, visitor, roomVisitor);
    }

    /** The number of keys in the database, without those whose deadline has passed. Locks one shard after the other. */
    public long keyCount() {
        if (!node.repliesAwaitSync()) {
            return KeyCounts.of(this, database).keys();
        }
        // What is counted must be safe before the client sees it.
        long sum = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            sum += openAt(index).databases().liveKeyCount(database, now);
            close();
        }
        return sum;
    }

    /** Visits the key that the random bits select; none if there are no keys. */
    public void randomEntry(long random, EntryVisitor visitor) {
        randomEntry(random, visitor, room -> {});
    }

    /** As {@link #randomEntry(long, EntryVisitor)}; it can also visit a room that counts as a key. */
    public void randomEntry(long random, EntryVisitor visitor, Consumer<StreamRoom> roomVisitor) {
        keys.random(random, now, visitor, roomVisitor);
    }

    /** Whether notifications of missed keys are subscribed to. */
    public boolean notifiesMisses() {
        return notifications.wantsMisses();
    }

    /** Reports that a key was read and does not exist. The key's shard must be locked by this accessor. */
    public void missed(long key, int keyLength) {
        if (notifiesMisses()) {
            int index = HashSlots.shardOf(key, keyLength);
            notifications.missed(node.shard(index), database, key, keyLength, now);
            commitNotifications(index);
        }
    }

    /** The next write returns the old value to a client, so that an absent key counts as a miss. */
    public void readsOld() {
        notifications.readsOld();
    }

    /** The approximate number of queues. */
    public int queueCount() {
        return node.engine().queueCount();
    }

    /** The approximate number of shared groups. */
    public int sharedGroupCount() {
        return node.engine().sharedGroupCount();
    }

    /** Which shard groups serve which shards. */
    public ShardGroupTopology groups() {
        return node.groups();
    }

    /** Clients that wait for a queue or a room. */
    public BlockedClientRegistry waiters() {
        return node.waiters();
    }

    /** The messages that live subscriptions hold. */
    public UnackedDeliveryTracker deliveries() {
        return node.deliveries();
    }
}
