package io.synap.server.core.limit;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.management.NotificationEmitter;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap used by objects that outlive a request: subscriptions, queues, rooms, groups and their consumers.
 * Thread-safe. Each kind has its own count limit, but multiplied together these exceed any heap, and an exhausted heap
 * fails the process.
 *
 * <p>Heap usage is measured, not calculated. The usage after a young GC includes old-generation garbage, so a full GC
 * confirms it before anything is refused.
 */
public final class RetainedHeapLimit {
    /** The consumers that a queue or group can always have, so that its messages can be received. */
    public static final int CONSUMERS_MIN = 8;

    /** Above this percentage of the heap, requests get less memory. */
    private static final int THROTTLE_PERCENT = 40;

    /**
     * Above this percentage of the heap, long-lived objects are refused. It is below the old generation's size of two
     * thirds.
     */
    private static final int FULL_PERCENT = 60;

    /**
     * Headroom above the limit, in percent of the heap, for subscriptions that another cluster member has already
     * confirmed to the client. It is larger than the growth that can go unnoticed, {@link #GROWTH_PERCENT}.
     */
    private static final int RESERVE_PERCENT = 5;

    /** A member of a cluster may use this much more, because Ratis keeps its last full segment on the heap. */
    private static final long CLUSTER_ALLOWANCE_BYTES = 8 << 20;

    /** The growth after which another full collection is worth its pause, in percent of the heap. */
    private static final int GROWTH_PERCENT = 4;

    /** The usable part of a heap of 256 MiB, without a survivor space. */
    private static final int DEFAULT_HEAP_MIB = 240;

    /** The TTL of a measurement, within which it can justify refusals. */
    private static final long MEASUREMENT_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The process-wide limit; null in an embedded server, where the host application owns the heap. */
    private static volatile @Nullable RetainedHeapLimit instance;

    private final long heapBytes;
    private final long limitBytes;
    private final LongSupplier usedBytes;
    private final Runnable fullGc;
    private final LongSupplier nanoClock;

    /** The heap in use, excluding requests. Written under this object's lock, as are the next two fields. */
    private volatile long liveBytes;

    /** Whether {@link #liveBytes} may include garbage. A value above the limit never does. */
    private volatile boolean isEstimate = true;

    private volatile long measuredNanos;

    /**
     * @param usedBytes the heap in use, including garbage but excluding requests
     * @param fullGc runs a full garbage collection
     */
    RetainedHeapLimit(
            long heapBytes, boolean isMember, LongSupplier usedBytes, Runnable fullGc, LongSupplier nanoClock) {
        this.heapBytes = heapBytes;
        this.limitBytes = percentOfHeap(FULL_PERCENT) + (isMember ? CLUSTER_ALLOWANCE_BYTES : 0);
        this.usedBytes = usedBytes;
        this.fullGc = fullGc;
        this.nanoClock = nanoClock;
    }

    /**
     * Installs the process-wide limit, and updates it after each garbage collection.
     *
     * @param isMember whether the server is a member of a cluster
     * @param requests supplies the heap bytes that requests currently use
     */
    public static void watch(boolean isMember, LongSupplier requests) {
        Runtime jvm = Runtime.getRuntime();
        RetainedHeapLimit limit = new RetainedHeapLimit(
                jvm.maxMemory(),
                isMember,
                () -> jvm.totalMemory() - jvm.freeMemory() - requests.getAsLong(),
                System::gc,
                System::nanoTime);
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (collector instanceof NotificationEmitter emitter) {
                emitter.addNotificationListener((_, _) -> limit.onGc(), null, null);
            }
        }
        install(limit);
    }

    static void install(@Nullable RetainedHeapLimit limit) {
        instance = limit;
    }

    /** Called after each garbage collection. */
    synchronized void onGc() {
        long bytes = usedBytes.getAsLong();
        // Ignore small growth, which may be garbage. Confirm larger growth with a full GC if it crosses the limit;
        // otherwise keep it as an estimate.
        if (bytes <= liveBytes + percentOfHeap(GROWTH_PERCENT)) {
            liveBytes = Math.min(liveBytes, bytes);
        } else if (bytes > limitBytes) {
            measureWithFullGc();
        } else {
            liveBytes = bytes;
            isEstimate = true;
        }
    }

    private void measureWithFullGc() {
        fullGc.run();
        liveBytes = usedBytes.getAsLong();
        measuredNanos = nanoClock.getAsLong();
        isEstimate = false;
    }

    /**
     * Whether the live heap exceeds this size. Runs a full GC first if the answer would be yes but rests on an estimate
     * or an expired measurement; an idle server runs no GC by itself.
     */
    private boolean exceeds(long bytes) {
        if (liveBytes > bytes && needsMeasurement()) {
            synchronized (this) {
                if (needsMeasurement()) {
                    measureWithFullGc();
                }
            }
        }
        return liveBytes > bytes;
    }

    private boolean needsMeasurement() {
        return isEstimate || nanoClock.getAsLong() - measuredNanos > MEASUREMENT_TTL_NANOS;
    }

    private long percentOfHeap(int percent) {
        return heapBytes / 100 * percent;
    }

    /** Scales down a byte limit that was chosen for the default heap, in proportion to a smaller heap. */
    public static long scaled(long bytes) {
        return Math.min(bytes, bytes * (Runtime.getRuntime().maxMemory() >> 20) / DEFAULT_HEAP_MIB);
    }

    /** Whether further long-lived objects must be refused. */
    public static boolean isReached() {
        return isReachedWith(0);
    }

    /** Whether further objects of this size would exceed the limit. */
    public static boolean isReachedWith(long bytes) {
        RetainedHeapLimit limit = instance;
        return limit != null && limit.exceeds(limit.limitBytes - bytes);
    }

    /** Whether even the headroom for subscriptions admitted by another member is used up, so that they must end. */
    public static boolean isReserveUsedUp() {
        RetainedHeapLimit limit = instance;
        return limit != null && limit.exceeds(limit.limitBytes + limit.percentOfHeap(RESERVE_PERCENT));
    }

    /** @throws SynapException LIMIT_REACHED if the limit {@link #isReached} */
    public static void check() {
        if (isReached()) {
            throw refusal();
        }
    }

    public static SynapException refusal() {
        return LimitHitCounter.HEAP.recordRefusal(new SynapException(
                ErrorCode.LIMIT_REACHED,
                "connections, subscriptions, queues, rooms and groups use " + FULL_PERCENT
                        + " % of the heap; remove some, or set a larger heap with SYNAP_JAVA_OPTS=-Xmx"));
    }

    /** The bytes deducted from the {@link RequestHeapBudget}, because long-lived objects occupy them. */
    public static long withheldBytes() {
        RetainedHeapLimit limit = instance;
        return limit == null ? 0 : Math.max(0, limit.liveBytes - limit.percentOfHeap(THROTTLE_PERCENT));
    }

    /**
     * Runs a full GC if {@link #withheldBytes} may include garbage. That pauses the process, so call it only for a
     * request that needs those bytes.
     */
    public static void refreshMeasurement() {
        RetainedHeapLimit limit = instance;
        if (limit != null) {
            var _ = limit.exceeds(limit.percentOfHeap(THROTTLE_PERCENT));
        }
    }
}
