package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.IdempotencyHeader;
import io.synap.protocol.operation.IdempotencyLimits;
import io.synap.protocol.operation.IdempotencySessionId;

/**
 * A request of a session that is being executed. It numbers the request's operations: a repeated request executes the
 * same operations in the same order, so each gets the same number. Confined to its event loop; created each time the
 * request's handler starts.
 */
public final class IdempotencySequencer {
    private final IdempotencySessionId session;
    private final long number;
    private final long answeredBelow;
    private int parts;
    private boolean overtaken;
    private boolean forgetsNoOps;
    private boolean retry;

    /** The shards that the handler has used; bit i is shard i. */
    private long usedShards;

    /** Whether an operation has reached its shard, whose session then has the outcome. */
    private boolean decided;

    /**
     * @param answeredBelow requests below this number have been answered; 0 if unknown
     * @throws SynapException INVALID_ARGUMENT
     */
    public IdempotencySequencer(IdempotencySessionId session, long number, long answeredBelow) {
        if (session.isNone()) {
            throw invalid("a request with a number needs the ID of a session");
        }
        if (number < 1) {
            throw invalid("the number of a request must be from 1 to " + Long.MAX_VALUE);
        }
        if (answeredBelow < 0) {
            throw invalid("'answered_below' must not be negative");
        }
        if (answeredBelow > number) {
            throw invalid("request " + number + " is below 'answered_below', " + answeredBelow);
        }
        this.session = session;
        this.number = number;
        this.answeredBelow = Math.max(1, answeredBelow);
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    /**
     * Forbids the writes of a repeated request that no shard remembers, although one has executed a later request. Not every no-op is
     * remembered: an empty GETDEL would remove the value of the SET that followed it. No shard may be locked.
     */
    public void checkOrder(StorageEngine engine) {
        boolean known = false;
        boolean later = false;
        for (int index = 0; index < HashSlots.SHARDS && !known; index++) {
            Shard shard = engine.shard(index);
            if (shard.isServed()) {
                shard.visit();
                try {
                    known = shard.sessions().remembers(session, number);
                    later |= shard.sessions().hasExecutedAfter(session, number);
                } finally {
                    shard.unlock();
                }
            }
        }
        overtaken = later && !known;
    }

    /** Lifts the ban of {@link #checkOrder} for a request that waits, because later requests overtake it on any server. */
    public void allowOvertaking() {
        overtaken = false;
    }

    /** The retry ID of a numbered request that no shard transaction can contain. It differs from the ID of the session. */
    public IdempotencySessionId retryId() {
        return new IdempotencySessionId(session.high() + number, ~session.low());
    }

    /** Sets whether the request is forgotten if it changes nothing. */
    public void forgetsNoOps(boolean forgets) {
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

    void markDecided() {
        decided = true;
    }

    /** Whether the session has the outcome, so that a further execution would only repeat it. */
    public boolean isDecided() {
        return decided;
    }

    /** The shards that the handler has used, unless one of its operations has reached a shard. */
    long undecidedShards() {
        return decided ? 0 : usedShards;
    }

    private void ensureInOrder() {
        if (overtaken) {
            throw new SynapException(ErrorCode.LEADER_LOST);
        }
    }

    /** Makes sure that the request can have this number of further operations. */
    void ensureParts(int more) {
        if (more > IdempotencyLimits.PART_MAX + 1 - parts) {
            throw invalid("a request in a session has at most " + (IdempotencyLimits.PART_MAX + 1) + " operations");
        }
    }

    /**
     * Copies an operation and adds the request's next number. The target must have space for {@link
     * IdempotencyHeader#BYTES} more bytes.
     */
    void stamp(long operation, long target) {
        ensureInOrder();
        ensureParts(1);
        IdempotencyHeader.copy(operation, target, session.high(), session.low(), number, answeredBelow, parts++);
    }

    /** As {@link #stamp}, for the one operation that stands for the whole request. */
    void stampWhole(long operation, long target) {
        ensureInOrder();
        IdempotencyHeader.copy(operation, target, session.high(), session.low(), number, answeredBelow, 0);
    }
}
