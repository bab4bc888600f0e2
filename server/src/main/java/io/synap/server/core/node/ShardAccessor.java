package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.ValueSink;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.server.core.limit.LimitHitCounter;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One thread's handle to the shards: every read and write goes through it. Confined to that thread; each event loop has
 * one.
 *
 * <p>For each batch of requests, call {@link #tick} once. Before each write, call {@link #hasLogSpace}; if it returns false,
 * stop and continue after {@link #whenLogSpace}. At the end call {@link #endBatch}. The results may be sent to the client once
 * {@link DataNode#synced} has reached {@link #takeAwaited}.
 */
public final class ShardAccessor extends TransactionalShardAccessor {
    private static final int SCRATCH_KEPT_BYTES_MAX = 1024 * 1024;
    private static final long LOG_SPACE_SECONDS_MAX = 10;

    private final WriteAdmissionControl admission;
    private final OperationOutcome outcome = new OperationOutcome();
    private final NativeBuffer scratch = NativeBuffer.uncounted(64 * 1024);
    private final ExpiryOperationBuilder expired;
    private final IdempotentWriteStamper session;
    private final LogWriterWaker waker;
    private final RoomKeyspaceAdapter rooms;

    ShardAccessor(DataNode node, WriteAdmissionControl admission) {
        super(node);
        this.admission = admission;
        this.expired = new ExpiryOperationBuilder(node.keyChanges().expiredFields);
        this.waker = new LogWriterWaker(log, node.repliesAwaitSync());
        this.session = new IdempotentWriteStamper(node);
        this.rooms = new RoomKeyspaceAdapter(node, this);
        tick();
    }

    @Override
    public RoomKeyspaceAdapter rooms() {
        return rooms;
    }

    /** Reads the clock for the operations that follow. Once per batch is enough. */
    public void tick() {
        if (!isInTransaction()) {
            readClock();
        }
        admission.tick();
    }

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

    /** See {@link InternalRoomRegistry#defaultsOf}. */
    public @Nullable Settings defaultsOf(NativeRange room) {
        return node.serverRooms().defaultsOf(database(), room);
    }

    private static SynapException refusedRoom() {
        return new SynapException(ErrorCode.NO_PERMISSION, "only the server writes to this room");
    }

    /** Whether the log has space for operations of this total size. A transaction checks before it begins. */
    public boolean hasLogSpace(long bytes) {
        return isInTransaction() || space.hasCapacity(bytes);
    }

    /** Makes sure that the log has space for one more operation than {@link #hasLogSpace} was called for. */
    void ensureLogSpace() {
        // A transaction is one record, and must not stop halfway.
        if (!hasTransactionWritten()) {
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
    public void within(@Nullable IdempotentRequest request) {
        session.within(request);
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
    public OperationOutcome write(long operation, ValueSink sink) {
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
    OperationOutcome writeTo(int index, long operation, ValueSink sink) {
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
            } else if (isInTransaction()) {
                transaction.ensureCapacity(1, EncodedOperation.length(operation));
                applyInTransaction(shard, operation, sink, false);
            } else {
                notifications.apply(shard, operation, now, outcome, sink);
                append(shard, operation);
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
     * Executes several operations as one: all shards are locked in order, and the log has one record.
     *
     * @param onlyIfAllAbsent whether to do nothing if one of the keys exists
     * @return whether the operations were executed
     */
    public boolean writeAll(OperationBatch operations, boolean onlyIfAllAbsent) {
        node.ensureServing();
        ensureLogSpace();
        ensureServed(operations.shards());
        stamp(operations);
        OperationBatch batch = session.stamped(operations);
        session.admit(admission, operations, batch, onlyIfAllAbsent, this);
        long shards = batch.shards();
        lock(shards);
        try {
            if (session.isRepeat(batch)) {
                progress.wroteBefore(Long.numberOfTrailingZeros(shards));
                return true;
            }
            if (onlyIfAllAbsent && batch.anyKey((key, length) -> existsLocked(key, length))) {
                return false;
            }
            rooms.removeConflictingRooms(batch);
            applyAll(batch, transaction.depth == 1);
            return true;
        } finally {
            unlock(shards);
        }
    }

    /**
     * Makes sure that queues, rooms and topics can grow by this size, before {@link #applyLocked}.
     *
     * @throws SynapException OUT_OF_MEMORY if they cannot
     */
    public void admit(long bytes) {
        admission.admitBytes(bytes, this);
    }

    /** As {@link #admit(long)}, for the size of these operations. */
    public void admit(OperationBatch batch) {
        stamp(batch);
        admission.admit(batch, false, this);
    }

    /** As {@link #admit(long)}, for an entry. The key {@code spared} is not evicted for it. */
    public void admitEntry(long bytes, long spared, int sparedLength) {
        admission.admitEntry(bytes, spared, sparedLength, this);
    }

    /** @throws SynapException as {@link DataNode#refusal}; DISK_FULL if not even removals can be logged */
    public void ensureServing() {
        node.ensureServing();
        ensureLogSpace();
        admission.admitRemoval();
    }

    /** Applies and logs operations whose shards are all locked by this accessor. */
    public void applyLocked(OperationBatch batch) {
        session.ensureNone();
        stamp(batch);
        admission.admitOnDisk(batch);
        transaction.locks.takeMore(batch.shards());
        rooms.removeConflictingRooms(batch);
        applyAll(batch, false);
    }

    void applyAll(OperationBatch batch, boolean stays) {
        node.ensureServing();
        ensureServed(batch.shards());
        hasChanged = true;
        changes++;
        transaction.ensureCapacity(batch.count(), batch.bytes());
        try {
            for (int i = 0; i < batch.count(); i++) {
                long operation = batch.operation(i);
                applyInTransaction(node.shardOf(operation), operation, ValueSink.NONE, stays);
            }
        } catch (Throwable fault) {
            throw node.fault(fault);
        }
    }

    /** Applies and logs an operation of a move. The shard is locked by this accessor. */
    public void move(int index, long operation) {
        node.ensureServing();
        Shard shard = node.shard(index);
        try {
            shard.apply(operation, now, outcome, ValueSink.NONE);
            append(shard, operation);
        } catch (Throwable fault) {
            throw node.fault(fault);
        }
    }

    /** Removes all keys as one operation; returns how many there were. */
    public long flushAll(long flushOperation) {
        ensureServing();
        session.ensureNone();
        stamp(flushOperation);
        long shards = lockServed();
        try {
            return applyToAll(flushOperation, shards);
        } finally {
            unlock(shards);
        }
    }

    /**
     * Changes the node while no shard is in use.
     *
     * @param operation is then executed on every shard, as one; 0 for none
     */
    void changeAll(Runnable change, long operation) {
        lockAny(-1L);
        try {
            change.run();
            if (operation != 0) {
                var _ = applyToAll(operation, node.groups().served());
            }
        } finally {
            unlock(-1L);
        }
        endBatch();
    }

    /** Applies an operation without a key to a set of shards, all of which are locked; returns the sum of the outcomes. */
    long applyToAll(long operation, long shards) {
        node.ensureServing();
        long sum = 0;
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            applyInTransaction(node.shard(Long.numberOfTrailingZeros(rest)), operation, ValueSink.NONE, false);
            sum += outcome.applied() ? outcome.number() : 0;
        }
        return sum;
    }

    /** @param stays see {@link ShardTransaction#add} */
    private void applyInTransaction(Shard shard, long operation, ValueSink sink, boolean stays) {
        notifications.apply(shard, operation, now, outcome, sink);
        if (outcome.applied()) {
            transaction.add(shard, operation, stays || log == null);
            node.keyChanges().applied(shard.index(), operation);
        } else if (outcome.deduplicated()) {
            progress.wroteBefore(shard.index());
        }
    }

    /** Ends a batch: wakes the log's writer for the appended operations, and releases a large scratch buffer. */
    public void endBatch() {
        admission.evictOvercommitted(this);
        scratch.shrinkTo(SCRATCH_KEPT_BYTES_MAX);
        notifications.endBatch();
        waker.endBatch(progress.last());
        node.activity.report();
    }

    /** Makes this the accessor of an event loop. See {@link LogWriterWaker#coalesceOn}. */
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
     * client.
     */
    public void adoptWrites(int shard) {
        lockAny(1L << shard);
        try {
            progress.wroteBefore(shard);
        } finally {
            unlock(1L << shard);
        }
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
    public static ValueSink noSink() {
        return ValueSink.NONE;
    }
}
