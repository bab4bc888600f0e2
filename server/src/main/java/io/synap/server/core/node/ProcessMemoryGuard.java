package io.synap.server.core.node;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the effective {@code memory.max}, so that the node evicts or refuses before the kernel kills the process.
 * Confined to one thread.
 *
 * <p>It measures the whole process, which includes fragmentation and the pages that snapshots and replies hold. The
 * data may grow by what the process has left below a threshold. Above the threshold, each byte of excess is taken from
 * the data only once: freed memory returns to the kernel late or never, so charging it at every check would evict all
 * keys.
 *
 * <p>That is too slow when value sizes shift: evicting small values frees no page for large ones, and the process grows
 * by the whole write rate between two checks. So the guard also limits the data's pages to what fits below the threshold.
 * {@link WriteAdmissionControl} checks that limit in each batch.
 */
public final class ProcessMemoryGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessMemoryGuard.class);

    /**
     * The share of the limit that is left to the kernel's buffers, to mapped code, and to growth between two checks.
     * The launcher limits a JIT compilation to half of it.
     */
    private static final int MARGIN_DIVISOR = 16;

    private static final long MARGIN_BYTES_MAX = 1L << 30;

    /** The next check is due when the process could have reached the threshold at this rate. */
    private static final long GROWTH_BYTES_PER_MILLI = 4 << 20;

    private static final long INTERVAL_MILLIS_MIN = 100;
    private static final long INTERVAL_MILLIS_MAX = 5_000;

    private final LongSupplier processBytes;
    private final LongSupplier processLimitBytes;

    /** The highest excess since the process passed the threshold; 0 below it. */
    private long peakExcessBytes;

    private long dataBytesMax;
    private boolean hasWarned;

    /**
     * @param processBytes the memory that the kernel cannot drop, including its socket buffers, and
     *     what buffers may add between two checks
     * @param processLimitBytes the size at which the kernel throttles or kills the process; 0 if there is none
     */
    public ProcessMemoryGuard(LongSupplier processBytes, LongSupplier processLimitBytes) {
        this.processBytes = processBytes;
        this.processLimitBytes = processLimitBytes;
    }

    /** Checks until the process ends. The supplier returns null while no node runs. */
    public void start(Supplier<@Nullable DataNode> currentNode) {
        var _ = Thread.ofPlatform().name("synap-memory-guard").daemon().start(() -> {
            while (!Thread.currentThread().isInterrupted()) {
                DataNode node = currentNode.get();
                long pauseMillis = node == null
                        ? INTERVAL_MILLIS_MIN
                        : check(node.budget(), node.engine().reservedBytes());
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
            }
        });
    }

    /**
     * Updates the budget, and returns the milliseconds until the next check.
     *
     * @param reservedBytes the part of the process that the page pool holds
     */
    long check(DataMemoryBudget budget, long reservedBytes) {
        long limit = processLimitBytes.getAsLong();
        if (limit == 0) {
            budget.setCeilingBytes(Long.MAX_VALUE);
            budget.setPageBytesMax(Long.MAX_VALUE);
            return INTERVAL_MILLIS_MAX;
        }
        // The data is read first, so that a concurrent write lowers the result.
        long used = budget.usedBytes();
        long headroom = limit - Math.min(limit / MARGIN_DIVISOR, MARGIN_BYTES_MAX) - processBytes.getAsLong();
        budget.setPageBytesMax(reservedBytes + headroom);
        if (headroom >= 0 || peakExcessBytes == 0) {
            dataBytesMax = used + headroom;
        } else {
            // Growth is charged to the present data, which a flush can have left far below the last ceiling.
            long growth = -headroom - peakExcessBytes;
            dataBytesMax = Math.max(used + headroom, growth > 0 ? Math.min(dataBytesMax, used) - growth : dataBytesMax);
        }
        peakExcessBytes = headroom >= 0 ? 0 : Math.max(peakExcessBytes, -headroom);
        budget.setCeilingBytes(dataBytesMax);
        if (!hasWarned && budget.effectiveMaxBytes() < budget.maxBytes()) {
            hasWarned = true;
            LOG.warn(
                    "memory.max of {} MB does not fit into the process's limit of {} MB; writes evict or are refused"
                            + " from {} MB of data",
                    budget.maxBytes() >> 20,
                    limit >> 20,
                    budget.effectiveMaxBytes() >> 20);
        }
        return Math.clamp(headroom / GROWTH_BYTES_PER_MILLI, INTERVAL_MILLIS_MIN, INTERVAL_MILLIS_MAX);
    }
}
