package io.synap.server.core.node;

import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.protocol.memory.NativeRange;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** The maximum size of all stored data, in logical bytes, and the eviction policy. Thread-safe. */
public final class DataMemoryBudget {
    private static final int SHORT_ERROR_BYTES = 64;

    final GroupPressure groupPressure = new GroupPressure();

    private final LongSupplier used;
    private final ExtensionMemoryBudget logs = new ExtensionMemoryBudget(this);
    /** The lowest excess that a transaction has seen since the maximum was set. */
    private final AtomicLong leastExcess = new AtomicLong(Long.MAX_VALUE);

    private volatile long maxBytes;
    private volatile EvictionPolicy policy;
    private volatile int familiesPercentMax = 100;
    private volatile boolean evictionSuspended;

    /** A maximum of 0 means none. */
    public DataMemoryBudget(LongSupplier used, long maxBytes, EvictionPolicy policy) {
        this.used = used;
        this.maxBytes = maxBytes;
        this.policy = policy;
    }

    public ExtensionMemoryBudget logs() {
        return logs;
    }

    public long usedBytes() {
        return used.getAsLong();
    }

    public long maxBytes() {
        return maxBytes;
    }

    public EvictionPolicy policy() {
        return policy;
    }

    /** While eviction is suspended, writes above the maximum are refused whatever the policy is. */
    public void suspendEviction(boolean suspended) {
        evictionSuspended = suspended;
    }

    public boolean isEvictionSuspended() {
        return evictionSuspended;
    }

    EvictionPolicy effectivePolicy() {
        return evictionSuspended ? EvictionPolicy.NOEVICTION : policy;
    }

    public void change(long newMaxBytes, EvictionPolicy newPolicy) {
        maxBytes = newMaxBytes;
        policy = newPolicy;
        leastExcess.set(Long.MAX_VALUE);
    }

    /** The part of the excess over the limits that transactions have added. The rest is left from a higher maximum, or is the extensions' reserve. */
    long overcommitted(long excess) {
        return excess - leastExcess.accumulateAndGet(Math.max(0, excess), Math::min);
    }

    /** The extensions have used their reserve above the limits, which does not count as {@link #overcommitted}. */
    void overdrawn(long bytes) {
        long reserve = logs.reserveBytes();
        leastExcess.updateAndGet(least -> least >= reserve ? least : Math.min(least + bytes, reserve));
    }

    /** Limits queues, rooms, topics and sessions to this percentage of the maximum. */
    public void boundFamilies(int percentMax) {
        familiesPercentMax = percentMax;
    }

    /** Whether queues, rooms, topics and sessions have their own limit. */
    private boolean bounds() {
        return familiesPercentMax < 100 && maxBytes != 0;
    }

    /** As {@link #freeBytes}, for the limit of queues, rooms, topics and sessions. */
    long familiesFreeBytes(StorageEngine engine) {
        return bounds() ? familiesMaxBytes() - engine.familyBytes() : Long.MAX_VALUE;
    }

    /** The maximum size of queues, rooms, topics and sessions; 0 if there is no maximum. */
    public long familiesMaxBytes() {
        return familiesPercentMax == 100 ? maxBytes : maxBytes / 100 * familiesPercentMax;
    }

    /**
     * The length to store of a consumer's error. A nack is never refused for memory, but adds its error to each message, so errors
     * are shortened once the reserve above the maximum is used up.
     */
    int keptErrorBytes(NativeRange error) {
        boolean isShortened = error.length() > SHORT_ERROR_BYTES && freeBytes() < -logs.reserveBytes();
        return ErrorTextTruncator.keptBytes(
                error.address(), error.length(), isShortened ? SHORT_ERROR_BYTES : ErrorTextTruncator.BYTES_MAX);
    }

    /** The free size; negative above the maximum. */
    public long freeBytes() {
        long max = maxBytes;
        return max == 0 ? Long.MAX_VALUE : max - used.getAsLong();
    }

    /**
     * Decides when shared groups are {@linkplain ShardStreamStore#throttle throttled}. Thread-safe.
     *
     * <p>Full memory must not stop a group, because acknowledgements may be the only way to free it. But every group can have each event
     * pending, so their growth above the limits needs a bound.
     */
    static final class GroupPressure {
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
}
