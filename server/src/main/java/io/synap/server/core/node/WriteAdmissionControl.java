package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.limit.LimitHitCounter;
import org.jspecify.annotations.Nullable;

/**
 * Admission control for writes: checks that memory and disk have space for an operation before it is applied. Confined
 * to the thread of its accessor.
 *
 * <p>An operation passes these steps:
 *
 * <ol>
 *   <li>Its growth is estimated from its encoded size. If that fits, memory admits it. Deletes and acknowledgements
 *       need no memory.
 *   <li>Otherwise its shard calculates the growth: none if the operation would be rejected, little if it replaces data.
 *   <li>To free memory, events are sealed to disk, and then keys are evicted if the policy allows that.
 *   <li>Near the process's limit, it also needs free pages. Defragmentation and eviction provide them.
 *   <li>If the operation still does not fit, it is refused with OUT_OF_MEMORY. A full disk gives DISK_FULL.
 * </ol>
 *
 * <p>All data counts towards {@code memory.max}. Messaging data (queues, rooms, topics and sessions) also has its own
 * limit. Nothing is sealed or evicted inside a transaction; it may <em>overcommit</em> a bounded amount, which
 * {@link #endBatch} then tries to free.
 *
 * <p>The node's memory usage is read once per batch, or less often far below the limit, and the growth since then is
 * added. Other event loops write concurrently, so the limit can be exceeded by a few hundred kilobytes.
 */
final class WriteAdmissionControl {
    /** The estimated memory of a collection write, as a multiple of its encoded size. */
    private static final int COLLECTION_GROWTH_FACTOR = 4;

    /** The memory of an entry in addition to key and value: header, deadline, index slot, timer, rounding. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /** The maximum memory of a new room, with its first chunk or group. */
    private static final int ROOM_OVERHEAD_BYTES = 2048;

    /** The memory of a message in addition to its encoded form: header, index slot, timers, rounding. */
    private static final int MESSAGE_OVERHEAD_BYTES = 80;

    /** The same for a message with a message key or a fairness key, which have their own indexes. */
    private static final int KEYED_MESSAGE_OVERHEAD_BYTES = 240;

    /**
     * A worker's report of this size needs no memory, so that jobs can end while the memory is full. A larger one holds
     * a result until the ack, and may use the reserve.
     */
    private static final int SMALL_REPORT_BYTES_MAX = 16 << 10;

    /** An ack of this size, with its annotation and result, may use the disk space that is reserved for removals. */
    private static final int SMALL_ACK_BYTES_MAX = 512;

    /**
     * The maximum number of eviction rounds for a batch. A round can evict a key that the batch replaces, which
     * increases the batch's growth.
     */
    private static final int EVICTION_ROUNDS_MAX = 4;

    /** The steps in which one write may defragment and evict for pages. Each takes less than a millisecond. */
    private static final int PAGE_RECLAIM_STEPS_MAX = 64;

    private static final long EVICTED_BYTES_PER_STEP = 256 << 10;

    /** The overcommit limit of all transactions together, if nothing can be evicted for them. */
    private static final long OVERCOMMIT_BYTES_MAX = 64L << 20;

    /** Appended to OUT_OF_MEMORY after a write, because Redis refuses only the first write of a script. */
    private static final String OVERCOMMIT_NOTE = " Transactions and scripts have reached their overcommit limit.";

    /**
     * With this much memory free, the usage is read only once per interval, because reading it costs as much as several
     * commands.
     */
    private static final long AMPLE_FREE_BYTES = 256L << 20;

    private static final long REFRESH_INTERVAL_NANOS = 1_000_000;

    /**
     * The audit log may use a quarter of the reserve, the headroom above {@code memory.max} for internal writes. Any
     * client can cause audit events, so the rest is kept for notifications and job results.
     */
    private static final int AUDIT_RESERVE_DIVISOR = 4;

    /**
     * Stored in {@link #freeBytes} while the disk is full. No write then fits, so each takes the slow path, which
     * reports DISK_FULL.
     */
    private static final long DISK_FULL_MARKER = Long.MIN_VALUE;

    private final @Nullable WriteAheadLog log;
    private final DataNode node;
    private final DataMemoryBudget budget;
    private final KeyEvictor evictor;
    /** The free memory in bytes; {@link #DISK_FULL_MARKER} while the disk is full. */
    private long freeBytes = Long.MAX_VALUE;
    /** The free memory under the limit for everything except keys. */
    private long messagingFreeBytes = Long.MAX_VALUE;

    /** The memory limit at the last {@link #refreshFreeBytes}; 0 for no limit. */
    private long maxBytesAtRefresh = -1;

    private long refreshedNanos;

    /** The bytes overcommitted since {@link #reclaimOvercommitted}. */
    private long overcommittedBytes;

    /**
     * Whether this accessor writes the audit log, and may therefore exceed {@code memory.max} by part of the reserve.
     */
    boolean usesAuditReserve;

    /** The current transaction of its accessor. */
    @Nullable
    ShardTransaction transaction;

    WriteAdmissionControl(DataNode node, KeyEvictor evictor) {
        this.log = node.log();
        this.node = node;
        this.budget = node.budget();
        this.evictor = evictor;
    }

    /**
     * Starts a batch. Reads the memory usage again if memory is tight, the limit has changed, the disk is short of
     * space, or the last reading is too old.
     */
    void refreshFreeBytesIfDue() {
        if (Math.min(freeBytes, messagingFreeBytes) < AMPLE_FREE_BYTES
                || maxBytesAtRefresh != budget.maxBytes()
                || logCapacity() != LogCapacity.ENOUGH
                || (maxBytesAtRefresh != 0 && System.nanoTime() - refreshedNanos > REFRESH_INTERVAL_NANOS)) {
            refreshFreeBytes();
        }
    }

    private void refreshFreeBytes() {
        maxBytesAtRefresh = budget.maxBytes();
        refreshedNanos = System.nanoTime();
        if (logCapacity() == LogCapacity.ENOUGH) {
            freeBytes = Math.min(budget.freeBytes(), budget.freePageBytes(node.engine()));
            messagingFreeBytes = budget.messagingFreeBytes(node.engine());
        } else {
            freeBytes = DISK_FULL_MARKER;
        }
    }

    /**
     * Returns the log's disk capacity. A transaction that had space at its first write keeps it, so that it does not
     * stop halfway.
     */
    private LogCapacity logCapacity() {
        return log == null || hadDiskSpaceAtFirstWrite() ? LogCapacity.ENOUGH : log.capacity();
    }

    private boolean hadDiskSpaceAtFirstWrite() {
        return transaction != null && transaction.hadDiskSpace;
    }

    boolean hasDiskSpace() {
        return logCapacity() == LogCapacity.ENOUGH;
    }

    /** @throws SynapException DISK_FULL unless the disk has space for more than removals */
    void requireDiskSpace() {
        if (!hasDiskSpace()) {
            throw LimitHitCounter.DISK.recordRefusal(new SynapException(ErrorCode.DISK_FULL));
        }
    }

    /**
     * Admits an operation that stores nothing and only needs space on the disk.
     *
     * @throws SynapException DISK_FULL
     */
    void admitRemoval() {
        // A transaction is one record, and must not stop halfway.
        if (logCapacity() == LogCapacity.NONE && (transaction == null || !transaction.hasWritten())) {
            throw new SynapException(ErrorCode.DISK_FULL, "no space is left on the disk, not even to log a removal");
        }
    }

    /**
     * Checks only the disk space, for operations that replace as much data as they store.
     *
     * @throws SynapException DISK_FULL
     */
    void requireDiskSpaceIfStoring(OperationBatch batch, ShardAccessor access) {
        for (int i = 0; logCapacity() != LogCapacity.ENOUGH && i < batch.count(); i++) {
            if (bytesToAdmit(batch.operation(i), access) != 0) {
                requireDiskSpace();
            }
        }
    }

    /** Checks the disk space for an annotation or a result, which are stored even while the memory is full. */
    private void requireDiskSpaceIfReporting(long operation) {
        boolean isReport = switch (EncodedOperation.type(operation)) {
            case OperationType.QUEUE_EXTEND -> isExtended(operation);
            case OperationType.QUEUE_ACK ->
                isExtended(operation) && EncodedOperation.valueLength(operation) > SMALL_ACK_BYTES_MAX;
            default -> false;
        };
        if (isReport && !hadDiskSpaceAtFirstWrite()) {
            requireDiskSpace();
            checkDiskAndCharge(0, EncodedOperation.length(operation));
        }
    }

    void admit(long operation, ShardAccessor access) {
        long neededBytes = bytesToAdmit(operation, access);
        if (neededBytes == 0) {
            requireDiskSpaceIfReporting(operation);
            admitRemoval();
            return;
        }
        boolean isKeyWrite = isKeyOperation(operation);
        if (!isKeyWrite) {
            // Tiered storage can delay or refuse an append while sealing (moving old stream events to disk) lags
            // behind.
            node.history().admitAppend(operation, access);
        }
        // Internal rooms and queues have their own budget. It may grant an overdraft: bytes by which this write may
        // exceed the memory limits.
        long overdraft =
                !isKeyWrite && ExtensionMemoryBudget.appliesTo(operation) && logCapacity() == LogCapacity.ENOUGH
                        ? budget.extensions().admitAndGetOverdraft(operation, node, evictor, access)
                        : 0;
        if (EncodedOperation.type(operation) == OperationType.QUEUE_EXTEND) {
            overdraft = budget.extensions().reserveBytes();
        }
        if (!fits(neededBytes, isKeyWrite)) {
            neededBytes = Math.max(0, exactGrowth(operation, access));
            freeMemoryOrRefuse(
                    neededBytes,
                    usesAuditReserve ? budget.extensions().reserveBytes() / AUDIT_RESERVE_DIVISOR : overdraft,
                    isKeyWrite,
                    isKeyWrite ? EncodedOperation.keyAddress(operation) : 0,
                    EncodedOperation.keyLength(operation),
                    access);
        }
        checkDiskAndCharge(neededBytes, EncodedOperation.length(operation));
    }

    /**
     * Admits an atomic batch.
     *
     * @param condition IF_ABSENT or IF_PRESENT if the batch runs only when that holds for all its keys; otherwise 0
     */
    void admit(OperationBatch batch, int condition, ShardAccessor access) {
        long neededBytes = 0;
        boolean isKeyWrite = true;
        for (int i = 0; i < batch.count(); i++) {
            requireDiskSpaceIfReporting(batch.operation(i));
            neededBytes += bytesToAdmit(batch.operation(i), access);
            isKeyWrite &= isKeyOperation(batch.operation(i));
            node.history().admitAppend(batch.operation(i), access);
        }
        if (neededBytes == 0) {
            admitRemoval();
            return;
        }
        if (!fits(neededBytes, isKeyWrite)) {
            neededBytes = exactBatchGrowth(batch, condition, access);
            for (int round = 0; round < EVICTION_ROUNDS_MAX && !fits(neededBytes, isKeyWrite); round++) {
                freeMemoryOrRefuse(
                        neededBytes, /* overdraft= */ 0, isKeyWrite, /* sparedKey= */ 0, /* sparedLength= */ 0, access);
                neededBytes = exactBatchGrowth(batch, condition, access);
            }
        }
        checkDiskAndCharge(neededBytes, batch.bytes());
    }

    /**
     * Admits an entry that grows by this size.
     *
     * @param sparedKey the address of a key that must not be evicted for it
     */
    void admitEntry(long growth, long sparedKey, int sparedLength, ShardAccessor access) {
        if (!fits(growth, /* isKeyWrite= */ true)) {
            freeMemoryOrRefuse(growth, 0, /* isKeyWrite= */ true, sparedKey, sparedLength, access);
        }
        checkDiskAndCharge(growth, growth);
    }

    /** Returns the memory that a transaction was charged, so that no write is refused and no key is evicted for it. */
    void onRolledBack(long transactionOvercommitBytes) {
        overcommittedBytes = Math.max(0, overcommittedBytes - transactionOvercommitBytes);
        refreshFreeBytes();
    }

    /**
     * Admits growth of queues, rooms and topics.
     *
     * @param bytes the memory growth
     * @param logBytes the size of the write in the log
     */
    void admitMessagingGrowth(long bytes, long logBytes, ShardAccessor access) {
        if (!fits(bytes, /* isKeyWrite= */ false)) {
            freeMemoryOrRefuse(
                    bytes,
                    /* overdraft= */ 0,
                    /* isKeyWrite= */ false,
                    /* sparedKey= */ 0,
                    /* sparedLength= */ 0,
                    access);
        }
        checkDiskAndCharge(bytes, logBytes);
    }

    /**
     * Returns whether a consumer group's read or claim may run in its locked shard. Under memory pressure it may lower
     * the operation's event count, see {@link GroupMemoryPressure}.
     */
    boolean tryAdmitOrThrottleDelivery(Shard shard, long operation) {
        // The value 0 means that there is no memory pressure, so the read is not throttled.
        long throttlingPeriod = fits(1, /* isKeyWrite= */ false) && !budget.groupPressure.isActive()
                ? 0
                : budget.groupPressure.update(node);
        return throttlingPeriod == 0 || shard.streams().throttleAndAdmit(operation, throttlingPeriod);
    }

    /**
     * Charges the memory that a delivery has added. If it was not free, {@link #endBatch} seals and evicts to make up
     * for it.
     */
    void chargeDelivery(long bytes) {
        if (bytes > 0 && freeBytes != DISK_FULL_MARKER) {
            overcommittedBytes += fits(bytes, /* isKeyWrite= */ false) ? 0 : bytes;
            freeBytes -= bytes;
            messagingFreeBytes -= bytes;
        }
    }

    void endBatch(ShardAccessor access) {
        reclaimOvercommitted(access);
        if (budget.groupPressure.isActive()) {
            var _ = budget.groupPressure.update(node);
        }
    }

    private boolean fits(long neededBytes, boolean isKeyWrite) {
        return neededBytes <= freeBytes && (isKeyWrite || neededBytes <= messagingFreeBytes);
    }

    private void checkDiskAndCharge(long bytes, long logBytes) {
        if (log != null && !hadDiskSpaceAtFirstWrite() && !log.hasDiskCapacity(logBytes)) {
            throw LimitHitCounter.DISK.recordRefusal(new SynapException(ErrorCode.DISK_FULL));
        }
        freeBytes -= bytes;
        messagingFreeBytes -= bytes;
    }

    /**
     * Makes memory available for an operation, by sealing events to disk, then overcommitting (in a transaction) or
     * evicting keys (outside one). An operation that needs no bytes is never refused for memory, but may still trigger
     * eviction.
     *
     * @param overdraft the bytes by which the operation may exceed the limits if nothing can be evicted
     * @param sparedKey the address of a key that must not be evicted; 0 for none
     * @throws SynapException OUT_OF_MEMORY, DISK_FULL
     */
    private void freeMemoryOrRefuse(
            long neededBytes,
            long overdraft,
            boolean isKeyWrite,
            long sparedKey,
            int sparedLength,
            ShardAccessor access) {
        if (neededBytes > 0
                && hasDiskSpace()
                && !access.isInTransaction()
                && !reclaimPages(neededBytes - overdraft, sparedKey, sparedLength, access)) {
            throw LimitHitCounter.MEMORY.recordRefusal(new SynapException(
                    ErrorCode.OUT_OF_MEMORY,
                    "the process has reached the memory limit of its container or machine; lower memory.max"));
        }
        long mergeProgress = node.history().mergeProgress();
        refreshOrThrowIfDiskFull();
        if (node.history().canFreeMemoryBySealing()) {
            sealUntilFits(neededBytes, overdraft, isKeyWrite, access);
        }
        // After an overcommit, raise the cached free memory so that the caller sees the write as fitting.
        if (access.isInTransaction() && tryOvercommit(neededBytes, isKeyWrite, access.transaction)) {
            freeBytes = Math.max(freeBytes, neededBytes);
            messagingFreeBytes = Math.max(messagingFreeBytes, neededBytes);
            return;
        }
        if (!isKeyWrite && neededBytes > 0 && neededBytes - overdraft > messagingFreeBytes) {
            node.history().throwIfMergesCanFreeMemory(mergeProgress, access);
            throw LimitHitCounter.MESSAGES_MEMORY.recordRefusal(new SynapException(
                    ErrorCode.OUT_OF_MEMORY, "queues, rooms and topics have reached memory.messages_percent_max"));
        }
        // This condition performs the eviction. Refuse if eviction fails or is not allowed, and the overdraft does not
        // cover the shortfall.
        if (neededBytes > freeBytes
                && (access.isInTransaction()
                        || !evictor.freeMemory(neededBytes, freeBytes, sparedKey, sparedLength, access))
                && neededBytes > 0
                && neededBytes - overdraft > freeBytes) {
            if (!access.isInTransaction()) {
                // If the evictable keys are in shards that a script holds, make the command wait instead of refusing
                // it.
                evictor.throwIfScriptBlocksEviction(neededBytes - freeBytes);
            }
            node.history().throwIfMergesCanFreeMemory(mergeProgress, access);
            throw LimitHitCounter.MEMORY.recordRefusal(new SynapException(
                    ErrorCode.OUT_OF_MEMORY,
                    ErrorCode.OUT_OF_MEMORY.message() + (access.transaction.hasWritten() ? OVERCOMMIT_NOTE : "")));
        }
        if (overdraft > 0 && neededBytes > Math.min(freeBytes, messagingFreeBytes)) {
            budget.recordOverdraft(neededBytes);
        }
        freeBytes = Math.max(freeBytes, neededBytes);
    }

    /**
     * Defragments until this many bytes of pages are free, and returns whether they are. It evicts and seals only when
     * defragmentation frees nothing. The writing thread does this work, so writes cannot outrun it.
     */
    private boolean reclaimPages(long neededBytes, long sparedKey, int sparedLength, ShardAccessor access) {
        StorageEngine engine = node.engine();
        boolean canContinue = true;
        for (int step = 0; step < PAGE_RECLAIM_STEPS_MAX && canContinue; step++) {
            long freePageBytes = budget.freePageBytes(engine);
            if (freePageBytes >= neededBytes) {
                return true;
            }
            boolean hasMoreToReclaim = engine.reclaimMemory();
            canContinue = budget.freePageBytes(engine) > freePageBytes
                    || node.history().sealToFreeMemory(EVICTED_BYTES_PER_STEP, /* mayWait= */ false, access)
                    || evictor.freeMemory(EVICTED_BYTES_PER_STEP, /* freeBytes= */ 0, sparedKey, sparedLength, access)
                    || hasMoreToReclaim;
        }
        return budget.freePageBytes(engine) >= neededBytes;
    }

    /**
     * Seals events to disk until the operation fits or nothing more can be sealed. Other threads seal and write
     * concurrently, so the free memory is read again after each attempt.
     */
    private void sealUntilFits(long neededBytes, long overdraft, boolean isKeyWrite, ShardAccessor access) {
        boolean hasSealed = true;
        while (hasSealed && !fits(neededBytes, isKeyWrite)) {
            long missingBytes = neededBytes - (isKeyWrite ? freeBytes : Math.min(freeBytes, messagingFreeBytes));
            hasSealed =
                    node.history().sealToFreeMemory(missingBytes, neededBytes > 0 && missingBytes > overdraft, access);
            refreshOrThrowIfDiskFull();
        }
    }

    private void refreshOrThrowIfDiskFull() {
        refreshFreeBytes();
        if (freeBytes == DISK_FULL_MARKER) {
            throw LimitHitCounter.DISK.recordRefusal(new SynapException(ErrorCode.DISK_FULL));
        }
    }

    /**
     * Lets a transaction use memory that is not free, if it may, and returns whether it does. Nothing is evicted within
     * a transaction, because its commands rely on the data they have read; {@link #reclaimOvercommitted} does that later.
     * A transaction that has written or was admitted continues, as it does in Redis.
     */
    private boolean tryOvercommit(long neededBytes, boolean isKeyWrite, ShardTransaction transaction) {
        if (fits(neededBytes, isKeyWrite)) {
            return false;
        }
        if ((!isKeyWrite && neededBytes > messagingFreeBytes)
                || neededBytes - freeBytes > node.engine().evictableBytes(budget.effectivePolicy())) {
            // Eviction cannot recover this memory later. Allow it only if the transaction must finish or sealing can
            // recover it, and only within the node-wide overcommit limit.
            if (!(transaction.hasWritten() || transaction.isAdmitted || canReclaimBySealing(neededBytes))
                    || (neededBytes > 0
                            && budget.overcommitted(-Math.min(freeBytes, messagingFreeBytes)) + neededBytes
                                    > OVERCOMMIT_BYTES_MAX)) {
                return false;
            }
        } else if (transaction.overcommitBytes > OVERCOMMIT_BYTES_MAX + node.transactionLimit.bytesMax()) {
            // Eviction can recover the memory, but one transaction still needs a bound: its own keys count as
            // evictable, and a small operation can create a large key.
            return false;
        }
        transaction.overcommitBytes += neededBytes;
        overcommittedBytes += neededBytes;
        return true;
    }

    /** Whether sealing after the transaction frees the memory that it lacks. */
    private boolean canReclaimBySealing(long neededBytes) {
        return neededBytes - Math.min(freeBytes, messagingFreeBytes) <= OVERCOMMIT_BYTES_MAX
                && node.history().canFreeMemoryBySealing();
    }

    /** Seals events and evicts keys for what transactions and deliveries have overcommitted. */
    private void reclaimOvercommitted(ShardAccessor access) {
        if (overcommittedBytes == 0 || access.isInTransaction()) {
            return;
        }
        long neededBytes = overcommittedBytes;
        overcommittedBytes = 0;
        try {
            if (hasDiskSpace()) {
                var _ = reclaimPages(/* neededBytes= */ 0, /* sparedKey= */ 0, /* sparedLength= */ 0, access);
            }
            refreshFreeBytes();
            if (freeBytes != DISK_FULL_MARKER
                    && node.history()
                            .sealToFreeMemory(-Math.min(freeBytes, messagingFreeBytes), /* mayWait= */ false, access)) {
                refreshFreeBytes();
            }
            if (freeBytes < 0 && freeBytes != DISK_FULL_MARKER) {
                // The overcommitted bytes are already stored, so add them back to get the free memory before those
                // writes.
                evictor.freeOvercommitted(neededBytes, freeBytes + neededBytes, access);
            }
        } catch (SynapException e) {
            // The log is full, or the node no longer accepts writes. The next batch retries.
            overcommittedBytes = neededBytes;
        }
    }

    /**
     * Frees a bounded part of the data above {@code memory.max}, as a write would: it seals events, and then evicts
     * keys. Returns whether it has freed memory. The ceiling of {@link ProcessMemoryGuard} is ignored, because it can
     * fall for a moment, while a snapshot or a reply holds memory.
     */
    boolean freeExcessMemory(ShardAccessor access) {
        long maxBytes = budget.maxBytes();
        long excessBytes = maxBytes == 0 ? 0 : budget.usedBytes() - maxBytes;
        if (excessBytes <= 0 || !hasDiskSpace()) {
            return false;
        }
        NodeHistory history = node.history();
        if (history.sealToFreeMemory(Math.min(excessBytes, EVICTED_BYTES_PER_STEP), /* mayWait= */ false, access)) {
            return true;
        }
        // No key is evicted for events that only wait for the disk.
        return !history.canFreeMemoryBySealing()
                && evictor.freeMemory(
                        /* neededBytes= */ 0, -excessBytes, /* sparedKey= */ 0, /* sparedLength= */ 0, access);
    }

    /**
     * Like {@link #estimateBytes}. On a full disk, a change of an existing room's settings counts as a removal, because
     * a shorter retention frees space.
     */
    private long bytesToAdmit(long operation, ShardAccessor access) {
        boolean countsAsRemoval = EncodedOperation.type(operation) == OperationType.ROOM_CONFIGURE
                && !hasDiskSpace()
                && exactGrowth(operation, access) <= 0;
        return countsAsRemoval ? 0 : estimateBytes(operation);
    }

    private long exactBatchGrowth(OperationBatch batch, int condition, ShardAccessor access) {
        if (batch.violates(condition, access::isPresent)) {
            return 0;
        }
        long growth = 0;
        for (int i = 0; i < batch.count(); i++) {
            growth += exactGrowth(batch.operation(i), access);
        }
        return Math.max(0, growth);
    }

    private long exactGrowth(long operation, ShardAccessor access) {
        Shard shard = node.shardOf(operation);
        access.lockShard(shard);
        try {
            return shard.growth(operation, access.now());
        } finally {
            shard.unlock();
        }
    }

    private static boolean isKeyOperation(long operation) {
        return OperationType.isKeyOperation(EncodedOperation.type(operation));
    }

    private static boolean needsNoMemory(byte type) {
        return switch (type) {
            case OperationType.DELETE,
                    OperationType.EXPIRE,
                    OperationType.FLUSH,
                    OperationType.ADVANCE,
                    OperationType.SKIP,
                    OperationType.ROOM_DELETE,
                    OperationType.ROOM_TRIM,
                    OperationType.ROOM_REMOVE,
                    OperationType.ROOM_SET_ID,
                    OperationType.ROOM_SEAL,
                    OperationType.ROOM_RESEAL,
                    // Consumer group reads add pending entries, but tryAdmitOrThrottleDelivery() checks those
                    // separately.
                    OperationType.SHARED_DELETE,
                    OperationType.SHARED_CONFIGURE,
                    OperationType.SHARED_SET_POSITION,
                    OperationType.SHARED_DELETE_CONSUMER,
                    OperationType.SHARED_READ,
                    OperationType.SHARED_REREAD,
                    OperationType.SHARED_CLAIM,
                    OperationType.SHARED_AUTO_CLAIM,
                    OperationType.SHARED_ACK,
                    OperationType.SHARED_NACK,
                    OperationType.SHARED_EXTEND,
                    OperationType.SHARED_REDRIVE,
                    OperationType.SHARED_CONTROL_REDRIVE,
                    OperationType.SHARED_PURGE,
                    OperationType.QUEUE_DELETE,
                    OperationType.QUEUE_PURGE,
                    OperationType.QUEUE_RECEIVE,
                    OperationType.QUEUE_ACK,
                    OperationType.QUEUE_NACK,
                    OperationType.QUEUE_REJECT,
                    OperationType.QUEUE_REDRIVE,
                    OperationType.QUEUE_BEGIN_REDRIVE,
                    OperationType.QUEUE_END_REDRIVE,
                    OperationType.QUEUE_REMOVE,
                    // The migration of jobs deletes more than this and its adoptions store.
                    OperationType.QUEUE_STORE_OUTCOME,
                    OperationType.TOPIC_DELETE,
                    OperationType.TOPIC_GROUP_DELETE,
                    OperationType.TOPIC_GROUP_LEAVE,
                    OperationType.TOPIC_GROUP_HEARTBEAT,
                    OperationType.TOPIC_GROUP_COMMIT,
                    OperationType.TOPIC_GROUP_RESET,
                    OperationType.TOPIC_RESUME_SESSIONS,
                    // System records have their own limit, and an administrator must always be able to revoke a
                    // permission.
                    OperationType.RECORD_PUT,
                    OperationType.RECORD_REMOVE -> true;
            default -> false;
        };
    }

    /**
     * Estimates the memory growth of the operation at a native address without locking its shard; 0 if it needs no
     * memory.
     */
    private static long estimateBytes(long operation) {
        byte type = EncodedOperation.type(operation);
        return switch (type) {
            case OperationType.ROOM_CONFIGURE, OperationType.ROOM_APPEND, OperationType.SHARED_CREATE ->
                baseBytes(operation) + ROOM_OVERHEAD_BYTES;
            // An item can occupy a slot in two trees, whose pages are only partly filled.
            case OperationType.COLLECTION ->
                CollectionVerb.of(operation).removes() ? 0 : COLLECTION_GROWTH_FACTOR * baseBytes(operation);
            // The argument is the offset, up to which the string may have to be zero-padded.
            case OperationType.SET_RANGE ->
                baseBytes(operation) + Math.clamp(EncodedOperation.argument(operation), 0, Integer.MAX_VALUE);
            case OperationType.QUEUE_PUBLISH ->
                EncodedOperation.valueLength(operation)
                        + (long) QueueOperationCodec.messageCount(operation)
                                * (isExtended(operation) ? KEYED_MESSAGE_OVERHEAD_BYTES : MESSAGE_OVERHEAD_BYTES);
            case OperationType.QUEUE_ADOPT ->
                QueueOperationCodec.isImport(operation)
                        ? baseBytes(operation)
                                + (long) QueueOperationCodec.importedCount(operation) * KEYED_MESSAGE_OVERHEAD_BYTES
                        : 0;
            case OperationType.QUEUE_EXTEND ->
                isExtended(operation) && EncodedOperation.valueLength(operation) > SMALL_REPORT_BYTES_MAX
                        ? baseBytes(operation)
                        : 0;
            default -> needsNoMemory(type) ? 0 : baseBytes(operation);
        };
    }

    private static boolean isExtended(long operation) {
        return EncodedOperation.hasFlag(operation, OperationFlags.EXTENDED);
    }

    private static long baseBytes(long operation) {
        return EncodedOperation.keyLength(operation)
                + (long) EncodedOperation.valueLength(operation)
                + ENTRY_OVERHEAD_BYTES;
    }
}
