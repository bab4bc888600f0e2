package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of one request in an idempotency session, which works like Kafka's idempotent producer: the client numbers
 * its requests, and each shard stores their results to deduplicate retries.
 *
 * <p>This class numbers the operations within the request. A retry executes the same operations in the same order, so
 * each gets the same number. Confined to its event loop; created each time the request's handler starts.
 */
public final class IdempotencySequencer {
    /** Some operations of a request, which one shard group executes. Their numbers ascend. */
    public record Subset(
            IdempotencySessionId session, long requestNumber, long answeredBelow, List<Integer> operations) {}

    private final IdempotencySessionId session;
    private final long requestNumber;
    private final long answeredBelow;
    private int operationCount;

    /** The numbers of the remaining operations of a {@link Subset}; none for a whole request. */
    private Iterator<Integer> subsetOperations = Collections.emptyIterator();
    /** The error for a retry that a later request has overtaken, see {@link #checkOrder}; otherwise null. */
    private @Nullable ErrorCode overtakenError;

    private boolean forgetsNoOps;
    private boolean retry;

    /** The shards that the handler has used; bit i is shard i. */
    private long usedShards;

    /** Whether an operation has reached its shard, which then stores the request's outcome for retries. */
    private boolean isOutcomeRecorded;

    /**
     * @param answeredBelow the client has received the responses of all requests below this number; 0 if unknown
     * @throws SynapException INVALID_ARGUMENT
     */
    public IdempotencySequencer(IdempotencySessionId session, long requestNumber, long answeredBelow) {
        if (session.isNone()) {
            throw invalid("a request with a number needs the ID of a session");
        }
        if (requestNumber < 1) {
            throw invalid("the number of a request must be from 1 to " + Long.MAX_VALUE);
        }
        if (answeredBelow < 0) {
            throw invalid("'answered_below' must not be negative");
        }
        if (answeredBelow > requestNumber) {
            throw invalid("request " + requestNumber + " is below 'answered_below', " + answeredBelow);
        }
        this.session = session;
        this.requestNumber = requestNumber;
        this.answeredBelow = Math.max(1, answeredBelow);
    }

    public IdempotencySequencer(Subset subset) {
        this(subset.session(), subset.requestNumber(), subset.answeredBelow());
        subsetOperations = subset.operations().iterator();
    }

    public IdempotencySessionId sessionId() {
        return session;
    }

    public long requestNumber() {
        return requestNumber;
    }

    /** Selects the operations with these numbers. Thread-safe. */
    public Subset subset(List<Integer> operations) {
        return new Subset(session, requestNumber, answeredBelow, operations);
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    /**
     * Forbids the writes of a retry if no shard remembers the request, but a later request of the session was executed.
     * The original may have been refused, or an unrecorded no-op, and its retry would overwrite the later request. All
     * shards count, because a transaction is recorded in only one of its shards. The caller must hold no shard lock.
     *
     * @param isFailoverRetry whether a member has sent the retry; otherwise the client has
     */
    public void checkOrder(StorageEngine engine, boolean isFailoverRetry) {
        // In this order, the check is also right while an earlier connection executes the original and its successors.
        boolean isOvertaken = anyShard(engine, shard -> shard.sessions().hasExecutedAfter(session, requestNumber))
                && !anyShard(engine, shard -> shard.sessions().hasResult(session, requestNumber));
        // The sender of a subset would take LEADER_LOST for a change of roles, and send it again.
        ErrorCode error = isFailoverRetry && !subsetOperations.hasNext()
                ? ErrorCode.LEADER_LOST
                : ErrorCode.SESSION_NUMBER_PASSED;
        overtakenError = isOvertaken ? error : null;
    }

    private static boolean anyShard(StorageEngine engine, Predicate<Shard> condition) {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = engine.shard(index);
            if (shard.isServed()) {
                shard.lockForInspection();
                try {
                    if (condition.test(shard)) {
                        return true;
                    }
                } finally {
                    shard.unlock();
                }
            }
        }
        return false;
    }

    /**
     * Exempts a blocking request from {@link #checkOrder}, because later requests can overtake it even without a
     * retry.
     */
    public void allowOvertaking() {
        overtakenError = null;
    }

    /**
     * Derives a retry ID from the session ID and the request number, for a numbered request that cannot run in a shard
     * transaction. All attempts derive the same ID; inverting the low half keeps it distinct from the session ID.
     */
    public IdempotencySessionId retryId() {
        return new IdempotencySessionId(session.high() + requestNumber, ~session.low());
    }

    /** Sets whether the session skips recording the request if it changes nothing. */
    public void setForgetsNoOps(boolean forgets) {
        forgetsNoOps = forgets;
    }

    boolean forgetsNoOps() {
        return forgetsNoOps;
    }

    /** Declares that an earlier attempt was sent. */
    public void markRetry() {
        retry = true;
    }

    boolean isRetry() {
        return retry;
    }

    void addUsedShards(long shards) {
        usedShards |= shards;
    }

    void markOutcomeRecorded() {
        isOutcomeRecorded = true;
    }

    /** Whether the session has recorded the outcome, so that a retry would only return it. */
    public boolean isOutcomeRecorded() {
        return isOutcomeRecorded;
    }

    /**
     * Returns the shards in which a rejection of the request must be recorded: those that the handler has used, or none
     * if an outcome is already recorded.
     */
    long undecidedShards() {
        return isOutcomeRecorded ? 0 : usedShards;
    }

    /** Throws if {@link #checkOrder} found that a later request has overtaken this retry, unless it only reads. */
    void ensureInOrder() {
        if (overtakenError != null && !forgetsNoOps) {
            throw new SynapException(
                    overtakenError,
                    "the retry of number " + requestNumber
                            + " was not executed, because a later request of its session was executed first");
        }
    }

    /** Throws unless the request can have this many more operations. */
    void ensureOperationCapacity(int count) {
        if (count > IdempotencyLimits.PART_MAX + 1 - operationCount) {
            throw invalid("a request in a session has at most " + (IdempotencyLimits.PART_MAX + 1) + " operations");
        }
    }

    /**
     * Copies the encoded operation from one native address to another, and adds the idempotency header with the next
     * operation number. The target must have space for {@link IdempotencyHeader#BYTES} more bytes.
     */
    void stamp(long operation, long target) {
        ensureInOrder();
        if (subsetOperations.hasNext()) {
            operationCount = subsetOperations.next();
        }
        ensureOperationCapacity(1);
        IdempotencyHeader.copyWithHeader(
                operation, target, session.high(), session.low(), requestNumber, answeredBelow, operationCount++);
    }

    /**
     * Like {@link #stamp}, but always with operation number 0, for a single operation that records the outcome of the
     * whole request.
     */
    void stampWhole(long operation, long target) {
        IdempotencyHeader.copyWithHeader(
                operation, target, session.high(), session.low(), requestNumber, answeredBelow, 0);
    }
}
