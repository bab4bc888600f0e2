package io.synap.server.core.node;

import io.synap.engine.CpuCachePrefetcher;
import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.protocol.operation.ValueType;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.notify.KeyspaceNotificationRecorder;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One thread's handle to the shards: every read and write goes through it. Confined to that thread; each event loop has
 * one.
 *
 * <p>For each batch of requests, call {@link #tick} once. Before each write, call {@link #hasLogSpace}; if it returns false,
 * stop and continue after {@link #whenLogSpace}. At the end call {@link #endBatch}. The results may be sent to the client once
 * {@link DataNode#synced} has reached {@link #takeAwaited}.
 *
 * <p>A read locks one shard: every {@code open…} and {@code peek…} must be followed by {@link #close}, in a finally block.
 */
public final class ShardAccessor {
    private static final int SCRATCH_KEPT_BYTES_MAX = 1024 * 1024;
    private static final long LOG_SPACE_SECONDS_MAX = 10;

    private final WriteAdmissionControl admission;
    private final OperationOutcome outcome = new OperationOutcome();
    private final NativeBuffer scratch = NativeBuffer.uncounted(64 * 1024);
    private final ExpiryOperationBuilder expired;
    private final IdempotentWriteStamper session;
    private final LateAttemptGuard lateAttempts;
    private final WalWriterWaker waker;
    private final RoomKeyspaceAdapter rooms;
    private final ShardBatchWriter batches;
    private final HistoryReader history;
    private final @Nullable WriteAheadLog log;
    private final WalSpaceGuard space;
    private @Nullable ShardTransaction spare;

    final DataNode node;
    final WalPositionTracker progress;
    ShardTransaction transaction;
    /** That of {@link #transaction}. */
    private KeyspaceNotificationRecorder notifications;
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
    private long used;

    /** Whether the present command has changed something that must not be changed twice. */
    private boolean hasChanged;

    /** Grows with each write of a command. */
    private long changes;

    /** The shards that it has asked for without success. */
    private long refused;

    /** See {@link #fenceShards}. */
    private long fencedShards;

    ShardAccessor(DataNode node, WriteAdmissionControl admission) {
        this.node = node;
        this.time = new BatchClock(node.time());
        this.progress = new WalPositionTracker(node);
        this.keys = new CrossShardKeyScanner(node, progress, this);
        this.transaction = new ShardTransaction(node);
        this.notifications = transaction.notifications;
        this.log = node.log();
        this.space = new WalSpaceGuard(log);
        this.admission = admission;
        admission.transaction = transaction;
        this.expired = new ExpiryOperationBuilder(node.keyChanges().expiredFields);
        this.waker = new WalWriterWaker(log, node.repliesAwaitSync());
        this.session = new IdempotentWriteStamper(node);
        this.rooms = new RoomKeyspaceAdapter(node, this);
        this.history = new HistoryReader(this);
        this.lateAttempts = new LateAttemptGuard(node, this, admission);
        this.batches = new ShardBatchWriter(node, this, admission, session);
        tick();
    }

    public ShardBatchWriter batches() {
        return batches;
    }

    public LateAttemptGuard lateAttempts() {
        return lateAttempts;
    }

    public HistoryReader historyReader() {
        return history;
    }

    public CrossShardKeyScanner keys() {
        return keys;
    }

    /** The current transaction, see {@link #begin}. */
    public ShardTransaction transaction() {
        return transaction;
    }

    /** The rules for rooms as keys. */
    public RoomKeyspaceAdapter rooms() {
        return rooms;
    }

    /** Reads the clock for the operations that follow. Once per batch is enough. */
    public void tick() {
        if (!isInTransaction()) {
            now = time.tick();
        }
        admission.tick();
    }

    /** Lets keys expire by the leader's time of a fence, until the next {@link #tick}. */
    public void readAt(long leaderMillis) {
        now = leaderMillis;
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
    public void event(@Nullable KeyspaceEventType next) {
        event = next;
    }

    /** Gives an operation its event, and the database if it is one on keys or rooms. */
    void stamp(long operation) {
        stampEvent(operation);
        if (database != 0 && OperationType.isOfDatabase(EncodedOperation.type(operation))) {
            EncodedOperation.setDatabase(operation, database);
        }
        if (transaction.followsWrite() && canExceedValueLimit(operation)) {
            EncodedOperation.allowOvershoot(operation);
        }
        ensureLevel(operation);
    }

    private boolean canExceedValueLimit(long operation) {
        byte type = EncodedOperation.type(operation);
        return type == OperationType.APPEND
                || type == OperationType.SET_RANGE
                || (OperationType.isOfKeys(type)
                        && EncodedOperation.valueLength(operation)
                                > node.engine().valueBytesMax());
    }

    /** The size limit of a message or event for the present command, see {@link ShardTransaction#followsWrite}. */
    public int messageLimit(int bytesMax) {
        return transaction.followsWrite()
                ? EngineOptions.withOvershoot(bytesMax, node.engine().valueBytesMax())
                : bytesMax;
    }

    private void stampEvent(long operation) {
        if (event != null) {
            event.writeTo(operation);
            event = null;
        }
    }

    /** Whether operations of a feature level are accepted. A server without a cluster raises its level for them. */
    public boolean mayUseLevel(int level) {
        return node.leadership() == null || node.featureLevel().allows(level);
    }

    void ensureLevel(long operation) {
        node.featureLevel().use(EncodedOperation.level(operation), node.leadership() != null);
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
    Shard lockServed(int index) {
        Shard shard = node.shard(index);
        while (true) {
            if (shard.isServed() && (fencedShards & 1L << index) == 0) {
                acquire(shard);
                if (shard.isServed()) {
                    passFence(shard);
                    return shard;
                }
                shard.unlock();
            }
            ensureServed(1L << index);
        }
    }

    /** Unlocks the shard if the command is refused. A shard that is locked only for an eviction has no fence. */
    private void passFence(Shard shard) {
        try {
            lateAttempts.passFence(used & 1L << shard.index());
        } catch (RuntimeException refused) {
            shard.unlock();
            throw refused;
        }
    }

    /**
     * Locks a shard of the node; {@link Shard#unlock} must follow. A transaction keeps the shard until its end.
     *
     * @throws ShardBusyException if a script holds it
     */
    void acquire(Shard shard) {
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

    /** Whether {@link #begin} was called, and not yet {@link #commit}. */
    public boolean isInTransaction() {
        return transaction.depth != 0;
    }

    /** Enqueues the recorded notifications, unless a transaction does so at its end. */
    void commitNotifications(int shard) {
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
        history.beginCommand();
        notifications.beginCommand();
        used = 0;
        event = null;
        hasChanged = false;
        refused = 0;
    }

    /** Whether the present command has changed something, so that it must not be executed again. */
    public boolean hasChanged() {
        return hasChanged;
    }

    void markChanged() {
        hasChanged = true;
        changes++;
    }

    /** Counts a message that the transaction publishes at its end in {@link #changes}. */
    public void countPublished() {
        changes++;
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
        return findLocked(HashSlots.shardOf(key, keyLength), key, keyLength, type);
    }

    /** As {@link #findLocked(long, int, ValueType)}, for a key of this shard. */
    public long findLocked(int index, long key, int keyLength, ValueType type) {
        Shard shard = shard(index);
        long entry = shard.find(key, keyLength, now);
        if (!hasType(shard, entry, key, keyLength, type)) {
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

    /** Whether notifications of missed keys are subscribed to. */
    public boolean notifiesMisses() {
        return notifications.wantsMisses() && transaction.dryRun == null;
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

    public NodeHistory history() {
        return node.history();
    }

    /** Clients that wait for a queue or a room. */
    public BlockedClientRegistry waiters() {
        return node.waiters();
    }

    /** The messages that live subscriptions hold. */
    public UnackedDeliveryTracker deliveries() {
        return node.deliveries();
    }

    // --- Transactions ---

    /**
     * Begins a transaction: locks a set of shards, in which bit i is shard i. {@link #commit} must follow in a finally
     * block. Until then all reads and writes work as usual, the time stands still, and what is applied is collected for
     * one record of the log. Nothing is ever undone, so a command must check everything before its first write.
     * Transactions nest.
     *
     * <p>A transaction takes other shards when it uses them, but that can fail with {@link ShardBusyException}. Only
     * the first write is refused for lack of memory, and keys are evicted after the transaction.
     *
     * @throws SynapException as {@link #ensureServed}, or {@link ShardBusyException}; then no transaction has started
     */
    public void begin(long shards) {
        begin(shards, false);
    }

    /**
     * @param expands whether it can take any further shard; one such transaction runs at a time, and none begins while
     *     one is paused
     */
    public void begin(long shards, boolean expands) {
        ensureServed(shards);
        transaction.enter(shards, expands, mayBlock, now);
        try {
            ensureServed(shards);
            lateAttempts.passFence(shards);
            if (expands) {
                node.longScriptLocks().ensureNonePaused();
            }
        } catch (SynapException refused) {
            commit();
            throw refused;
        }
    }

    /** Ends a transaction. The outermost one appends its record and releases the locks. */
    public void commit() {
        if (--transaction.depth > 0) {
            return;
        }
        long safe;
        try {
            if (log != null && transaction.written != 0) {
                long position = log.append(transaction.record);
                space.appended(transaction.record.bytes());
                progress.wroteAll(transaction.written, position);
            }
            safe = progress.observeAll(transaction.locks.held());
            notifications.commit(safe);
        } catch (Throwable fault) {
            throw node.fault(fault);
        } finally {
            transaction.end();
        }
        List<LongConsumer> actions = transaction.actions;
        if (!actions.isEmpty()) {
            transaction.actions = new ArrayList<>();
            actions.forEach(action -> action.accept(safe));
        }
    }

    /** @throws SynapException if no further command may write: LIMIT_REACHED after too many writes, or the refusal of an earlier step */
    public void ensureTransactionCapacity(boolean addsData) {
        transaction.ensureCapacity(transactionLimit(), addsData);
    }

    public TransactionSizeLimit transactionLimit() {
        return node.transactionLimit;
    }

    /**
     * Takes the transaction of a script from this accessor, between two of its commands. Its shards are held for long from
     * then on: commands that need them get {@link ShardBusyException}. The accessor of any thread can {@link #resume}
     * it, and one has to commit it.
     */
    public ShardTransaction pause() {
        ShardTransaction paused = transaction;
        paused.locks.pause();
        paused.wasPaused = true;
        use(spare == null ? new ShardTransaction(node) : spare);
        spare = null;
        now = time.tick();
        return paused;
    }

    /**
     * Continues a paused transaction, at the time at which it has started. This accessor must not be in a transaction.
     */
    public void resume(ShardTransaction paused) {
        spare = transaction;
        use(paused);
        paused.locks.resume();
        now = paused.record.time();
    }

    private void use(ShardTransaction next) {
        notifications.endBatch();
        transaction = next;
        admission.transaction = next;
        notifications = next.notifications;
    }

    /** As {@link #begin}, wherever the shards are served. */
    public void lockAny(long shards) {
        transaction.enter(shards, false, mayBlock, now);
    }

    // --- Writes ---

    /** A buffer of at least this size, to encode an operation in; valid until the next call. */
    public long scratch(long bytes) {
        return scratch.ensure(bytes, 0);
    }

    /** Whether only the server writes to a room. */
    public boolean isReservedRoom(long name, int length) {
        return node.isReservedRoom(name, length);
    }

    /** @throws SynapException NO_PERMISSION if only the server writes to the room */
    public void ensureWritable(long room, int length) {
        if (isReservedRoom(room, length)) {
            throw refusedRoom();
        }
    }

    /** As {@link #ensureWritable(long, int)}. */
    public void ensureWritable(Bytes room) {
        if (node.isReservedRoom(room)) {
            throw refusedRoom();
        }
    }

    /** See {@link InternalRoomRegistry#isInternal}. */
    public boolean isInternalRoom(byte[] name) {
        return node.serverRooms().isInternal(name);
    }

    /** See {@link InternalRoomRegistry#isPartition}. */
    public boolean isPartitionRoom(byte[] name) {
        return database() == 0 && node.serverRooms().isPartition(name);
    }

    /** See {@link InternalRoomRegistry#defaultsOf}. */
    public @Nullable Settings defaultsOf(NativeRange room) {
        return node.serverRooms().defaultsOf(database(), room);
    }

    private static SynapException refusedRoom() {
        return new RestrictionException(ErrorCode.NO_PERMISSION, "only the server writes to this room");
    }

    /** Whether the log has space for operations of this total size. A transaction checks before it begins. */
    public boolean hasLogSpace(long bytes) {
        return isInTransaction() || space.hasCapacity(bytes);
    }

    /** Makes sure that the log has space for one more operation than {@link #hasLogSpace} was called for. */
    void ensureLogSpace() {
        // A transaction is one record, and must not stop halfway.
        if (!transaction.hasWritten()) {
            space.ensure();
        }
    }

    /** Calls back, once and on any thread, when the log has space again. */
    public void whenLogSpace(Runnable wake) {
        if (log == null) {
            wake.run();
        } else {
            log.whenCapacity(wake);
        }
    }

    /** Assigns the writes that follow to a request of a session; null: to none. */
    public void within(@Nullable IdempotencySequencer request) {
        session.within(request, used);
    }

    /**
     * As {@link #hasLogSpace}, but waits for the space. Not for event loops.
     *
     * @throws SynapException OVERLOADED if there is none for ten seconds
     */
    public void awaitLogSpace(long bytes) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(LOG_SPACE_SECONDS_MAX);
        while (!hasLogSpace(bytes)) {
            CountDownLatch space = new CountDownLatch(1);
            whenLogSpace(space::countDown);
            long left = deadline - System.nanoTime();
            if (node.failure() != null || left <= 0 || !space.await(left, TimeUnit.NANOSECONDS)) {
                throw LimitHitCounter.LOG_BUFFER.refuses(new SynapException(ErrorCode.OVERLOADED));
            }
        }
    }

    /**
     * Executes one operation on one key: it is applied and appended to the log under the shard's lock. The outcome is valid
     * until the next call.
     *
     * @throws SynapException OUT_OF_MEMORY if it does not fit, or as {@link DataNode#refusal}; then nothing has changed
     */
    public OperationOutcome write(long operation, OperationResultSink sink) {
        // Before a refusal, after which the next operation would get the event.
        stampEvent(operation);
        node.ensureServing();
        ensureLogSpace();
        int index = DataNode.shardIndex(operation);
        if (!node.shard(index).isServed() && !isOfGroup(operation)) {
            // Before the memory of this group can be a reason to refuse it.
            ensureServed(1L << index);
        }
        used |= 1L << index;
        stamp(operation);
        long stamped = session.stamped(operation);
        session.admit(admission, operation, stamped, this);
        byte type = EncodedOperation.type(operation);
        if (writeTo(index, stamped, sink).applied()) {
            changes++;
            hasChanged |= type != OperationType.QUEUE_CONFIGURE && type != OperationType.ROOM_CONFIGURE;
        } else if (outcome.rejection() == ErrorCode.INVALID_ARGUMENT) {
            session.ensureNotReused(stamped, this);
        }
        return outcome;
    }

    /** Each group has its own records, wherever their shards are served. */
    private static boolean isOfGroup(long operation) {
        return OperationType.isOfRecords(EncodedOperation.type(operation));
    }

    /** As {@link #write}, for operations without a key and those that have no memory limit. */
    OperationOutcome writeTo(int index, long operation, OperationResultSink sink) {
        Shard shard = node.shard(index);
        boolean meetsRoom = false;
        if (isOfGroup(operation)) {
            acquire(shard);
        } else {
            var _ = lockServed(index);
        }
        try {
            node.ensureServing();
            if (shard.streams().roomCount() != 0 && rooms.conflictingRoom(shard, operation) != null) {
                meetsRoom = true;
            } else if (OperationType.deliversEvents(EncodedOperation.type(operation))) {
                deliver(shard, operation, sink);
            } else {
                apply(shard, operation, sink);
            }
        } catch (SynapException rejected) {
            throw rejected;
        } catch (Throwable fault) {
            throw node.fault(fault);
        } finally {
            shard.unlock();
        }
        return meetsRoom ? rooms.write(index, operation, sink, outcome) : outcome;
    }

    /** Applies a group's read or claim. The outcome of a throttled one is OUT_OF_MEMORY. */
    private void deliver(Shard shard, long operation, OperationResultSink sink) {
        if (!admission.admitsDelivery(shard, operation)) {
            outcome.clear();
            outcome.rejected(ErrorCode.OUT_OF_MEMORY, 0);
            progress.observe(shard.index());
            return;
        }
        history.stage(shard, operation);
        long before = shard.streams().usedBytes();
        apply(shard, operation, sink);
        admission.delivered(shard.streams().usedBytes() - before);
    }

    private void apply(Shard shard, long operation, OperationResultSink sink) {
        if (isInTransaction()) {
            if (transaction.dryRun != null) {
                throw transaction.dryRun.stop(shard, operation);
            }
            transaction.ensureKeepsUnreceived(operation);
            transaction.ensureCapacity(1, EncodedOperation.length(operation));
            var _ = applyInTransaction(shard, operation, sink, false);
        } else {
            notifications.apply(shard, operation, now, outcome, sink);
            append(shard, operation);
        }
        session.executed(shard, operation, outcome, this);
    }

    /**
     * Processes at most this number of expired items of a shard. The log must have space for {@link
     * ExpiryOperationBuilder#OPERATION_BYTES_MAX}; the names of the removed keys are logged. Does nothing if the node may not write.
     */
    OperationOutcome advance(int index, long itemsMax) {
        Shard shard = node.shard(index);
        outcome.clear();
        if (!shard.locking().lockUnless(ShardLock.LONG)) {
            return outcome;
        }
        try {
            if (!node.isServing() || !shard.isServed()) {
                return outcome;
            }
            long proposed = expired.propose(itemsMax, shard.databases().dueFirst());
            notifications.apply(shard, proposed, now, outcome, expired);
            append(shard, expired.applied(itemsMax, outcome.number()));
        } catch (Throwable fault) {
            throw node.fault(fault);
        } finally {
            shard.unlock();
        }
        return outcome;
    }

    private void append(Shard shard, long operation) {
        append(shard, operation, outcome);
    }

    /** Logs an operation that a locked shard has executed outside a transaction, if it was applied. */
    void append(Shard shard, long operation, OperationOutcome outcome) {
        int index = shard.index();
        if (outcome.applied()) {
            node.keyChanges().applied(index, operation);
        }
        if (log != null) {
            if (outcome.applied()) {
                int length = EncodedOperation.length(operation);
                progress.wrote(index, log.append(index, shard.sequence(), shard.time(), operation, length));
                space.appended(length);
            } else if (outcome.deduplicated()) {
                progress.wroteBefore(index);
            }
            progress.observe(index);
        }
        notifications.commit(progress.seen(index));
    }

    /**
     * Makes sure that queues, rooms and topics can grow by this size, before {@link ShardBatchWriter#applyLocked}.
     *
     * @throws SynapException OUT_OF_MEMORY if they cannot
     */
    public void admit(long bytes) {
        admission.admitBytes(bytes, bytes, this);
    }

    /** As {@link #admit(long)}, for an entry. The key {@code spared} is not evicted for it. */
    public void admitEntry(long bytes, long spared, int sparedLength) {
        admission.admitEntry(bytes, spared, sparedLength, this);
    }

    /**
     * Admits the first write of a script, or a transaction that has a script and other writes.
     *
     * @param mayGrow whether its command can add data
     * @throws SynapException OUT_OF_MEMORY, DISK_FULL
     */
    public void admitScript(boolean mayGrow) {
        if (mayGrow) {
            // As in Redis. A first write that adds nothing, such as an overwrite, would let all later ones exceed the
            // maximum.
            admitEntry(1, 0, 0);
        }
        if (!transaction.isAdmitted) {
            admission.admitScript();
        }
    }

    /** @throws SynapException as {@link DataNode#refusal}; DISK_FULL if not even removals can be logged */
    public void ensureServing() {
        node.ensureServing();
        ensureLogSpace();
        admission.admitRemoval();
    }

    /**
     * For each step of a long write. A former leader must return it at once, because a forwarding member waits only for seconds.
     *
     * @throws SynapException as {@link DataNode#refusal}
     */
    public void ensureWriteRole() {
        node.ensureServing();
    }

    /** @throws SynapException DISK_FULL unless the disk has space for more than removals */
    public void ensureDiskSpace() {
        admission.ensureDiskSpace();
    }

    /** See {@link DataMemoryBudget#keptErrorBytes}. */
    public int keptErrorBytes(NativeRange error) {
        return node.budget().keptErrorBytes(error);
    }

    /** Lets the writes of this accessor exceed {@code memory.max} by the audit log's part of the reserve. */
    public void useAuditReserve() {
        admission.usesAuditReserve = true;
    }

    /** Applies and logs an operation of a move, or a seal. The shard is locked by this accessor. */
    public void move(int index, long operation) {
        node.ensureServing();
        Shard shard = node.shard(index);
        try {
            shard.apply(operation, now, outcome, OperationResultSink.NONE);
            append(shard, operation);
        } catch (Throwable fault) {
            throw node.fault(fault);
        }
    }

    /** @param stays see {@link ShardTransaction#add} */
    OperationOutcome applyInTransaction(Shard shard, long operation, OperationResultSink sink, boolean stays) {
        notifications.apply(shard, operation, now, outcome, sink);
        if (outcome.applied()) {
            if (!transaction.hasWritten()) {
                transaction.hadDiskSpace = admission.hasDiskSpace();
            }
            transaction.add(shard, operation, stays || log == null);
            node.keyChanges().applied(shard.index(), operation);
        } else if (outcome.deduplicated()) {
            progress.wroteBefore(shard.index());
        }
        return outcome;
    }

    /** Ends a batch: wakes the log's writer for the appended operations, and releases a large scratch buffer. */
    public void endBatch() {
        admission.endBatch(this);
        scratch.shrinkTo(SCRATCH_KEPT_BYTES_MAX);
        notifications.endBatch();
        waker.endBatch(progress.last());
        node.activity.report();
    }

    /** Makes this the accessor of an event loop. See {@link WalWriterWaker#coalesceOn}. */
    public void coalesceWakeUpsOn(Executor loop) {
        mayBlock = false;
        waker.coalesceOn(loop);
    }

    /**
     * The log position that must be synced before the results since the last call may be sent; 0 if they can be sent at
     * once. See {@link DataNode#synced}.
     */
    public long takeAwaited() {
        return progress.takeAwaited();
    }

    /** The log position of the last write through this accessor; 0 without persistence. */
    public long lastWrite() {
        return progress.last();
    }

    /**
     * Counts all writes to a shard so far as those of this accessor, because another thread has made them for its
     * client. They must happen before this call. It takes no lock, so it cannot fail after they were executed.
     */
    public void adoptWrites(int shard) {
        progress.wroteBefore(shard);
        progress.observe(shard);
    }

    /** As {@link #lastWrite}, and requests a sync of the log under every fsync policy. */
    public long syncLastWrite() {
        var _ = progress.sync();
        return progress.last();
    }

    /** Holds the results of this batch until the last write is synced, under every fsync policy. */
    public void awaitLastWrite() {
        progress.awaitLast();
    }

    /** For callers that need no value. */
    public static OperationResultSink noSink() {
        return OperationResultSink.NONE;
    }
}
