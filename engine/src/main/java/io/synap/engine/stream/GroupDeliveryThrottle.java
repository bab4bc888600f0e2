package io.synap.engine.stream;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/**
 * Limits a group's entries, which are its pending events and dead letters, during one period of memory pressure.
 * Confined to its shard's lock. It is not part of the replicated state: the server consults it before executing an
 * operation, and replay never does.
 *
 * <p>The limit is relative to the group's lowest entry count in the period, so that the entries of a failed
 * consumer do not starve the other consumers.
 */
final class GroupDeliveryThrottle {
    /** The number of entries that every group may add, even above the memory limit. */
    private static final int GROWTH_MAX = 16;

    final long period;
    private final SharedConsumerGroup group;
    private long entriesMax = Long.MAX_VALUE;
    private boolean hasRefused;

    GroupDeliveryThrottle(SharedConsumerGroup group, long period) {
        this.group = group;
        this.period = period;
    }

    GroupDeliveryThrottle copy() {
        GroupDeliveryThrottle copy = new GroupDeliveryThrottle(group, period);
        copy.entriesMax = entriesMax;
        copy.hasRefused = hasRefused;
        return copy;
    }

    /**
     * See {@link ShardStreamStore#throttleAndAdmit}.
     *
     * @param body positioned after the group's name
     */
    boolean admits(byte type, OperationBodyReader body) {
        entriesMax = Math.min(entriesMax, entries() + GROWTH_MAX);
        long capacity = Math.max(0, entriesMax - entries());
        // Skips the consumer's name.
        var _ = body.nextBytesAddress();
        boolean admits = switch (type) {
            case OperationType.SHARED_READ -> admitsRead(GroupReadExecutor.Arguments.read(body), capacity);
            case OperationType.SHARED_CLAIM -> forcedCount(body) <= capacity;
            default -> true;
        };
        hasRefused |= !admits;
        return admits;
    }

    /**
     * Returns whether a read may run, and lowers the count in the encoded operation to what fits. Redeliveries and
     * no-ack reads add no entries.
     */
    private boolean admitsRead(GroupReadExecutor.Arguments read, long capacity) {
        if (read.noAck() || GroupReadExecutor.nextUndeliveredOffset(group) < 0) {
            return true;
        }
        long countMax = group.availableCount() + capacity;
        if (countMax > 0 && countMax < read.countMax()) {
            RawMemory.putInt(read.countAddress(), (int) countMax);
        }
        return countMax > 0;
    }

    /** Returns the maximum number of pending entries that a forced claim adds. */
    private long forcedCount(OperationBodyReader body) {
        boolean force = GroupClaimExecutor.Arguments.read(body).force();
        long count = 0;
        while (force && body.hasMore()) {
            count += group.pendingEntries.findById(body.getLong(), body.getLong()) == 0 ? 1 : 0;
        }
        return count;
    }

    /** Returns true once after a refusal, when the group can add an entry again. */
    boolean tryResume() {
        boolean resumes = hasRefused && entries() < entriesMax;
        hasRefused &= !resumes;
        return resumes;
    }

    private long entries() {
        return group.pendingCount() + group.deadLetterCount();
    }
}
