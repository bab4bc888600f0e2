package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.notify.KeyspaceNotificationRecorder;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one transaction between {@link ShardAccessor#begin} and {@link ShardAccessor#commit}. MULTI, scripts and
 * multi-key commands use it. The object is reused, and is confined to one thread at a time; a pause can move it
 * to another thread.
 *
 * <p>Isolation comes from {@link ShardTransactionLocks}, which keeps each shard that it has locked until the commit.
 * Operations are applied immediately and collected in one log record, so recovery and replicas see all of them or none.
 *
 * <p>A script is <em>suspended</em> when it yields its thread. Its transaction is then <em>paused</em>: {@link
 * ShardAccessor#pause} detaches it from the thread, and its shards stay locked.
 *
 * <p>EXEC, scripts and {@code transaction.run} make their transaction reversible with {@link ShardAccessor#openJournal}.
 * An error that Redis also has leaves the earlier writes of EXEC or a script, as it does in Redis. A limit that only Synap
 * has becomes the {@link #abortCause}, and the code that has opened the journal then rolls back. Any other transaction is one
 * command, which validates everything before its first write.
 */
public final class ShardTransaction {
    /** The set of all shards. */
    public static final long ALL_SHARDS = -1;

    public static final String UNDELIVERED_EVENTS_MESSAGE =
            "the command could remove events whose read was refused (pending_max, memory.max);"
                    + " acknowledge pending events first";

    /** The overhead of an operation in the {@link TransactionSizeLimit}, in addition to its size in the log. */
    private static final int OPERATION_OVERHEAD_BYTES = 64;

    /**
     * A hard limit, even for a command that has started. This limit and the next leave a margin below the log's maximum
     * record size.
     */
    private static final long RECORD_BYTES_MAX = 1000L << 20;

    private static final int RECORD_OPERATIONS_MAX = 16_000_000;
    private static final int OPERATION_HEADER_BYTES = 8;
    private static final int FIRST_CHUNK_BYTES = 16 * 1024;

    private static final int CHUNK_BYTES = 256 * 1024;

    /** The number of commands whose cache misses one load serves. */
    private static final int COLLECTED_MISSES_MAX = 64;

    final ShardTransactionLocks locks;
    final KeyspaceNotificationRecorder notifications;
    final WalRecordBuilder record = new WalRecordBuilder();
    final TransactionJournal journal;

    /** The number of calls of {@link ShardAccessor#begin} without a commit. */
    int depth;

    /** The changed shards; bit i is shard i. */
    long writtenShards;

    /** The bytes that this transaction was allowed to write above the memory limit. */
    long overcommitBytes;

    /** Whether the transaction has passed admission control as a whole, see {@link #markAdmitted}. */
    boolean isAdmitted;

    /** The actions to run after the commit; each receives the log position that must be synced first. */
    List<LongConsumer> afterCommitActions = new ArrayList<>();

    /** Whether the transaction has been paused, after which its command cannot be retried. */
    boolean wasPaused;

    /**
     * Whether the disk had space at the first write. If so, a disk that fills up does not stop the transaction halfway.
     */
    boolean hadDiskSpace;

    /** The time that the thread has blocked on reading stream events from disk, see {@link HistoryReader}. */
    long historyWaitNanos;

    /** The first error that requires a rollback; null if there was none. */
    private @Nullable SynapException abortCause;

    /** The cache misses of the commands so far, see {@link #collectMiss}. */
    private @Nullable HistoryMissException collectedMiss;

    private int collectedMissCount;

    /**
     * The error of a queue receive or consumer group read that hit a capacity limit; null if there was none. While it
     * is set, messages and events may not be removed.
     */
    private @Nullable SynapException removalBlockingError;

    /**
     * The rooms (streams) in which a consumer group read was refused for capacity. This transaction may not remove
     * their events. This also covers reads that skip a group without setting {@link #removalBlockingError}.
     */
    private final Set<Bytes> roomsWithRefusedRead = new HashSet<>();

    /** Whether a script in an idempotency session may be suspended, see {@link #setSuspensionAllowed}. */
    private boolean allowsSuspension;

    /** Stores a suspended script's reply in its idempotency session and commits; null without such a script. */
    @Nullable
    Consumer<byte[]> onSuspendedScriptEnd;

    private boolean hasExternalEffects;
    // The native memory whose operations are logged without a copy, see {@link #setZeroCopyRange}.
    private long zeroCopyStart;
    private long zeroCopyEnd;

    /** The first chunk of a bump allocator that holds copies of the applied operations until the commit. */
    private final NativeBuffer firstChunk = new NativeBuffer(FIRST_CHUNK_BYTES);

    private final List<Long> chunks = new ArrayList<>();
    private long chunkPosition = firstChunk.address();
    private long chunkEnd = chunkPosition + FIRST_CHUNK_BYTES;

    ShardTransaction(DataNode node) {
        locks = new ShardTransactionLocks(node);
        notifications = new KeyspaceNotificationRecorder(node.notifications());
        journal = new TransactionJournal(node, record);
    }

    /** @throws SynapException LIMIT_REACHED if the writes so far and their undo journals exceed the limit */
    void admitWriteCommand(TransactionSizeLimit limit) {
        limit.check(
                record.bytes() + (long) OPERATION_OVERHEAD_BYTES * record.count() + journal.bytes(),
                "the writes of the transaction or script");
    }

    /** @throws SynapException LIMIT_REACHED if the record cannot take these operations */
    void requireRecordCapacity(int operations, long bytes) {
        if (record.bytes() + bytes + (long) OPERATION_HEADER_BYTES * operations > RECORD_BYTES_MAX
                || record.count() + operations > RECORD_OPERATIONS_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "the writes exceed the largest record of the log");
        }
    }

    /**
     * Adds an operation that the shard has just applied to the log record.
     *
     * @param isMemoryStable whether the operation's memory stays unchanged until the record is appended, so that it
     *     need not be copied
     */
    void addToLogRecord(Shard shard, long operation, boolean isMemoryStable) {
        int length = EncodedOperation.length(operation);
        boolean isInZeroCopyRange = operation >= zeroCopyStart && operation < zeroCopyEnd;
        record.add(
                shard.index(),
                shard.sequence(),
                isMemoryStable || isInZeroCopyRange ? operation : copyToChunk(operation, length),
                length);
        writtenShards |= 1L << shard.index();
    }

    /**
     * Logs the operations in this memory without a copy, unless the transaction is nested. The memory must stay unchanged until the
     * caller's commit.
     */
    public void setZeroCopyRange(long address, long bytes) {
        if (depth == 1) {
            zeroCopyStart = address;
            zeroCopyEnd = address + bytes;
        }
    }

    long copyToChunk(long operation, int length) {
        if (length > chunkEnd - chunkPosition) {
            long bytes = Math.max(CHUNK_BYTES, length);
            chunkPosition = MallocAllocator.allocate(bytes);
            chunkEnd = chunkPosition + bytes;
            chunks.add(chunkPosition);
        }
        RawMemory.copy(operation, chunkPosition, length);
        chunkPosition += length;
        return chunkPosition - length;
    }

    /**
     * Runs an action after the transaction, with the log position that must be synced before a client may learn of the
     * transaction; 0 for none.
     *
     * @param onRollBack runs instead if the transaction is rolled back
     */
    public void afterCommit(LongConsumer action, Runnable onRollBack) {
        afterCommitActions.add(action);
        if (journal.isOpen()) {
            journal.onRollBack(onRollBack);
        }
    }

    /**
     * Restricts a script to the shards of its declared keys, until the next call or the end of the transaction; bit i
     * is shard i.
     */
    public void restrictTo(long shards) {
        locks.allowedShards = shards;
    }

    /** The number of operations that the transaction has applied. */
    public int operationCount() {
        return record.count();
    }

    /** Whether the transaction has changed something. */
    public boolean hasWritten() {
        return writtenShards != 0;
    }

    /** Whether {@link ShardAccessor#openJournal} was called, and the writes can still be rolled back. */
    public boolean isReversible() {
        return journal.isOpen();
    }

    /**
     * Lets the first write overcommit memory like later writes, because the caller has admitted the transaction as a
     * whole.
     */
    public void markAdmitted() {
        isAdmitted = true;
    }

    /**
     * Sets whether a script may be suspended inside this enclosing transaction. That is allowed if the script is the
     * only command of an {@link IdempotentRequestExecutor} request.
     */
    public void setSuspensionAllowed(boolean allows) {
        allowsSuspension = allows;
    }

    public boolean allowsSuspension() {
        return allowsSuspension;
    }

    /**
     * Logs the reply of a script that was suspended in an idempotency session, and commits the enclosing transaction.
     *
     * @param reply the reply to store for retries; if it is empty, they get RESULT_FORGOTTEN
     */
    public void completeSuspended(byte[] reply) {
        restrictTo(ALL_SHARDS);
        Objects.requireNonNull(onSuspendedScriptEnd).accept(reply);
    }

    /**
     * Records the error of a command, and makes it the {@link #abortCause} if it is a limit that only Synap has. A
     * program that is written for Redis does not expect such an error, and could go on to remove the data that the
     * command has not stored or returned.
     *
     * @param isReceive whether the command was a queue receive or consumer group read. Its capacity refusal only
     *     forbids removing messages and events, because a later acknowledgement may free the capacity
     * @param isInScript whether a script has called the command
     */
    public void noteError(SynapException error, boolean isReceive, boolean isInScript) {
        ErrorCode code = error.code();
        if (error instanceof RestrictionException
                || code == ErrorCode.HISTORY_UNAVAILABLE
                || code == ErrorCode.REPLY_TOO_LARGE
                || code.kind() == ErrorCode.Kind.FAULT) {
            abort(error);
        } else if (code.isCapacityRefusal() && isReceive && depth > 0) {
            removalBlockingError = new RestrictionException(code, String.valueOf(error.getMessage()));
        } else if (code.isCapacityRefusal() && !isAlsoRefusedByRedis(error, isInScript)) {
            abort(error);
        }
    }

    /** Redis refuses a key of another node, any write on a replica, and the first write of a script if memory is full. */
    private boolean isAlsoRefusedByRedis(SynapException error, boolean isInScript) {
        return error instanceof ShardNotServedException
                || (error.code() == ErrorCode.READ_ONLY && !hasWritten())
                || (error.code() == ErrorCode.OUT_OF_MEMORY && isInScript && !hasWritten() && !isAdmitted);
    }

    /** Sets the {@link #abortCause}, unless there is one or the transaction is not reversible. */
    public void abort(SynapException cause) {
        if (abortCause == null && journal.isOpen()) {
            abortCause = cause;
        }
    }

    /**
     * The first error that requires a rollback; null if there was none. No further command may run after it. It is set by
     * the RESP handlers and by scripts, also when another transport calls them.
     */
    public @Nullable SynapException abortCause() {
        return abortCause;
    }

    /**
     * Records the cache miss of a command. The caller goes on with the next command, only to find its misses too,
     * because each load repeats the whole transaction. It calls {@link #throwIfEventsMissing} after the last command,
     * before a command with an external effect, and before it reports any other error.
     *
     * @throws HistoryMissException if no further miss can be collected
     */
    public void collectMiss(HistoryMissException miss) {
        if (miss.equals(collectedMiss)) {
            // It comes from throwIfEventsMissing.
            throw miss;
        }
        HistoryMissException combined = collectedMiss == null ? miss : collectedMiss.including(miss.ranges);
        if (!combined.isWithinLimits()) {
            throwIfEventsMissing();
        }
        collectedMiss = combined;
        if (++collectedMissCount == COLLECTED_MISSES_MAX) {
            throw combined;
        }
    }

    /** @throws HistoryMissException if a miss was collected; the caller rolls back and rethrows it */
    public void throwIfEventsMissing() {
        if (collectedMiss != null) {
            throw collectedMiss;
        }
    }

    /** Records that a consumer group's read of this room was refused for capacity. */
    public void noteRefusedRead(NativeRange room) {
        if (depth > 0) {
            roomsWithRefusedRead.add(Bytes.of(room));
        }
    }

    /** Whether a consumer group's read of this room was refused for capacity earlier in the transaction. */
    public boolean hasRefusedRead(NativeRange room) {
        return !roomsWithRefusedRead.isEmpty() && roomsWithRefusedRead.contains(Bytes.of(room));
    }

    /**
     * Prevents data loss after a refused receive: a later trim, purge or delete would remove messages or events that
     * were never delivered.
     *
     * @throws SynapException the error of that receive, if the operation is such a removal
     */
    void ensureUndeliveredNotRemoved(long operation) {
        if (removalBlockingError == null && roomsWithRefusedRead.isEmpty()) {
            return;
        }
        byte type = EncodedOperation.type(operation);
        if (type == OperationType.ROOM_TRIM
                || type == OperationType.ROOM_REMOVE
                || type == OperationType.QUEUE_REMOVE
                || type == OperationType.ROOM_DELETE
                || type == OperationType.QUEUE_PURGE
                || type == OperationType.QUEUE_DELETE) {
            // A read of several rooms silently skips a consumer group that has too many pending entries. No error was
            // recorded then, so create it here.
            if (removalBlockingError == null
                    && roomsWithRefusedRead.contains(Bytes.of(RawMemory.toArray(
                            EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation))))) {
                removalBlockingError = new RestrictionException(ErrorCode.LIMIT_REACHED, UNDELIVERED_EVENTS_MESSAGE);
            }
            if (removalBlockingError != null) {
                throw removalBlockingError;
            }
        }
    }

    /** Whether the transaction can be restarted after a {@link ShardBusyException} without duplicating an effect. */
    boolean isSafeToRetry() {
        return !hasEffects() && !wasPaused;
    }

    /** Whether the transaction can be rolled back and then run again, without duplicating an effect. */
    public boolean isRepeatable() {
        return journal.isOpen() && !hasExternalEffects && !wasPaused;
    }

    /**
     * Notes that a command is about to have an effect that no rollback undoes, for example on a connection.
     *
     * @throws HistoryMissException as {@link #throwIfEventsMissing}
     */
    public void markExternalEffect() {
        throwIfEventsMissing();
        hasExternalEffects = true;
    }

    /** Whether a retry would duplicate an effect. */
    public boolean hasEffects() {
        return writtenShards != 0 || hasExternalEffects || !afterCommitActions.isEmpty();
    }

    /**
     * Starts the transaction or a nested level, and locks the shards.
     *
     * @param mayExpand whether any further shard may be locked later
     * @param mayBlock whether the thread may wait for a long script
     */
    void enter(long shards, boolean mayExpand, boolean mayBlock, long now) {
        if (depth == 0) {
            locks.acquire(shards, mayExpand, mayBlock);
            record.begin(now);
        } else {
            locks.acquireMore(shards);
        }
        depth++;
    }

    /** Undoes everything since the journal was opened, which was before the first write other than a retry fence. */
    void rollBack() {
        notifications.discardBuffered();
        afterCommitActions.clear();
        overcommitBytes = 0;
        // If the rollback fails, the node stops, and nothing of the record may be logged.
        writtenShards = 0;
        writtenShards = journal.rollBack(wasPaused);
    }

    /** Releases the locks and the memory. */
    void releaseAndReset() {
        locks.release();
        writtenShards = 0;
        overcommitBytes = 0;
        isAdmitted = false;
        wasPaused = false;
        hadDiskSpace = false;
        historyWaitNanos = 0;
        abortCause = null;
        collectedMiss = null;
        collectedMissCount = 0;
        removalBlockingError = null;
        roomsWithRefusedRead.clear();
        allowsSuspension = false;
        onSuspendedScriptEnd = null;
        zeroCopyEnd = 0;
        hasExternalEffects = false;
        chunkPosition = firstChunk.address();
        chunkEnd = chunkPosition + FIRST_CHUNK_BYTES;
        if (!chunks.isEmpty()) {
            chunks.forEach(MallocAllocator::free);
            chunks.clear();
        }
        record.begin(0);
    }
}
