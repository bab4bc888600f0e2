package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.IdempotencyHeader;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.ShardControlOperation;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an attempt of a request from taking effect after another attempt was answered. Confined to the thread of its accessor.
 *
 * <p>A session remembers every change by itself. This class logs the rest: the outcome of a numbered request that changed nothing,
 * and the highest attempt of an idempotent write. Each record is a REMEMBER operation in the shard of the request, so it is
 * replicated, restored and migrated with the data that it protects.
 */
public final class LateAttemptGuard {
    private final DataNode node;
    private final ShardAccessor access;
    private final WriteAdmissionControl admission;
    private final OperationOutcome outcome = new OperationOutcome();
    private final NativeBuffer buffer = new NativeBuffer(EncodedOperation.PREFIX_BYTES_MAX);

    /** Null unless the present command is a write with a retry ID. */
    private @Nullable RequestAttempt fenced;

    LateAttemptGuard(DataNode node, ShardAccessor access, WriteAdmissionControl admission) {
        this.node = node;
        this.access = access;
        this.admission = admission;
    }

    /**
     * Whether the request is remembered even if it changes nothing. On a full disk only a retry is, because clients that poll would use up
     * the space that is reserved for deletes.
     */
    public boolean remembersNoOps(IdempotencySequencer request) {
        return !request.forgetsNoOps()
                && (request.isRetry() || admission.hasDiskSpace())
                && access.mayUseLevel(FeatureLevel.REMEMBERED_NO_OPS);
    }

    /** Remembers the operation that a locked shard has just executed, if it changed nothing. */
    void rememberNoOp(IdempotencySequencer request, Shard shard, long operation, OperationOutcome result) {
        ErrorCode rejection = result.rejection();
        if (!result.applied() && remembersNoOps(request) && (rejection == null || !rejection.retryIsSafe())) {
            long record = shard.sessions().noOpRecord(operation, result);
            if (record != 0) {
                log(shard, record);
            }
        }
    }

    /** Remembers that an operation of a locked shard is not executed. Without an error, the condition of its batch has failed. */
    void rememberSkipped(Shard shard, long operation, @Nullable ErrorCode error) {
        outcome.clear();
        if (error != null) {
            outcome.rejected(error, 0);
        }
        log(shard, shard.sessions().refusalRecord(operation, outcome));
    }

    /**
     * Remembers the error of a request that was rejected before its first operation, in each shard that it has read.
     *
     * @throws SynapException RESULT_FORGOTTEN if another attempt was executed, or the reason why nothing can be remembered
     */
    public void rememberRejection(IdempotencySequencer request, ErrorCode error) {
        long shards = request.undecidedShards();
        if (shards == 0 || error.kind() != ErrorCode.Kind.REJECTED || !remembersNoOps(request)) {
            return;
        }
        access.ensureServing();
        long probe = probe(request);
        access.begin(shards);
        try {
            for (long rest = shards; rest != 0; rest &= rest - 1) {
                rememberRejection(node.shard(Long.numberOfTrailingZeros(rest)), probe, error);
            }
        } finally {
            access.commit();
        }
    }

    private void rememberRejection(Shard shard, long probe, ErrorCode error) {
        RequestStatus status = IdempotentWriteStamper.lockedStatus(shard, probe);
        switch (status) {
            case NEW -> rememberSkipped(shard, probe, error);
            case PASSED, TOO_MANY -> throw IdempotentWriteStamper.refusal(status, probe);
            case DONE, ANOTHER -> {
                if (!shard.sessions().remembersNoOp(probe)) {
                    throw new SynapException(
                            ErrorCode.RESULT_FORGOTTEN, "another attempt of this request was executed");
                }
            }
        }
    }

    /** Fences the earlier attempts of the present command in each shard that it uses; null ends that. */
    public void fence(@Nullable RequestAttempt attempt) {
        fenced = attempt;
    }

    /** Passes the fence in the first shard of this group, for a command that writes on another thread. */
    public void fenceAtStart(RequestAttempt attempt) {
        long first = Long.lowestOneBit(node.groups().served());
        // The shard does not count as used, so that the command can still be forwarded to another group.
        access.lockAny(first);
        fenced = attempt;
        try {
            passFence(first & node.groups().served());
        } finally {
            fenced = null;
            access.commit();
        }
    }

    /**
     * Passes the fence in a set of locked shards. The retry ID is stored as a session, and the attempt as its highest number.
     *
     * @throws SynapException SESSION_NUMBER_PASSED if a later attempt has passed it before
     */
    void passFence(long shards) {
        RequestAttempt attempt = fenced;
        for (long rest = shards; attempt != null && rest != 0; rest &= rest - 1) {
            Shard shard = node.shard(Long.numberOfTrailingZeros(rest));
            if (shard.sessions().hasExecutedAfter(attempt.retryId(), attempt.number())) {
                throw new SynapException(
                        ErrorCode.SESSION_NUMBER_PASSED, "a later attempt of this request has arrived before");
            }
            if (!attempt.isFirst() && access.mayUseLevel(FeatureLevel.REMEMBERED_NO_OPS)) {
                raiseFence(shard, attempt);
            }
        }
    }

    private void raiseFence(Shard shard, RequestAttempt attempt) {
        long record = probe(new IdempotencySequencer(attempt.retryId(), attempt.number(), attempt.number()));
        RequestStatus status = IdempotentWriteStamper.lockedStatus(shard, record);
        if (status == RequestStatus.NEW) {
            access.ensureServing();
            log(shard, record);
        } else if (status != RequestStatus.DONE) {
            throw IdempotentWriteStamper.refusal(status, record);
        }
    }

    /** An empty REMEMBER operation as the first part of the request. It is valid until the next call. */
    long probe(IdempotencySequencer request) {
        long target = buffer.ensure(EncodedOperation.PREFIX_BYTES_MAX, 0);
        var _ = OperationCodec.encode(
                new ShardControlOperation.Remember(0, Bytes.EMPTY), target + IdempotencyHeader.BYTES);
        request.stampWhole(target + IdempotencyHeader.BYTES, target);
        return target;
    }

    /** It has an outcome of its own, because the handler has not read that of the accessor yet. */
    private void log(Shard shard, long record) {
        node.ensureServing();
        access.ensureLevel(record);
        try {
            shard.apply(record, access.now(), outcome, OperationResultSink.NONE);
            shard.selectDatabase(access.database());
            if (!access.isInTransaction()) {
                access.append(shard, record, outcome);
            } else if (outcome.applied()) {
                access.transaction().add(shard, record, false);
            }
        } catch (Throwable fault) {
            throw node.fault(fault);
        }
    }
}
