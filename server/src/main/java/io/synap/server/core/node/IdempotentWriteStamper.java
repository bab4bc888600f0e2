package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.IdempotencyHeader;
import io.synap.protocol.operation.IdempotencyLimits;
import io.synap.protocol.operation.OperationFlags;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import org.jspecify.annotations.Nullable;

/** Stamps an accessor's operations with their session, for deduplication. Confined to the thread of that accessor. */
final class IdempotentWriteStamper {
    private static final int KEPT_BYTES_MAX = 1024 * 1024;

    /** The sessions that a shard accepts even if the heap is full, so that clients can connect and remove something. */
    private static final int SESSIONS_MIN = 256;

    private final DataNode node;
    private final NativeBuffer scratch = new NativeBuffer(512);
    private final OperationBatch batch = new OperationBatch();
    private @Nullable IdempotencySequencer call;

    IdempotentWriteStamper(DataNode node) {
        this.node = node;
    }

    /** @param usedShards those of the request that ends */
    void within(@Nullable IdempotencySequencer request, long usedShards) {
        if (call != null) {
            call.addUsedShards(usedShards);
            scratch.shrinkTo(KEPT_BYTES_MAX);
            batch.clear();
        }
        call = request;
    }

    /** The operation to execute: the same one, or a copy with the session's data that is valid until the next call. */
    long stamped(long operation) {
        IdempotencySequencer request = call;
        if (request == null) {
            return operation;
        }
        long target = scratch.ensure(EncodedOperation.length(operation) + (long) IdempotencyHeader.BYTES, 0);
        request.stamp(operation, target);
        return target;
    }

    /** As {@link #stamped(long)}, for operations that are executed as one. */
    OperationBatch stamped(OperationBatch operations) {
        IdempotencySequencer request = call;
        if (request == null) {
            return operations;
        }
        request.ensureParts(operations.count());
        batch.clear();
        for (int i = 0; i < operations.count(); i++) {
            long operation = operations.operation(i);
            request.stamp(
                    operation, batch.reserve(EncodedOperation.length(operation) + (long) IdempotencyHeader.BYTES));
        }
        return batch;
    }

    /** Makes sure that an operation fits. A repeated one always does, because it adds nothing. */
    void admit(WriteAdmissionControl admission, long operation, long stamped, ShardAccessor access) {
        if (call != null
                && !access.transaction.hasWritten()
                && lacksHeap(node.shardOf(stamped))
                && requestStatus(stamped, access) == RequestStatus.TOO_MANY) {
            throw refusal(RequestStatus.TOO_MANY, stamped);
        }
        try {
            admission.admit(operation, access);
        } catch (SynapException full) {
            if (requestStatus(stamped, access) != RequestStatus.DONE) {
                throw full;
            }
        }
    }

    /**
     * As {@link #admit(WriteAdmissionControl, long, long, ShardAccessor)}, for operations that are executed as one; either all are
     * repeated or none.
     */
    void admit(
            WriteAdmissionControl admission,
            OperationBatch operations,
            OperationBatch stamped,
            int condition,
            ShardAccessor access) {
        try {
            admission.admit(operations, condition, access);
        } catch (SynapException full) {
            if (operations.count() == 0 || requestStatus(stamped.operation(0), access) != RequestStatus.DONE) {
                throw full;
            }
        }
    }

    /** @throws SynapException if the operation's number belongs to another command, which an outcome has no message for */
    void ensureNotReused(long operation, ShardAccessor access) {
        if (requestStatus(operation, access) == RequestStatus.ANOTHER) {
            throw refusal(RequestStatus.ANOTHER, operation);
        }
    }

    /** See {@link ShardBatchWriter#admitSession}. */
    void admitSession(long shards, ShardAccessor access) {
        if (call == null || shards == 0) {
            return;
        }
        long probe = access.lateAttempts().probe(call);
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            if (lockedStatus(node.shard(Long.numberOfTrailingZeros(rest)), probe) == RequestStatus.TOO_MANY) {
                throw refusal(RequestStatus.TOO_MANY, probe);
            }
        }
    }

    /** Locks the operation's shard. */
    private RequestStatus requestStatus(long operation, ShardAccessor access) {
        if (!EncodedOperation.has(operation, OperationFlags.IN_SESSION)) {
            return RequestStatus.NEW;
        }
        Shard shard = node.shardOf(operation);
        access.acquire(shard);
        try {
            return lockedStatus(shard, operation);
        } finally {
            shard.unlock();
        }
    }

    /** Called when a locked shard has executed or answered an operation. */
    void executed(Shard shard, long operation, OperationOutcome outcome, ShardAccessor access) {
        IdempotencySequencer request = call;
        if (request != null && EncodedOperation.has(operation, OperationFlags.IN_SESSION)) {
            request.markDecided();
            access.lateAttempts().rememberNoOp(request, shard, operation, outcome);
        }
    }

    /** Remembers that the condition of a batch has failed. Its shards must be locked. */
    void skipped(OperationBatch operations, ShardAccessor access) {
        if (call != null && access.lateAttempts().remembersNoOps(call)) {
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
        if (call == null || operations.count() == 0) {
            return false;
        }
        long first = operations.operation(0);
        Shard shard = node.shardOf(first);
        if (!shard.sessions().remembersNoOp(first)) {
            return false;
        }
        ErrorCode error =
                access.writeTo(shard.index(), first, ShardAccessor.noSink()).rejection();
        if (error != null) {
            throw new SynapException(error);
        }
        return true;
    }

    /**
     * Whether operations that are executed as one were executed before. Their shards must be locked.
     *
     * @throws SynapException if a shard would refuse its part; then none may be executed
     */
    boolean isRepeat(OperationBatch operations) {
        if (call == null) {
            return false;
        }
        @Nullable SynapException refused = null;
        for (int i = 0; i < operations.count(); i++) {
            long operation = operations.operation(i);
            RequestStatus standing = lockedStatus(node.shardOf(operation), operation);
            if (standing == RequestStatus.DONE) {
                // They are one record of the log, so all were executed if one was.
                node.shardOf(operation).sessions().countRepeat();
                return true;
            }
            refused = standing == RequestStatus.NEW ? refused : refusal(standing, operation);
        }
        if (refused != null) {
            throw refused;
        }
        return false;
    }

    /** The status of an operation with IN_SESSION in a locked shard. The engine cannot check the heap, because replay would differ. */
    static RequestStatus lockedStatus(Shard shard, long operation) {
        return lacksHeap(shard) && !shard.sessions().hasSessionOf(operation)
                ? RequestStatus.TOO_MANY
                : shard.sessions().requestStatus(operation);
    }

    private static boolean lacksHeap(Shard shard) {
        return shard.sessions().count() >= SESSIONS_MIN && RetainedHeapLimit.isReserveUsedUp();
    }

    /** The error for a request that violates a rule of sessions. */
    static SynapException refusal(RequestStatus standing, long operation) {
        String request = "number " + IdempotencyHeader.number(operation) + " of this session ";
        return switch (standing) {
            case ANOTHER ->
                new SynapException(
                        ErrorCode.INVALID_ARGUMENT,
                        request + "was used for another command before; every request needs a new number");
            case PASSED ->
                new SynapException(
                        ErrorCode.SESSION_NUMBER_PASSED,
                        request + "is no longer remembered, and may have been executed: it is below 'answered_below', "
                                + IdempotencyLimits.WINDOW
                                + " or more below the highest, or newer results took its place");
            case TOO_MANY -> LimitHitCounter.SESSIONS.refuses(new SynapException(ErrorCode.TOO_MANY_SESSIONS));
            case NEW, DONE -> throw new IllegalArgumentException("it is not refused");
        };
    }

    /** Makes sure that no session is active, for commands that cannot be repeated. */
    void ensureNone() {
        if (call != null) {
            throw new IllegalStateException("a command that reads before it writes was let into a session");
        }
    }
}
