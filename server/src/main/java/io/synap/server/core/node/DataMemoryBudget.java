package io.synap.server.core.node;

import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The memory limit for all stored data ({@code memory.max}), in logical bytes, and the eviction policy. Thread-safe.
 *
 * <p>Usage can exceed the limit in three ways: a transaction <em>overcommits</em> after its first write, as in Redis;
 * extensions (log analysis, jobs, monitoring) use their <em>reserve</em> above the limit; or the limit was lowered at
 * runtime. The <em>excess</em> is the number of bytes above the limit.
 *
 * <p>{@link ProcessMemoryGuard} sets a <em>ceiling</em>, which replaces the limit while it is lower. It also limits
 * the physical pages of the data.
 */
public final class DataMemoryBudget {
    /** The length to which a consumer's error text is truncated when memory is exhausted. */
    private static final int SHORT_ERROR_BYTES = 64;

    final GroupMemoryPressure groupPressure = new GroupMemoryPressure();

    private final LongSupplier used;
    private final ExtensionMemoryBudget extensions = new ExtensionMemoryBudget(this);
    /**
     * The excess that is not attributed to transactions: the lowest excess seen since the limit was set, plus the
     * extensions' use of their reserve.
     */
    private final AtomicLong baselineExcessBytes = new AtomicLong(Long.MAX_VALUE);

    private volatile long maxBytes;
    private volatile long ceilingBytes = Long.MAX_VALUE;
    private volatile long pageBytesMax = Long.MAX_VALUE;
    private volatile EvictionPolicy policy;
    private volatile int messagingPercentMax = 100;
    private volatile boolean evictionSuspended;

    /** A maximum of 0 means none. */
    public DataMemoryBudget(LongSupplier used, long maxBytes, EvictionPolicy policy) {
        this.used = used;
        this.maxBytes = maxBytes;
        this.policy = policy;
    }

    public ExtensionMemoryBudget extensions() {
        return extensions;
    }

    public long usedBytes() {
        return used.getAsLong();
    }

    public long maxBytes() {
        return maxBytes;
    }

    /** The lower of the maximum and the ceiling; 0 if there is no maximum. */
    public long effectiveMaxBytes() {
        return Math.min(maxBytes, ceilingBytes);
    }

    void setCeilingBytes(long bytes) {
        long usedBytes = used.getAsLong();
        long excessBefore = Math.max(0, usedBytes - effectiveMaxBytes());
        // An effective maximum of 0 would mean none.
        ceilingBytes = Math.max(1, bytes);
        // No transaction has caused the excess that a lower ceiling adds.
        long added = Math.max(0, usedBytes - effectiveMaxBytes() - excessBefore);
        baselineExcessBytes.updateAndGet(baseline -> baseline == Long.MAX_VALUE ? baseline : baseline + added);
    }

    void setPageBytesMax(long bytes) {
        pageBytesMax = bytes;
    }

    /** The size of the pages that the data may still take; negative above their limit. */
    long freePageBytes(StorageEngine engine) {
        long max = pageBytesMax;
        return maxBytes == 0 || max == Long.MAX_VALUE
                ? Long.MAX_VALUE
                : max - engine.pagePool().allocatedBytes();
    }

    /** Whether the data is larger than the configured maximum, whatever the ceiling is. */
    public boolean exceedsMax() {
        long max = maxBytes;
        return max != 0 && used.getAsLong() > max;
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
        baselineExcessBytes.set(Long.MAX_VALUE);
    }

    /**
     * Returns the part of the excess that transactions have caused, by subtracting the baseline. Also lowers the
     * baseline if the excess has fallen below it.
     */
    long overcommitted(long excess) {
        return excess - baselineExcessBytes.accumulateAndGet(Math.max(0, excess), Math::min);
    }

    /**
     * Records that extensions have used their reserve above the limits, so that it does not count as
     * {@link #overcommitted}.
     */
    void recordOverdraft(long bytes) {
        long reserve = extensions.reserveBytes();
        baselineExcessBytes.updateAndGet(least -> least >= reserve ? least : Math.min(least + bytes, reserve));
    }

    /** Limits queues, rooms, topics and sessions to this percentage of the maximum. */
    public void setMessagingPercentMax(int percentMax) {
        messagingPercentMax = percentMax;
    }

    /** Whether queues, rooms, topics and sessions have their own limit. */
    private boolean hasMessagingLimit() {
        return messagingPercentMax < 100 && maxBytes != 0;
    }

    /** As {@link #freeBytes}, for the limit of queues, rooms, topics and sessions. */
    long messagingFreeBytes(StorageEngine engine) {
        return hasMessagingLimit() ? effectiveMessagingMaxBytes() - engine.nonKeyBytes() : Long.MAX_VALUE;
    }

    /** The share of the effective maximum, so that a backlog cannot displace all keys below a lowered ceiling. */
    long effectiveMessagingMaxBytes() {
        return effectiveMaxBytes() / 100 * messagingPercentMax;
    }

    /** The maximum size of queues, rooms, topics and sessions; 0 if there is no maximum. */
    public long messagingMaxBytes() {
        return messagingPercentMax == 100 ? maxBytes : maxBytes / 100 * messagingPercentMax;
    }

    /**
     * Returns the part of a consumer's error text to store, which ends with an ellipsis if it is truncated. A nack is
     * never refused for memory, but adds its error to each message, so errors are truncated further once the reserve
     * above the maximum is used up.
     */
    Bytes keptError(NativeRange error) {
        boolean isShortened = error.length() > SHORT_ERROR_BYTES && freeBytes() < -extensions.reserveBytes();
        return ErrorTextTruncator.withEllipsis(error, isShortened ? SHORT_ERROR_BYTES : ErrorTextTruncator.BYTES_MAX);
    }

    /** The free size; negative above the effective maximum. */
    public long freeBytes() {
        long max = effectiveMaxBytes();
        return max == 0 ? Long.MAX_VALUE : max - used.getAsLong();
    }
}
