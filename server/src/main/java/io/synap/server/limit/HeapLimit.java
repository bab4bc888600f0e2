package io.synap.server.limit;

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
 * <p>The heap is measured, not calculated. The use after a collection includes old garbage, so a high value is confirmed by
 * a full collection.
 */
public final class HeapLimit {
    /** The consumers that a queue or group can always have, so that its messages can be received. */
    public static final int CONSUMERS_MIN = 8;

    /** Above this percentage of the heap, requests get less memory. */
    private static final int HIGH_PERCENT = 40;

    /** Above this percentage nothing is added. It is below the old generation, which has two thirds. */
    private static final int FULL_PERCENT = 60;

    /** The growth after which another full collection is worth its pause, in percent of the heap. */
    private static final int GROWTH_PERCENT = 4;

    /** How long refusals rely on a measurement. */
    private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Null in a program that runs the server itself, because that program owns the heap. */
    private static volatile @Nullable HeapLimit ofProcess;

    private final long heapBytes;
    private final LongSupplier used;
    private final Runnable collect;
    private final LongSupplier nanos;

    /** The heap in use without garbage and requests; exact only above {@link #HIGH_PERCENT}. Written under the lock. */
    private volatile long liveBytes;

    private volatile long measuredNanos;

    /**
     * @param used the heap in use with garbage, but without requests
     * @param collect runs a full collection
     */
    HeapLimit(long heapBytes, LongSupplier used, Runnable collect, LongSupplier nanos) {
        this.heapBytes = heapBytes;
        this.used = used;
        this.collect = collect;
        this.nanos = nanos;
    }

    /** @param requests the heap that requests use at the moment */
    public static void watch(LongSupplier requests) {
        Runtime jvm = Runtime.getRuntime();
        HeapLimit limit = new HeapLimit(
                jvm.maxMemory(),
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

    static void install(@Nullable HeapLimit limit) {
        ofProcess = limit;
    }

    /** Called after each collection. */
    synchronized void collected() {
        long bytes = used.getAsLong();
        if (bytes > Math.max(percent(HIGH_PERCENT), liveBytes + percent(GROWTH_PERCENT))) {
            measure();
        } else {
            liveBytes = Math.min(liveBytes, bytes);
        }
    }

    private void measure() {
        collect.run();
        liveBytes = used.getAsLong();
        measuredNanos = nanos.getAsLong();
    }

    /** The live bytes above a percentage. An idle server collects nothing, so an old result is measured again. */
    private long above(int percent) {
        if (liveBytes > percent(percent) && isOutdated()) {
            synchronized (this) {
                if (isOutdated()) {
                    measure();
                }
            }
        }
        return Math.max(0, liveBytes - percent(percent));
    }

    private boolean isOutdated() {
        return nanos.getAsLong() - measuredNanos > VALID_NANOS;
    }

    private long percent(int percent) {
        return heapBytes / 100 * percent;
    }

    /** Whether nothing may be added that outlasts its request. */
    public static boolean isReached() {
        HeapLimit limit = ofProcess;
        return limit != null && limit.above(FULL_PERCENT) > 0;
    }

    /** @throws SynapException LIMIT_REACHED if the limit {@link #isReached} */
    public static void check() {
        if (isReached()) {
            throw refusal();
        }
    }

    public static SynapException refusal() {
        return Limit.HEAP.refuses(new SynapException(
                ErrorCode.LIMIT_REACHED,
                "subscriptions, queues, rooms, groups and consumers use " + FULL_PERCENT
                        + " % of the heap; remove some, or set a larger heap with SYNAP_JAVA_OPTS=-Xmx"));
    }

    /** The bytes that requests cannot use of their part of the heap. */
    public static long withheldBytes() {
        HeapLimit limit = ofProcess;
        return limit == null ? 0 : Math.max(0, limit.liveBytes - limit.percent(HIGH_PERCENT));
    }

    /** Updates {@link #withheldBytes}, after a request found too little memory. */
    public static void update() {
        HeapLimit limit = ofProcess;
        if (limit != null) {
            var _ = limit.above(HIGH_PERCENT);
        }
    }
}
