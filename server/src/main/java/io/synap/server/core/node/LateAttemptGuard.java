package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a delayed attempt of a request from taking effect after the client has received the response to another
 * attempt. Confined to the thread of its accessor.
 *
 * <p>An idempotency session, in which the client numbers its requests, already records every change. This class logs
 * two remaining cases:
 *
 * <ul>
 * <li>The outcome of a numbered request that changed nothing. Otherwise a delayed duplicate of a DEL that found no key
 * could delete a later value.
 * <li>The highest attempt number of a write outside a session, whose attempts share a retry ID. This number is the
 * <em>fence</em>: lower attempts are refused.
 * </ul>
 *
 * <p>Each record is a REMEMBER operation in the shard of the request, so it is replicated, restored and migrated with
 * the data that it protects. Operations are passed as native addresses, and sets of shards as bit masks.
 */
public final class LateAttemptGuard {
    private final DataNode node;
    private final ShardAccessor access;
    private final WriteAdmissionControl admission;
    private final OperationOutcome outcome = new OperationOutcome();
    private final NativeBuffer buffer = new NativeBuffer(EncodedOperation.PREFIX_BYTES_MAX);

    /** The attempt of the current command if it is a write with a retry ID; otherwise null. */
    private @Nullable RequestAttempt currentAttempt;

    LateAttemptGuard(DataNode node, ShardAccessor access, WriteAdmissionControl admission) {
        this.node = node;
        this.access = access;
        this.admission = admission;
    }

    /**
     * Whether the request is recorded even if it changes nothing. On a full disk only retries are recorded, because
     * polling clients would use up the space that is reserved for deletes.
     */
    public boolean remembersNoOps(IdempotencySequencer session) {
        return !session.forgetsNoOps() && (session.isRetry() || admission.hasDiskSpace());
    }

    /** Remembers the operation that a locked shard has just executed, if it changed nothing. */
    void rememberNoOp(IdempotencySequencer session, Shard shard, long operation, OperationOutcome result) {
        ErrorCode rejection = result.rejection();
        // A retryable rejection is not recorded, because a later attempt must be able to succeed.
        if (!result.applied() && remembersNoOps(session) && (rejection == null || !rejection.retryIsSafe())) {
            long rememberOperation = shard.sessions().encodeNoOpRecord(operation, result);
            if (rememberOperation != 0) {
                applyAndLog(shard, rememberOperation);
            }
        }
    }

    /**
     * Records that an operation of a locked shard was not executed. A null error means that the condition of its batch
     * failed.
     */
    void rememberSkipped(Shard shard, long operation, @Nullable ErrorCode error) {
        outcome.clear();
        if (error != null) {
            outcome.markRejected(error, 0);
        }
        applyAndLog(shard, shard.sessions().encodeRefusalRecord(operation, outcome));
    }

    /**
     * Remembers the error of a request that was rejected before its first operation, in each shard that it has read.
     *
     * @throws SynapException RESULT_FORGOTTEN if another attempt was executed, or the reason why nothing can be remembered
     */
    public void rememberRejection(IdempotencySequencer session, ErrorCode error) {
        long shards = session.undecidedShards();
        if (shards == 0 || error.kind() != ErrorCode.Kind.REJECTED || !remembersNoOps(session)) {
            return;
        }
        access.requireCanLogWrite();
        long probe = probe(session);
        access.begin(shards);
        try {
            for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
                rememberRejectionInShard(node.shard(Long.numberOfTrailingZeros(remaining)), probe, error);
            }
        } finally {
            access.commit();
        }
    }

    private void rememberRejectionInShard(Shard shard, long probe, ErrorCode error) {
        RequestStatus status = IdempotentWriteStamper.statusInLockedShard(shard, probe);
        switch (status) {
            case NEW -> rememberSkipped(shard, probe, error);
            case OUT_OF_WINDOW, TOO_MANY_SESSIONS -> throw IdempotentWriteStamper.refusal(status, probe);
            case DONE, TYPE_MISMATCH -> {
                // Another attempt is already recorded. If it changed data, reporting this rejection would wrongly tell
                // the client that nothing happened.
                if (!shard.sessions().hasNoOpResult(probe)) {
                    throw new SynapException(
                            ErrorCode.RESULT_FORGOTTEN, "another attempt of this request was executed");
                }
            }
        }
    }

    /** Sets the attempt whose fence is checked in each shard that the current command uses; null clears it. */
    public void setFencedAttempt(@Nullable RequestAttempt attempt) {
        currentAttempt = attempt;
    }

    /**
     * Checks and raises the fence up front, in this group's first shard, for a command that writes on another thread.
     */
    public void fenceAtStart(RequestAttempt attempt) {
        long firstShardMask = Long.lowestOneBit(node.groups().servedShards());
        // Unlike begin(), lockAny() does not mark the shard as used, so the command can still be forwarded to another
        // shard group.
        access.beginWithoutOwnershipCheck(firstShardMask);
        currentAttempt = attempt;
        try {
            checkFence(firstShardMask & node.groups().servedShards());
        } finally {
            currentAttempt = null;
            access.commit();
        }
    }

    /**
     * Checks the fence in a set of locked shards, and raises it for a retry. The retry ID is stored as a session, with
     * the attempt as its highest request number.
     *
     * @throws SynapException SESSION_NUMBER_PASSED if a later attempt has already arrived
     */
    void checkFence(long shards) {
        RequestAttempt attempt = currentAttempt;
        for (long remaining = shards; attempt != null && remaining != 0; remaining &= remaining - 1) {
            Shard shard = node.shard(Long.numberOfTrailingZeros(remaining));
            if (shard.sessions().hasExecutedAfter(attempt.retryId(), attempt.number())) {
                throw new SynapException(
                        ErrorCode.SESSION_NUMBER_PASSED, "a later attempt of this request has already arrived");
            }
            // A fence must survive a rollback, so it cannot follow a reversible write. A shard that is written before
            // its check holds only the exclusive groups of a room, and the room's shard has the fence.
            if (!attempt.isFirst() && !shard.hasOpenJournal()) {
                raiseFence(shard, attempt);
            }
        }
    }

    private void raiseFence(Shard shard, RequestAttempt attempt) {
        // Store the fence as a pseudo session: the retry ID is the session ID, and the attempt number is the request
        // number.
        long rememberOperation = probe(new IdempotencySequencer(attempt.retryId(), attempt.number(), attempt.number()));
        RequestStatus status = IdempotentWriteStamper.statusInLockedShard(shard, rememberOperation);
        if (status == RequestStatus.NEW) {
            access.requireCanLogWrite();
            applyAndLog(shard, rememberOperation);
        } else if (status != RequestStatus.DONE) {
            throw IdempotentWriteStamper.refusal(status, rememberOperation);
        }
    }

    /**
     * Encodes an empty REMEMBER operation, stamped as the request's first operation. It is valid until the next call.
     */
    long probe(IdempotencySequencer session) {
        session.ensureInOrder();
        long target = buffer.ensureCapacity(EncodedOperation.PREFIX_BYTES_MAX, 0);
        var _ = OperationCodec.encode(
                new ShardControlOperation.CacheReply(0, Bytes.EMPTY), target + IdempotencyHeader.BYTES);
        session.stampWhole(target + IdempotencyHeader.BYTES, target);
        return target;
    }

    /**
     * Applies and logs a REMEMBER operation. It uses a separate outcome, because the handler has not yet read the
     * accessor's outcome.
     */
    private void applyAndLog(Shard shard, long rememberOperation) {
        node.requireWritableRole();
        try {
            shard.apply(rememberOperation, access.now(), outcome, OperationResultSink.NONE);
            shard.selectDatabase(access.database());
            if (!access.isInTransaction()) {
                access.logIfApplied(shard, rememberOperation, outcome);
            } else if (outcome.applied()) {
                access.transaction().addToLogRecord(shard, rememberOperation, /* isMemoryStable= */ false);
            }
        } catch (Throwable e) {
            throw node.failStop(e);
        }
    }
}
