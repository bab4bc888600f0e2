package io.synap.engine.stream;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;

/**
 * Limits a group's entries, which are its pending events and dead letters, during one period of memory pressure. Confined to its shard's
 * lock. It is not a part of the state: the server asks it before an operation is executed, and replay never does.
 *
 * <p>The limit is relative to the fewest entries that the group has had in the period. So the entries of a failed consumer do not starve
 * the others.
 */
final class GroupDeliveryThrottle {
    /** The entries that a group may add. All groups can do so above the memory limit. */
    private static final int GROWTH_MAX = 16;

    final long period;
    private final SharedConsumerGroup group;
    private long entriesMax = Long.MAX_VALUE;
    private boolean hasRefused;

    GroupDeliveryThrottle(SharedConsumerGroup group, long period) {
        this.group = group;
        this.period = period;
    }

    /**
     * See {@link ShardStreamStore#throttle}.
     *
     * @param body stands after the group's name
     */
    boolean admits(byte type, OperationBodyReader body) {
        entriesMax = Math.min(entriesMax, entries() + GROWTH_MAX);
        long free = Math.max(0, entriesMax - entries());
        // The consumer's name.
        var _ = body.bytes();
        boolean admits = switch (type) {
            case OperationType.SHARED_READ -> admitsRead(body, free);
            case OperationType.SHARED_CLAIM -> forcedCount(body) <= free;
            default -> true;
        };
        hasRefused |= !admits;
        return admits;
    }

    private boolean admitsRead(OperationBodyReader body, long free) {
        long countAt = body.position();
        int count = body.getInt();
        // The limit of bytes.
        body.skip(Long.BYTES);
        boolean noAck = body.getByte() != 0;
        if (noAck || GroupReadExecutor.nextNew(group) < 0) {
            return true;
        }
        long countMax = group.availableCount() + free;
        if (countMax > 0 && countMax < count) {
            RawMemory.putInt(countAt, (int) countMax);
        }
        return countMax > 0;
    }

    /** The most events that a claim makes pending. */
    private long forcedCount(OperationBodyReader body) {
        // The idle time, and the time and the number of deliveries to set.
        body.skip(3 * Long.BYTES);
        boolean force = body.getByte() != 0;
        // Whether only ids are returned, the group's next position, and the limit of consumers.
        body.skip(1 + 2 * Long.BYTES + Integer.BYTES);
        long count = 0;
        while (force && body.hasMore()) {
            count += group.ledger.findById(body.getLong(), body.getLong()) == 0 ? 1 : 0;
        }
        return count;
    }

    /** Returns true once after a refusal, when the group can add an entry again. */
    boolean resumes() {
        boolean resumes = hasRefused && entries() < entriesMax;
        hasRefused &= !resumes;
        return resumes;
    }

    private long entries() {
        return group.pendingCount() + group.deadCount();
    }
}
