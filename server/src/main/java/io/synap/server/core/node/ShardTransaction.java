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
 * <p>There is no rollback. Three rules limit the harm of a refusal in the middle:
 *
 * <ul>
 *   <li>A {@link TransactionDryRun} finds the foreseeable refusals before the first change.
 *   <li>After the first write, the limits of memory, disk, rooms and groups are relaxed, so that the transaction can
 *       finish.
 *   <li>If a <em>step</em>, which is one command of EXEC, is still refused, the writes of later steps get the same
 *       error. They could otherwise remove data that the failed step did not store or return. A receive that is
 *       refused for capacity only forbids removing messages and events; see {@link #noteError}.
 * </ul>
 */
public final class ShardTransaction {
    /** The set of all shards. */
    public static final long ALL_SHARDS = -1;

    public static final String UNDELIVERED_EVENTS_MESSAGE =
            "the command could remove events whose read was refused (pending_max, memory.max);"
                    + " acknowledge pending events first";

    /** The number of rooms or groups that a transaction may create above their limits once it has written. */
    private static final int COUNT_OVERSHOOT_MAX = 16;

    /** The number of commands that add data and may start above the {@link TransactionSizeLimit}. */
    private static final int COMMANDS_ABOVE_LIMIT_MAX = 16;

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

    final ShardTransactionLocks locks;
    final KeyspaceNotificationRecorder notifications;
    final WalRecordBuilder record = new WalRecordBuilder();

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

    /** The dry run in progress; null during real execution. */
    @Nullable
    TransactionDryRun dryRun;

    /** Whether later commands run even after one has failed, as in EXEC. */
    private boolean continuesAfterErrors;

    /** The first error that forbids the writes of later steps; null if there was none. See {@link #noteError}. */
    private @Nullable SynapException writeBlockingError;

    /** Whether {@link #writeBlockingError} comes from an earlier step, so that this step may not write. */
    private boolean isBlockedByEarlierStep;

    /**
     * The error of a script's read that Redis would have served; null if there was none. Unlike {@link
     * #writeBlockingError}, it already applies to the current step, through {@link #ensureNoFailedScriptRead}.
     */
    private @Nullable SynapException scriptReadError;

    /**
     * The error of a queue receive or consumer group read that hit a capacity limit; null if there was none. While it
     * is set, messages and events may not be removed.
     */
    private @Nullable SynapException removalBlockingError;

    /**
     * The rooms (streams) in which a consumer group read was refused for capacity. This transaction may not remove
     * their events. This also covers reads that skip a group without setting {@link #removalBlockingError}.
     */
    final Set<Bytes> roomsWithRefusedRead = new HashSet<>();

    /** Whether an earlier command of this transaction has written. */
    private boolean hasEarlierCommandWritten;

    /** Whether the current command has published beyond a queue's capacity; reset by {@link #beginCommand}. */
    private boolean hasQueueOvershoot;

    /** The number of commands that were admitted above the {@link TransactionSizeLimit}. */
    private int commandsAboveLimit;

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
    }

    /**
     * Admits a write command against the transaction size limit.
     *
     * @param addsData whether the command adds data. A few such commands are admitted above the limit, because they may
     *     store data that an earlier command has removed
     * @throws SynapException LIMIT_REACHED, or the refusal of an earlier step, if the command may not write
     */
    void admitWriteCommand(TransactionSizeLimit limit, boolean addsData) {
        if (isBlockedByEarlierStep && writeBlockingError != null) {
            throw writeBlockingError;
        }
        long bytes = record.bytes() + (long) OPERATION_OVERHEAD_BYTES * record.count();
        if (addsData
                && bytes > limit.bytesMax()
                && bytes <= 2 * limit.bytesMax()
                && commandsAboveLimit < COMMANDS_ABOVE_LIMIT_MAX) {
            commandsAboveLimit++;
            return;
        }
        limit.check(bytes, "the writes of the transaction or script");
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

    private long copyToChunk(long operation, int length) {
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
     */
    public void afterCommit(LongConsumer action) {
        afterCommitActions.add(action);
    }

    /**
     * Restricts a script to the shards of its declared keys, until the next call or the end of the transaction; bit i
     * is shard i.
     */
    public void restrictTo(long shards) {
        locks.allowedShards = shards;
    }

    /** Whether {@link #restrictTo} allows a shard. */
    public boolean isShardAllowed(int shard) {
        return (locks.allowedShards & 1L << shard) != 0;
    }

    /** The number of operations that the transaction has applied. */
    public int operationCount() {
        return record.count();
    }

    /** Whether the transaction has changed something. */
    public boolean hasWritten() {
        return writtenShards != 0;
    }

    /** The dry run in progress, during which a handler must have no effect; null if there is none. */
    public @Nullable TransactionDryRun dryRun() {
        return dryRun;
    }

    /**
     * Whether the relaxed admission rules apply, which keep a transaction from stopping halfway. They also apply in a
     * dry run.
     */
    boolean usesRelaxedAdmission() {
        return writtenShards != 0 || dryRun != null;
    }

    /**
     * Returns by how many the transaction may exceed the room and group count limits, so that it does not stop halfway.
     */
    public int allowedCountOvershoot() {
        return hasWritten() ? COUNT_OVERSHOOT_MAX : 0;
    }

    /**
     * Lets the first write overcommit memory like later writes, because the caller has admitted the transaction as a
     * whole.
     */
    public void markAdmitted() {
        isAdmitted = true;
    }

    /** Begins a command of EXEC or {@code transaction.run}, which runs even if an earlier command has failed. */
    public void beginStep() {
        continuesAfterErrors = true;
        isBlockedByEarlierStep = writeBlockingError != null;
        beginCommand();
    }

    /** Begins a command of a client's transaction or script. */
    public void beginCommand() {
        hasEarlierCommandWritten = hasWritten();
        hasQueueOvershoot = false;
    }

    /**
     * Whether an earlier command has written. The current command may then overshoot size limits and queue capacity,
     * because a refusal would lose any data that the earlier command has removed.
     */
    public boolean hasEarlierCommandWritten() {
        return hasEarlierCommandWritten;
    }

    public void noteQueueOvershoot() {
        hasQueueOvershoot = true;
    }

    /** Whether the last command has published beyond the capacity of its queue. */
    public boolean hasQueueOvershoot() {
        return hasQueueOvershoot;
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
     * Records an error of the current step. If it {@link #blocksLaterWrites}, the writes of later steps fail with it too. The
     * current step may still write, so a script that catches the error can restore data that it has removed.
     *
     * @param isReceive whether the command was a queue receive or consumer group read. Its capacity refusal only
     *     forbids removing messages and events, because a later acknowledgement may free the capacity
     */
    public void noteError(SynapException error, boolean isReceive) {
        if (blocksLaterWrites(error, isReceive)) {
            // Keep only the first error. A removal that failed because of an earlier refused receive does not block
            // other writes.
            if (continuesAfterErrors && writeBlockingError == null && !error.equals(removalBlockingError)) {
                writeBlockingError = asPlainException(error);
            }
        } else if (depth > 0 && dryRun == null && error.code().isCapacityRefusal()) {
            removalBlockingError = asPlainException(error);
        }
    }

    /**
     * Records that a script's read failed where Redis would have returned data. The writes of later steps fail with the
     * same error.
     */
    public void noteFailedScriptRead(SynapException error) {
        scriptReadError = asPlainException(error);
        writeBlockingError = writeBlockingError == null ? scriptReadError : writeBlockingError;
    }

    /** @throws SynapException the error of {@link #noteFailedScriptRead} */
    public void ensureNoFailedScriptRead() {
        if (scriptReadError != null) {
            throw scriptReadError;
        }
    }

    /**
     * Records that a key command lacks a permission on a room. Redis would have refused to queue it, so no later step
     * may write.
     */
    void noteDeniedRoom(SynapException error) {
        if (dryRun != null) {
            dryRun.noteDeniedRoom();
        } else if (continuesAfterErrors && writeBlockingError == null) {
            writeBlockingError = asPlainException(error);
        }
    }

    /** Records that a consumer group's read of this room was refused for capacity. */
    public void noteRefusedRead(NativeRange room) {
        // In a dry run, ignore the refusal if an earlier command may change the room, because the real execution could
        // then succeed.
        if (depth > 0 && (dryRun == null || !dryRun.isDependent())) {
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
                removalBlockingError = new SynapException(ErrorCode.LIMIT_REACHED, UNDELIVERED_EVENTS_MESSAGE);
            }
            if (removalBlockingError != null) {
                throw removalBlockingError;
            }
        }
    }

    /**
     * Copies an error as a plain SynapException, because rethrowing some subclasses would make the caller retry the
     * transaction.
     */
    private static SynapException asPlainException(SynapException error) {
        return new SynapException(error.code(), String.valueOf(error.getMessage()));
    }

    /**
     * Whether this error must stop later writes, because they could remove data that the failed command did not store
     * or return. That holds for restrictions that Redis does not have, for failed reads of stream events from disk, and
     * for capacity errors of commands other than receives.
     */
    public static boolean blocksLaterWrites(SynapException error, boolean isReceive) {
        return error instanceof RestrictionException
                || error.code() == ErrorCode.HISTORY_UNAVAILABLE
                || error.code() == ErrorCode.HISTORY_UNREADABLE
                || (!isReceive && error.code().isCapacityRefusal());
    }

    /** Whether the transaction can be restarted after a {@link ShardBusyException} without duplicating an effect. */
    boolean isSafeToRetry() {
        return !hasEffects() && !wasPaused && !continuesAfterErrors;
    }

    /** Notes an effect outside the shards, for example on a connection. */
    public void markExternalEffect() {
        hasExternalEffects = true;
    }

    /** Whether a retry would duplicate an effect. */
    boolean hasEffects() {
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

    /** Releases the locks and the memory. */
    void releaseAndReset() {
        locks.release();
        writtenShards = 0;
        overcommitBytes = 0;
        isAdmitted = false;
        wasPaused = false;
        hadDiskSpace = false;
        historyWaitNanos = 0;
        continuesAfterErrors = false;
        writeBlockingError = null;
        scriptReadError = null;
        removalBlockingError = null;
        isBlockedByEarlierStep = false;
        roomsWithRefusedRead.clear();
        hasEarlierCommandWritten = false;
        commandsAboveLimit = 0;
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
