package io.synap.server.core.node;

import io.synap.engine.stream.ShardStreamStore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when shared consumer groups are {@linkplain ShardStreamStore#throttleAndAdmit throttled}. Thread-safe.
 *
 * <p>Full memory must not stop a group, because acknowledgements may be the only way to free memory. But every
 * group can have every event pending, so the growth of pending entries above the limits needs a bound.
 */
final class GroupMemoryPressure {
    /**
     * Pending entries may exceed a memory limit by an eighth of the reserve, the headroom above {@code memory.max}. The
     * rest of the reserve remains for extensions such as log analysis.
     */
    private static final int RESERVE_DIVISOR = 8;

    /**
     * Caps the groups' excess below the level at which scripts are refused, because scripts can acknowledge events
     * too.
     */
    private static final long EXCESS_BYTES_MAX = 16L << 20;

    /** Counts the starts and ends of throttling periods, so it is odd while groups are throttled. */
    private final AtomicLong transitions = new AtomicLong();

    boolean isActive() {
        return transitions.get() % 2 != 0;
    }

    /**
     * Checks the memory usage, and returns the number of the current throttling period; 0 if groups are not
     * throttled.
     */
    long update(DataNode node) {
        DataMemoryBudget budget = node.budget();
        long before = transitions.get();
        boolean wasActive = before % 2 != 0;
        long free = Math.min(budget.freeBytes(), budget.messagingFreeBytes(node.engine()));
        long excessMax = Math.min(budget.extensions().reserveBytes() / RESERVE_DIVISOR, EXCESS_BYTES_MAX);
        // Hysteresis: throttling ends at half of the excess at which it starts, because each end wakes the waiters
        // of all rooms.
        boolean isActive = -free > (wasActive ? excessMax / 2 : excessMax);
        if (isActive != wasActive && transitions.compareAndSet(before, before + 1) && wasActive) {
            node.waiters().wakeRoomWaiters();
        }
        long after = transitions.get();
        return after % 2 != 0 ? after : 0;
    }
}
