package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.CollectionVerb;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.QueueOperationCodec;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.limit.LimitHitCounter;
import org.jspecify.annotations.Nullable;

/**
 * Checks before an operation is appended whether memory and disk have space for it. To free memory it seals events,
 * and then evicts keys if the policy allows that. Confined to the thread of its accessor.
 *
 * <p>The size of an operation is first estimated by its encoded form. If that does not fit, its shard calculates by how
 * much the state would grow: not at all if the operation would be refused, little if it replaces something.
 *
 * <p>The memory use of the node is read once a batch, less often far below the limit, and the growth since then is added. Other event loops may
 * write at the same time, so the limit can be exceeded by a few hundred kilobytes.
 */
final class WriteAdmissionControl {
    /** The memory of an entry in addition to key and value: header, deadline, index slot, timer, rounding. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /** The maximum memory of a new room, with its first chunk or group. */
    private static final int ROOM_OVERHEAD_BYTES = 2048;
    /** The memory of a message in addition to its encoded form: header, index slot, timers, rounding. */
    private static final int MESSAGE_OVERHEAD_BYTES = 80;

    /**
     * The maximum number of evictions for a batch. An evicted key may be one that the batch replaces, so that the batch
     * then needs more.
     */
    private static final int ROUNDS_MAX = 4;

    /** The overcommit limit of all transactions together, if nothing can be evicted for them. */
    private static final long OVERCOMMIT_BYTES_MAX = 64L << 20;

    /** In Redis the error means that a script has written nothing. */
    private static final String MIDWAY =
            " Transactions and scripts have reached their overcommit limit; this one's earlier writes remain.";

    /** With this much free, the memory use is read once in the interval, because that takes as long as several commands. */
    private static final long PLENTY_BYTES = 256L << 20;

    private static final long READ_INTERVAL_NANOS = 1_000_000;

    /** The audit log may use a quarter of the reserve. Anyone can cause its events, so it leaves the rest for notifications and results. */
    private static final int AUDIT_RESERVE_DIVISOR = 4;

    private static final long NOTHING = Long.MIN_VALUE;

    private final @Nullable WriteAheadLog log;
    private final DataNode node;
    private final DataMemoryBudget budget;
    private final KeyEvictor eviction;
    /** The free memory in bytes; {@link #NOTHING} while the disk is full. */
    private long free = Long.MAX_VALUE;
    /** As {@link #free}, for everything except keys. */
    private long familiesFree = Long.MAX_VALUE;

    /** The maximum and the time at which the free memory was read. */
    private long maxBytesRead = -1;

    private long nanosRead;

    /** The bytes overcommitted since {@link #evictOvercommitted}. */
    private long overcommittedBytes;

    /** See {@link ShardAccessor#useAuditReserve}. */
    boolean usesAuditReserve;

    /** The current transaction of its accessor. */
    @Nullable
    ShardTransaction transaction;

    WriteAdmissionControl(DataNode node, KeyEvictor eviction) {
        this.log = node.log();
        this.node = node;
        this.budget = node.budget();
        this.eviction = eviction;
    }

    /** Starts a batch. */
    void tick() {
        if (Math.min(free, familiesFree) < PLENTY_BYTES
                || maxBytesRead != budget.maxBytes()
                || logCapacity() != LogCapacity.ENOUGH
                || (maxBytesRead != 0 && System.nanoTime() - nanosRead > READ_INTERVAL_NANOS)) {
            refresh();
        }
    }

    private void refresh() {
        maxBytesRead = budget.maxBytes();
        nanosRead = System.nanoTime();
        if (logCapacity() == LogCapacity.ENOUGH) {
            free = budget.freeBytes();
            familiesFree = budget.familiesFreeBytes(node.engine());
        } else {
            free = NOTHING;
        }
    }

    private LogCapacity logCapacity() {
        return log == null || hadDiskSpace() ? LogCapacity.ENOUGH : log.capacity();
    }

    private boolean hadDiskSpace() {
        return transaction != null && transaction.hadDiskSpace;
    }

    boolean hasDiskSpace() {
        return logCapacity() == LogCapacity.ENOUGH;
    }

    /** @throws SynapException DISK_FULL unless the disk has space for more than removals */
    void ensureDiskSpace() {
        if (!hasDiskSpace()) {
            throw LimitHitCounter.DISK.refuses(new SynapException(ErrorCode.DISK_FULL));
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
     * Admits operations that replace what they store, so that memory does not limit them.
     *
     * @throws SynapException DISK_FULL
     */
    void admitOnDisk(OperationBatch batch) {
        for (int i = 0; logCapacity() != LogCapacity.ENOUGH && i < batch.count(); i++) {
            if (need(batch.operation(i)) != 0) {
                ensureDiskSpace();
            }
        }
    }

    void admit(long operation, ShardAccessor access) {
        long need = need(operation);
        if (need == 0) {
            admitRemoval();
            return;
        }
        boolean ofKeys = isOfKeys(operation);
        if (!ofKeys) {
            node.history().admit(operation, access);
        }
        long overdraft = !ofKeys && ExtensionMemoryBudget.covers(operation) && logCapacity() == LogCapacity.ENOUGH
                ? budget.logs().admit(operation, node, eviction, access)
                : 0;
        if (!fits(need, ofKeys)) {
            need = Math.max(0, growth(operation, access));
            freeMemory(
                    need,
                    usesAuditReserve ? budget.logs().reserveBytes() / AUDIT_RESERVE_DIVISOR : overdraft,
                    ofKeys,
                    ofKeys ? EncodedOperation.key(operation) : 0,
                    EncodedOperation.keyLength(operation),
                    access);
        }
        admitted(need, EncodedOperation.length(operation));
    }

    /**
     * Admits operations that are executed as one.
     *
     * @param condition see {@link OperationBatch#violates}
     */
    void admit(OperationBatch batch, int condition, ShardAccessor access) {
        long need = 0;
        boolean ofKeys = true;
        for (int i = 0; i < batch.count(); i++) {
            need += need(batch.operation(i));
            ofKeys &= isOfKeys(batch.operation(i));
            node.history().admit(batch.operation(i), access);
        }
        if (need == 0) {
            admitRemoval();
            return;
        }
        if (!fits(need, ofKeys)) {
            need = growth(batch, condition, access);
            for (int round = 0; round < ROUNDS_MAX && !fits(need, ofKeys); round++) {
                freeMemory(need, 0, ofKeys, 0, 0, access);
                need = growth(batch, condition, access);
            }
        }
        admitted(need, batch.bytes());
    }

    /**
     * Admits an entry that grows by this size.
     *
     * @param spared a key that is not evicted for it
     */
    void admitEntry(long growth, long spared, int sparedLength, ShardAccessor access) {
        if (!fits(growth, true)) {
            freeMemory(growth, 0, true, spared, sparedLength, access);
        }
        admitted(growth, growth);
    }

    /**
     * Admits the first write of a script, after which the script may grow in any family. Half of the overcommit limit is kept for the
     * scripts that have begun, so that none stops between a removal and its insertion.
     */
    void admitScript() {
        ensureDiskSpace();
        if (fits(1, false)) {
            return;
        }
        refresh();
        if (free != NOTHING
                && budget.overcommitted(-Math.min(free, familiesFree)) > OVERCOMMIT_BYTES_MAX / 2
                && (familiesFree < 0 || -free > node.engine().evictableBytes(budget.effectivePolicy()))) {
            throw LimitHitCounter.MEMORY.refuses(new SynapException(
                    ErrorCode.OUT_OF_MEMORY,
                    "scripts have exceeded "
                            + (familiesFree < free ? "memory.messages_percent_max" : "memory.max")
                            + " by 32 MiB; delete data with commands, or with the flag allow-oom"));
        }
    }

    /** Admits growth of queues, rooms and topics. */
    void admitBytes(long bytes, long logBytes, ShardAccessor access) {
        if (!fits(bytes, false)) {
            freeMemory(bytes, 0, false, 0, 0, access);
        }
        admitted(bytes, logBytes);
    }

    /** Admits a group's read or claim in its locked shard, and may lower its count. See {@link DataMemoryBudget.GroupPressure}. */
    boolean admitsDelivery(Shard shard, long operation) {
        long period = fits(1, false) && !budget.groupPressure.isActive() ? 0 : budget.groupPressure.update(node);
        return period == 0 || shard.streams().throttle(operation, period);
    }

    /** Counts what a delivery has added. If that was not free, {@link #endBatch} seals and evicts for it. */
    void delivered(long bytes) {
        if (bytes > 0 && free != NOTHING) {
            overcommittedBytes += fits(bytes, false) ? 0 : bytes;
            free -= bytes;
            familiesFree -= bytes;
        }
    }

    void endBatch(ShardAccessor access) {
        evictOvercommitted(access);
        if (budget.groupPressure.isActive()) {
            var _ = budget.groupPressure.update(node);
        }
    }

    private boolean fits(long need, boolean ofKeys) {
        return need <= free && (ofKeys || need <= familiesFree);
    }

    private void admitted(long bytes, long logBytes) {
        if (log != null && !hadDiskSpace() && !log.hasDiskCapacity(logBytes)) {
            throw LimitHitCounter.DISK.refuses(new SynapException(ErrorCode.DISK_FULL));
        }
        free -= bytes;
        familiesFree -= bytes;
    }

    /**
     * Seals events and evicts keys for an operation. If the operation needs nothing, this may still bring memory back below its maximum.
     *
     * @param overdraft by how much the operation may exceed the limits if nothing can be evicted
     */
    private void freeMemory(
            long need, long overdraft, boolean ofKeys, long spared, int sparedLength, ShardAccessor access) {
        refreshUnlessDiskFull();
        if (node.history().canFreeMemory()) {
            sealFor(need, overdraft, ofKeys, access);
        }
        if (access.isInTransaction() && overcommits(need, ofKeys, access.transaction)) {
            free = Math.max(free, need);
            familiesFree = Math.max(familiesFree, need);
            return;
        }
        if (!ofKeys && need > 0 && need - overdraft > familiesFree) {
            throw LimitHitCounter.MESSAGES_MEMORY.refuses(new SynapException(
                    ErrorCode.OUT_OF_MEMORY, "queues, rooms and topics have reached memory.messages_percent_max"));
        }
        if (need > free
                && (access.isInTransaction() || !eviction.freeMemory(need, free, spared, sparedLength, access))
                && need > 0
                && need - overdraft > free) {
            if (!access.isInTransaction()) {
                eviction.ensureNotHeld(need - free);
            }
            throw LimitHitCounter.MEMORY.refuses(new SynapException(
                    ErrorCode.OUT_OF_MEMORY,
                    ErrorCode.OUT_OF_MEMORY.message() + (access.transaction.hasWritten() ? MIDWAY : "")));
        }
        if (overdraft > 0 && need > Math.min(free, familiesFree)) {
            budget.overdrawn(need);
        }
        free = Math.max(free, need);
    }

    /** Other threads seal and write at the same time, so the free memory is read again after each attempt. */
    private void sealFor(long need, long overdraft, boolean ofKeys, ShardAccessor access) {
        boolean hasSealed = true;
        while (hasSealed && !fits(need, ofKeys)) {
            long missing = need - (ofKeys ? free : Math.min(free, familiesFree));
            hasSealed = node.history().freeMemory(missing, need > 0 && missing > overdraft, access);
            refreshUnlessDiskFull();
        }
    }

    private void refreshUnlessDiskFull() {
        refresh();
        if (free == NOTHING) {
            throw LimitHitCounter.DISK.refuses(new SynapException(ErrorCode.DISK_FULL));
        }
    }

    /**
     * Whether a transaction may use memory that is not free. Nothing is evicted within a transaction, because its
     * commands rely on what they have read; {@link #evictOvercommitted} does that later. A transaction that has written or was admitted
     * continues, so that it does not stop halfway.
     */
    private boolean overcommits(long need, boolean ofKeys, ShardTransaction transaction) {
        if (fits(need, ofKeys)) {
            return false;
        }
        if ((!ofKeys && need > familiesFree) || need - free > node.engine().evictableBytes(budget.effectivePolicy())) {
            if (!(transaction.isPastFirstWrite() || transaction.isAdmitted || canSealFor(need))
                    || (need > 0
                            && budget.overcommitted(-Math.min(free, familiesFree)) + need > OVERCOMMIT_BYTES_MAX)) {
                return false;
            }
        } else if (transaction.overcommit > OVERCOMMIT_BYTES_MAX + node.transactionLimit.bytesMax()) {
            // The transaction's own keys count as evictable, and a short operation can create a large one.
            return false;
        }
        transaction.overcommit += need;
        overcommittedBytes += need;
        return true;
    }

    /** Whether sealing after the transaction frees the memory that it lacks. */
    private boolean canSealFor(long need) {
        return need - Math.min(free, familiesFree) <= OVERCOMMIT_BYTES_MAX
                && node.history().canFreeMemory();
    }

    /** Seals events and evicts keys for what transactions and deliveries have overcommitted. */
    private void evictOvercommitted(ShardAccessor access) {
        if (overcommittedBytes == 0 || access.isInTransaction()) {
            return;
        }
        long need = overcommittedBytes;
        overcommittedBytes = 0;
        refresh();
        try {
            if (free != NOTHING && node.history().freeMemory(-Math.min(free, familiesFree), false, access)) {
                refresh();
            }
            if (free < 0 && free != NOTHING) {
                eviction.freeOvercommitted(need, free + need, access);
            }
        } catch (SynapException refused) {
            // The log is full, or the node does not write any more. The next batch tries again.
            overcommittedBytes = need;
        }
    }

    private long growth(OperationBatch batch, int condition, ShardAccessor access) {
        if (batch.violates(condition, access::isPresent)) {
            return 0;
        }
        long growth = 0;
        for (int i = 0; i < batch.count(); i++) {
            growth += growth(batch.operation(i), access);
        }
        return Math.max(0, growth);
    }

    private long growth(long operation, ShardAccessor access) {
        Shard shard = node.shardOf(operation);
        access.acquire(shard);
        try {
            return shard.growth(operation, access.now());
        } finally {
            shard.unlock();
        }
    }

    private static boolean isOfKeys(long operation) {
        return OperationType.isOfKeys(EncodedOperation.type(operation));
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
                    // Pending events have their own check, admitsDelivery.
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
                    OperationType.QUEUE_EXTEND,
                    OperationType.QUEUE_REDRIVE,
                    OperationType.QUEUE_BEGIN_REDRIVE,
                    OperationType.QUEUE_END_REDRIVE,
                    OperationType.QUEUE_REMOVE,
                    OperationType.TOPIC_DELETE,
                    OperationType.TOPIC_GROUP_DELETE,
                    OperationType.TOPIC_GROUP_LEAVE,
                    OperationType.TOPIC_GROUP_HEARTBEAT,
                    OperationType.TOPIC_GROUP_COMMIT,
                    OperationType.TOPIC_GROUP_RESET,
                    OperationType.TOPIC_RESUME_SESSIONS,
                    // Records have their own limit, and an administrator must always be able to withdraw a permission.
                    OperationType.RECORD_PUT,
                    OperationType.RECORD_REMOVE -> true;
            default -> false;
        };
    }

    private static long need(long operation) {
        byte type = EncodedOperation.type(operation);
        return switch (type) {
            case OperationType.ROOM_CONFIGURE, OperationType.ROOM_APPEND, OperationType.SHARED_CREATE ->
                base(operation) + ROOM_OVERHEAD_BYTES;
            // Two trees, whose pages are not full, have a slot for each item.
            case OperationType.COLLECTION -> CollectionVerb.of(operation).removes() ? 0 : 4 * base(operation);
            case OperationType.SET_RANGE ->
                base(operation) + Math.clamp(EncodedOperation.argument(operation), 0, Integer.MAX_VALUE);
            case OperationType.QUEUE_PUBLISH ->
                EncodedOperation.valueLength(operation)
                        + (long) QueueOperationCodec.messageCount(operation) * MESSAGE_OVERHEAD_BYTES;
            default -> needsNoMemory(type) ? 0 : base(operation);
        };
    }

    private static long base(long operation) {
        return EncodedOperation.keyLength(operation)
                + (long) EncodedOperation.valueLength(operation)
                + ENTRY_OVERHEAD_BYTES;
    }
}
