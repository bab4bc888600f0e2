package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import org.jspecify.annotations.Nullable;

/**
 * Stamps an accessor's operations with the idempotency header (session ID and request number) of the current request,
 * so that shards can deduplicate retries. Operations are passed as native addresses. Confined to the thread of that
 * accessor.
 */
final class IdempotentWriteStamper {
    private static final int SCRATCH_RETAINED_BYTES_MAX = 1024 * 1024;

    /**
     * The number of sessions that a shard accepts even if the heap is full, so that clients can still connect and
     * delete data.
     */
    private static final int SESSIONS_MIN = 256;

    private final DataNode node;
    private final NativeBuffer scratch = new NativeBuffer(512);
    private final OperationBatch batch = new OperationBatch();
    private @Nullable IdempotencySequencer currentRequest;

    IdempotentWriteStamper(DataNode node) {
        this.node = node;
    }

    /**
     * Ends the current request and starts the given one, if any.
     *
     * @param usedShards the shards that the ending request has used
     */
    void switchRequest(@Nullable IdempotencySequencer session, long usedShards) {
        if (currentRequest != null) {
            currentRequest.addUsedShards(usedShards);
            scratch.releaseIfLargerThan(SCRATCH_RETAINED_BYTES_MAX);
            batch.clear();
        }
        currentRequest = session;
    }

    /**
     * Returns the operation to execute: the original outside a session, otherwise a stamped copy that is valid until
     * the next call.
     */
    long stampIfInSession(long operation) {
        IdempotencySequencer session = currentRequest;
        if (session == null) {
            return operation;
        }
        long target = scratch.ensureCapacity(EncodedOperation.length(operation) + (long) IdempotencyHeader.BYTES, 0);
        session.stamp(operation, target);
        return target;
    }

    /** Like {@link #stampIfInSession(long)}, for an atomic batch. */
    OperationBatch stampIfInSession(OperationBatch operations) {
        IdempotencySequencer session = currentRequest;
        if (session == null) {
            return operations;
        }
        session.ensureOperationCapacity(operations.count());
        batch.clear();
        for (int i = 0; i < operations.count(); i++) {
            long operation = operations.operation(i);
            session.stamp(
                    operation, batch.reserve(EncodedOperation.length(operation) + (long) IdempotencyHeader.BYTES));
        }
        return batch;
    }

    /**
     * Applies admission control to an operation. A duplicate is always admitted, because it stores nothing.
     *
     * @param operation the original operation
     * @param stamped its copy with the idempotency header
     */
    void admit(WriteAdmissionControl admission, long operation, long stamped, ShardAccessor access) {
        // Refuse to open another session while the heap is full, but never in the middle of a transaction that has
        // written.
        if (currentRequest != null
                && !access.transaction.hasWritten()
                && lacksHeapForNewSession(node.shardOf(stamped))
                && lockAndReadStatus(stamped, access) == RequestStatus.TOO_MANY_SESSIONS) {
            throw refusal(RequestStatus.TOO_MANY_SESSIONS, stamped);
        }
        try {
            admission.admit(operation, access);
        } catch (SynapException e) {
            if (lockAndReadStatus(stamped, access) != RequestStatus.DONE) {
                throw e;
            }
        }
    }

    /**
     * Like {@link #admit(WriteAdmissionControl, long, long, ShardAccessor)}, for an atomic batch; either all its
     * operations are duplicates or none is.
     */
    void admit(
            WriteAdmissionControl admission,
            OperationBatch operations,
            OperationBatch stamped,
            int condition,
            ShardAccessor access) {
        try {
            admission.admit(operations, condition, access);
        } catch (SynapException e) {
            if (operations.count() == 0 || lockAndReadStatus(stamped.operation(0), access) != RequestStatus.DONE) {
                throw e;
            }
        }
    }

    /**
     * Reports a reused request number with a detailed message, which an {@link OperationOutcome} cannot carry.
     *
     * @throws SynapException if the operation's number was used for another command
     */
    void checkRequestNumberNotReused(long operation, ShardAccessor access) {
        if (lockAndReadStatus(operation, access) == RequestStatus.TYPE_MISMATCH) {
            throw refusal(RequestStatus.TYPE_MISMATCH, operation);
        }
    }

    /**
     * Throws TOO_MANY_SESSIONS if any of these locked shards (a bit mask) cannot accept the current request's session.
     */
    void checkSessionCapacity(long shards, ShardAccessor access) {
        if (currentRequest == null || shards == 0) {
            return;
        }
        // The probe is an empty stamped operation that serves only to look up the request.
        long probe = access.lateAttempts().probe(currentRequest);
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            if (statusInLockedShard(node.shard(Long.numberOfTrailingZeros(remaining)), probe)
                    == RequestStatus.TOO_MANY_SESSIONS) {
                throw refusal(RequestStatus.TOO_MANY_SESSIONS, probe);
            }
        }
    }

    /** Returns the operation's status in its session, locking its shard to read it. */
    private RequestStatus lockAndReadStatus(long operation, ShardAccessor access) {
        if (!EncodedOperation.hasFlag(operation, OperationFlags.IN_SESSION)) {
            return RequestStatus.NEW;
        }
        Shard shard = node.shardOf(operation);
        access.lockShard(shard);
        try {
            return statusInLockedShard(shard, operation);
        } finally {
            shard.unlock();
        }
    }

    /** Called when a locked shard has executed an operation, or returned its stored result. */
    void onExecuted(Shard shard, long operation, OperationOutcome outcome, ShardAccessor access) {
        IdempotencySequencer session = currentRequest;
        if (session != null && EncodedOperation.hasFlag(operation, OperationFlags.IN_SESSION)) {
            session.markOutcomeRecorded();
            access.lateAttempts().rememberNoOp(session, shard, operation, outcome);
        }
    }

    /**
     * Records in the session that a conditional batch (such as MSETNX) was skipped, so that a retry is skipped too. Its
     * shards must be locked.
     */
    void rememberSkipped(OperationBatch operations, ShardAccessor access) {
        if (currentRequest != null && access.lateAttempts().remembersNoOps(currentRequest)) {
            long first = operations.operation(0);
            access.lateAttempts().rememberSkipped(node.shardOf(first), first, null);
        }
    }

    /**
     * Whether the condition of a batch has failed in another attempt. Its shards must be locked.
     *
     * @throws SynapException the error of that attempt
     */
    boolean wasSkipped(OperationBatch operations, ShardAccessor access) {
        if (currentRequest == null || operations.count() == 0) {
            return false;
        }
        long first = operations.operation(0);
        Shard shard = node.shardOf(first);
        if (!shard.sessions().hasNoOpResult(first)) {
            return false;
        }
        // The operation is a duplicate, so this write changes nothing and only returns the stored outcome.
        ErrorCode error = access.writeWithoutAdmission(shard.index(), first, ShardAccessor.noSink())
                .rejection();
        if (error != null) {
            throw new SynapException(error);
        }
        return true;
    }

    /**
     * Whether an atomic batch was already executed. Its shards must be locked.
     *
     * @throws SynapException if a shard would refuse its part; then no part may be executed
     */
    boolean checkBatchAndDetectDuplicate(OperationBatch operations) {
        if (currentRequest == null) {
            return false;
        }
        @Nullable SynapException error = null;
        for (int i = 0; i < operations.count(); i++) {
            long operation = operations.operation(i);
            RequestStatus status = statusInLockedShard(node.shardOf(operation), operation);
            if (status == RequestStatus.DONE) {
                // The batch is one log record, so if one operation was executed, all were.
                node.shardOf(operation).sessions().countRetry();
                return true;
            }
            error = status == RequestStatus.NEW ? error : refusal(status, operation);
        }
        if (error != null) {
            throw error;
        }
        return false;
    }

    /**
     * Returns the status of an IN_SESSION operation in a locked shard. The heap limit is checked here, because a check
     * in the engine would make replay nondeterministic.
     */
    static RequestStatus statusInLockedShard(Shard shard, long operation) {
        return lacksHeapForNewSession(shard) && !shard.sessions().hasSessionOf(operation)
                ? RequestStatus.TOO_MANY_SESSIONS
                : shard.sessions().lookUpRequestStatus(operation);
    }

    private static boolean lacksHeapForNewSession(Shard shard) {
        return shard.sessions().count() >= SESSIONS_MIN && RetainedHeapLimit.isReserveUsedUp();
    }

    /** The error for a request that violates a rule of sessions. */
    static SynapException refusal(RequestStatus status, long operation) {
        String request = "number " + IdempotencyHeader.requestNumber(operation) + " of this session ";
        return switch (status) {
            case TYPE_MISMATCH ->
                new SynapException(
                        ErrorCode.INVALID_ARGUMENT,
                        request + "was used for another command before; every request needs a new number");
            case OUT_OF_WINDOW ->
                new SynapException(
                        ErrorCode.SESSION_NUMBER_PASSED,
                        request + "is no longer remembered, and may have been executed: it is below 'answered_below', "
                                + IdempotencyLimits.WINDOW
                                + " or more below the highest, or newer results took its place");
            case TOO_MANY_SESSIONS ->
                LimitHitCounter.SESSIONS.recordRefusal(new SynapException(ErrorCode.TOO_MANY_SESSIONS));
            case NEW, DONE -> throw new IllegalArgumentException("this status is not a refusal");
        };
    }

    /** Asserts that no session is active, for commands that cannot be deduplicated. */
    void assertNoSession() {
        if (currentRequest != null) {
            throw new IllegalStateException(
                    "a command that reads before it writes must not run in an idempotency session");
        }
    }
}
