package io.synap.server.core.node;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.server.core.notify.KeyspaceEventType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a batch of operations, or one operation on many shards, atomically as one log record. Confined to the thread
 * of its accessor.
 *
 * <p>An operation is passed as the native address of its encoding, and a set of shards as a bit mask. To admit a write
 * is to check that memory and disk have space for it. A room is a stream; Redis clients see it as a key, so a key write
 * can replace it.
 */
public final class ShardBatchWriter {
    private final DataNode node;
    private final ShardAccessor access;
    private final WriteAdmissionControl admission;
    private final IdempotentWriteStamper idempotencyStamper;

    ShardBatchWriter(
            DataNode node,
            ShardAccessor access,
            WriteAdmissionControl admission,
            IdempotentWriteStamper idempotencyStamper) {
        this.node = node;
        this.access = access;
        this.admission = admission;
        this.idempotencyStamper = idempotencyStamper;
    }

    /**
     * Executes a batch atomically: all its shards are locked in order, and it is logged as one record.
     *
     * @param condition IF_ABSENT or IF_PRESENT of {@link OperationFlags} if that must hold for all keys; otherwise 0
     * @return whether the operations were executed
     */
    public boolean writeAll(OperationBatch operations, int condition) {
        node.requireWritableRole();
        access.requireLogSpace();
        access.requireShardsServed(operations.shards());
        prepareOperations(operations);
        // In an idempotency session, use a copy whose operations carry the session ID and request number.
        OperationBatch batch = idempotencyStamper.stampIfInSession(operations);
        idempotencyStamper.admit(admission, operations, batch, condition, access);
        long shards = batch.shards();
        access.begin(shards);
        try {
            // If the condition failed in an earlier attempt of this request, the retry gets the same result.
            if (idempotencyStamper.wasSkipped(batch, access)) {
                return false;
            }
            if (idempotencyStamper.checkBatchAndDetectDuplicate(batch)) {
                // An earlier attempt has executed the batch. The reply must still wait until that write is durable.
                access.walPositions.adoptShardPosition(Long.numberOfTrailingZeros(shards));
                return true;
            }
            if (batch.violates(condition, access::existsLocked)) {
                idempotencyStamper.rememberSkipped(batch, access);
                return false;
            }
            ensureValuesFit(batch);
            access.rooms().removeConflictingRooms(batch);
            // An outermost transaction commits before the batch's memory is reused, so its operations need not be
            // copied.
            applyAll(batch, access.transaction().depth == 1);
            return true;
        } finally {
            access.commit();
        }
    }

    /** @throws SynapException TOO_MANY_SESSIONS if one of these locked shards would refuse the session of the request */
    public void admitSession(long shards) {
        idempotencyStamper.checkSessionCapacity(shards, access);
    }

    /** @throws SynapException LIMIT_REACHED if the log record of the current transaction cannot take these operations */
    public void requireRecordCapacity(int operations, long bytes) {
        access.transaction().requireRecordCapacity(operations, bytes);
    }

    /** Prepares the operations, and checks that memory and disk have space for them. */
    public void admit(OperationBatch batch) {
        prepareOperations(batch);
        admission.admit(batch, 0, access);
    }

    /** Admits operations that create a room and fill it. A shard cannot calculate their growth, because the room does not exist yet. */
    public void admit(OperationBatch batch, long growthBytes) {
        admission.admitMessagingGrowth(growthBytes, batch.bytes(), access);
    }

    /**
     * Applies and logs operations whose shards are all locked by the accessor. The caller first rules out all rejections except
     * VALUE_TOO_LARGE, because a rejected operation is skipped.
     */
    public void applyLocked(OperationBatch batch) {
        applyLocked(batch, null);
    }

    /**
     * Like {@link #applyLocked(OperationBatch)}, but can first remove a room.
     *
     * @param replacedRoom the room to remove unless the batch is refused, or null; the caller checks the
     *     permissions
     */
    public void applyLocked(OperationBatch batch, @Nullable StreamRoom replacedRoom) {
        idempotencyStamper.assertNoSession();
        prepareOperations(batch);
        admission.requireDiskSpaceIfStoring(batch, access);
        access.transaction().locks.acquireMore(batch.shards());
        ensureValuesFit(batch);
        if (replacedRoom != null) {
            access.rooms()
                    .removeRoomsAndGroups(List.of(replacedRoom), OperationType.ROOM_DELETE, KeyspaceEventType.NONE);
        }
        access.rooms().removeConflictingRooms(batch);
        applyAll(batch, /* isMemoryStable= */ false);
    }

    /**
     * Checks all value sizes up front. Otherwise the engine would reject one operation and still apply the others, such
     * as the removal of a renamed key.
     */
    private void ensureValuesFit(OperationBatch batch) {
        for (int i = 0; i < batch.count(); i++) {
            ensureValueFits(batch.operation(i));
        }
    }

    /** Checks the value size of an operation whose shard is locked. */
    void ensureValueFits(long operation) {
        if (node.engine().exceedsValueLimit(operation)) {
            throw new SynapException(ErrorCode.VALUE_TOO_LARGE);
        }
    }

    /**
     * Applies a batch within the current transaction.
     *
     * @param isMemoryStable whether the batch's memory stays unchanged until the commit, so that it need not be
     *     copied
     */
    void applyAll(OperationBatch batch, boolean isMemoryStable) {
        node.requireWritableRole();
        access.requireShardsServed(batch.shards());
        for (int i = 0; i < batch.count(); i++) {
            access.transaction.ensureUndeliveredNotRemoved(batch.operation(i));
        }
        access.transaction().requireRecordCapacity(batch.count(), batch.bytes());
        // An expiry is not a change of the request that happens to meet the expired room.
        if (batch.count() > 0 && EncodedOperation.type(batch.operation(0)) != OperationType.ROOM_EXPIRED) {
            access.markChanged();
        }
        try {
            for (int i = 0; i < batch.count(); i++) {
                long operation = batch.operation(i);
                var _ = access.applyInTransaction(
                        node.shardOf(operation), operation, OperationResultSink.NONE, isMemoryStable);
            }
        } catch (Throwable e) {
            throw node.failStop(e);
        }
    }

    /** Removes all keys as one operation; returns how many there were. */
    public long flushAll(long flushOperation) {
        access.requireCanLogWrite();
        idempotencyStamper.assertNoSession();
        access.prepareOperation(flushOperation);
        long shards = lockServed();
        try {
            return applyToAll(flushOperation, shards);
        } finally {
            access.commit();
        }
    }

    /**
     * Runs an action while all shards are locked.
     *
     * @param operation an operation to execute afterwards on every served shard, atomically; 0 for none
     */
    void runWithAllShardsLocked(Runnable change, long operation) {
        // The bit mask -1 selects all shards.
        access.beginWithoutOwnershipCheck(-1L);
        try {
            change.run();
            if (operation != 0) {
                var _ = applyToAll(operation, node.groups().servedShards());
            }
        } finally {
            access.commit();
        }
        access.endBatch();
    }

    /** Applies an operation without a key to a set of shards, all of which are locked; returns the sum of the outcomes. */
    long applyToAll(long operation, long shards) {
        node.requireWritableRole();
        long sum = 0;
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            OperationOutcome outcome = access.applyInTransaction(
                    node.shard(Long.numberOfTrailingZeros(remaining)),
                    operation,
                    OperationResultSink.NONE,
                    /* isMemoryStable= */ false);
            if (outcome.applied()) {
                sum += outcome.number();
                access.markChanged();
            }
        }
        return sum;
    }

    /**
     * Like {@link ShardAccessor#begin}, for all shards that this group serves; returns them.
     *
     * @throws SynapException SHARD_MOVING if one of them is being migrated
     */
    public long lockServed() {
        long shards = node.groups().servedShards();
        access.beginWithoutOwnershipCheck(shards);
        if (shards == node.groups().servedShards() && !node.groups().isAnySuspended()) {
            return shards;
        }
        access.commit();
        throw new SynapException(ErrorCode.SHARD_MOVING);
    }

    /**
     * Sets the selected database and the keyspace event type in each operation, and checks that the cluster supports
     * it.
     */
    private void prepareOperations(OperationBatch batch) {
        for (int i = 0; i < batch.count(); i++) {
            access.prepareOperation(batch.operation(i));
        }
    }
}
