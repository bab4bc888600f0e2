package io.synap.server.core.node;

import io.synap.engine.stream.ShardStreamStore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when shared groups are {@linkplain ShardStreamStore#throttle throttled}. Thread-safe.
 *
 * <p>Full memory must not stop a group, because acknowledgements may be the only way to free it. But every group can have each event
 * pending, so their growth above the limits needs a bound.
 */
final class GroupMemoryPressure {
    /** Groups may exceed a limit by an eighth of the reserve, which leaves most of it to the extensions. */
    private static final int RESERVE_DIVISOR = 8;

    /** This is below the excess at which scripts are refused, because they can acknowledge events too. */
    private static final long EXCESS_BYTES_MAX = 16L << 20;

    /** Counts the starts and ends of periods, so it is odd during one. */
    private final AtomicLong changes = new AtomicLong();

    boolean isActive() {
        return changes.get() % 2 != 0;
    }

    /** Reads the memory use, and returns the number of the present period; 0 if there is none. */
    long update(DataNode node) {
        DataMemoryBudget budget = node.budget();
        long before = changes.get();
        boolean wasActive = before % 2 != 0;
        long free = Math.min(budget.freeBytes(), budget.familiesFreeBytes(node.engine()));
        long excessMax = Math.min(budget.logs().reserveBytes() / RESERVE_DIVISOR, EXCESS_BYTES_MAX);
        // A period ends lower than it starts, because each end wakes the waiters of all rooms.
        boolean isActive = -free > (wasActive ? excessMax / 2 : excessMax);
        if (isActive != wasActive && changes.compareAndSet(before, before + 1) && wasActive) {
            node.waiters().wakeForRooms();
        }
        long after = changes.get();
        return after % 2 != 0 ? after : 0;
    }
}
