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
 * Limits the heap of everything that outlasts a request: subscriptions, queues, rooms, groups and their consumers.
 * Thread-safe. Each kind has a limit of its own, but their products exceed any heap, and a process fails when its heap is
 * used up.
 *
 * <p>The heap is measured, not calculated. The use after a collection includes old garbage, so a full collection confirms it
 * before anything is refused.
 */
public final class RetainedHeapLimit {
    /** The consumers that a queue or group can always have, so that its messages can be received. */
    public static final int CONSUMERS_MIN = 8;

    /** Above this percentage of the heap, requests get less memory. */
    private static final int HIGH_PERCENT = 40;

    /** Above this percentage nothing is added. It is below the old generation, which has two thirds. */
    private static final int FULL_PERCENT = 60;

    /** The percentage above the limit for subscriptions that another member has confirmed. It exceeds the error of a measurement. */
    private static final int RESERVE_PERCENT = 5;

    /** A member of a cluster may use this much more, because Ratis keeps its last full segment on the heap. */
    private static final long MEMBER_BYTES = 8 << 20;

    /** The growth after which another full collection is worth its pause, in percent of the heap. */
    private static final int GROWTH_PERCENT = 4;

    /** The usable part of a heap of 256 MiB, without a survivor space. */
    private static final int DEFAULT_HEAP_MIB = 240;

    /** The TTL of a measurement, for refusals. */
    private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Null in a program that runs the server itself, because that program owns the heap. */
    private static volatile @Nullable RetainedHeapLimit ofProcess;

    private final long heapBytes;
    private final long fullBytes;
    private final LongSupplier used;
    private final Runnable collect;
    private final LongSupplier nanos;

    /** The heap in use without requests. Written under the lock, as are the next two. */
    private volatile long liveBytes;

    /** Whether the live bytes can include garbage. They never do above the limit. */
    private volatile boolean isEstimate = true;

    private volatile long measuredNanos;

    /**
     * @param used the heap in use with garbage, but without requests
     * @param collect runs a full collection
     */
    RetainedHeapLimit(long heapBytes, boolean isMember, LongSupplier used, Runnable collect, LongSupplier nanos) {
        this.heapBytes = heapBytes;
        this.fullBytes = percent(FULL_PERCENT) + (isMember ? MEMBER_BYTES : 0);
        this.used = used;
        this.collect = collect;
        this.nanos = nanos;
    }

    /**
     * @param isMember whether the server is a member of a cluster
     * @param requests the heap that requests use at the moment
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
                emitter.addNotificationListener((_, _) -> limit.collected(), null, null);
            }
        }
        install(limit);
    }

    static void install(@Nullable RetainedHeapLimit limit) {
        ofProcess = limit;
    }

    /** Called after each collection. */
    synchronized void collected() {
        long bytes = used.getAsLong();
        if (bytes <= liveBytes + percent(GROWTH_PERCENT)) {
            liveBytes = Math.min(liveBytes, bytes);
        } else if (bytes > fullBytes) {
            measure();
        } else {
            liveBytes = bytes;
            isEstimate = true;
        }
    }

    private void measure() {
        collect.run();
        liveBytes = used.getAsLong();
        measuredNanos = nanos.getAsLong();
        isEstimate = false;
    }

    /** Whether more than this is live. An idle server collects nothing, so an old result is measured again. */
    private boolean exceeds(long bytes) {
        if (liveBytes > bytes && isDoubtful()) {
            synchronized (this) {
                if (isDoubtful()) {
                    measure();
                }
            }
        }
        return liveBytes > bytes;
    }

    private boolean isDoubtful() {
        return isEstimate || nanos.getAsLong() - measuredNanos > VALID_NANOS;
    }

    private long percent(int percent) {
        return heapBytes / 100 * percent;
    }

    /** A limit of heap bytes that suits the default heap, reduced in proportion for a smaller one. */
    public static long scaled(long bytes) {
        return Math.min(bytes, bytes * (Runtime.getRuntime().maxMemory() >> 20) / DEFAULT_HEAP_MIB);
    }

    /** Whether nothing may be added that outlasts its request. */
    public static boolean isReached() {
        return isReachedWith(0);
    }

    /** Whether further objects of this size would exceed the limit. */
    public static boolean isReachedWith(long bytes) {
        RetainedHeapLimit limit = ofProcess;
        return limit != null && limit.exceeds(limit.fullBytes - bytes);
    }

    /** Whether not even that may be added which another member has admitted. Its subscriptions have to end. */
    public static boolean isReserveUsedUp() {
        RetainedHeapLimit limit = ofProcess;
        return limit != null && limit.exceeds(limit.fullBytes + limit.percent(RESERVE_PERCENT));
    }

    /** @throws SynapException LIMIT_REACHED if the limit {@link #isReached} */
    public static void check() {
        if (isReached()) {
            throw refusal();
        }
    }

    public static SynapException refusal() {
        return LimitHitCounter.HEAP.refuses(new SynapException(
                ErrorCode.LIMIT_REACHED,
                "connections, subscriptions, queues, rooms and groups use " + FULL_PERCENT
                        + " % of the heap; remove some, or set a larger heap with SYNAP_JAVA_OPTS=-Xmx"));
    }

    /** The bytes that requests cannot use of their part of the heap. */
    public static long withheldBytes() {
        RetainedHeapLimit limit = ofProcess;
        return limit == null ? 0 : Math.max(0, limit.liveBytes - limit.percent(HIGH_PERCENT));
    }

    /** Removes garbage from {@link #withheldBytes}. It can pause the process, so it is for requests that need these bytes. */
    public static void confirm() {
        RetainedHeapLimit limit = ofProcess;
        if (limit != null) {
            var _ = limit.exceeds(limit.percent(HIGH_PERCENT));
        }
    }
}
