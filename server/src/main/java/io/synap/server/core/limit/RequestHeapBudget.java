package io.synap.server.core.limit;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The heap budget for in-flight requests of all transports, from arrival to response. Thread-safe. It is process-wide,
 * because an exhausted heap fails the whole process.
 */
public final class RequestHeapBudget {
    /** Requests up to this size do not wait for larger ones. */
    private static final long SMALL_BYTES = 256 * 1024;

    private static final long WAIT_MILLIS_MAX = 5_000;

    /** Half of the heap; the rest is for connections, subscriptions and replies. */
    public static final RequestHeapBudget GLOBAL =
            new RequestHeapBudget(Runtime.getRuntime().maxMemory() / 2, WAIT_MILLIS_MAX);

    private final long bytesMax;
    private final long waitMillisMax;
    private final AtomicLong reservedBytes = new AtomicLong();
    private final LongAdder refusedCount = new LongAdder();
    /** The waiting requests in arrival order; guarded by itself. */
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    private volatile boolean hasWaiters;

    private record Waiter(
            long bytes,
            long heldBytes,
            EventExecutor timers,
            Executor loop,
            Consumer<@Nullable SynapException> callback,
            AtomicReference<@Nullable Future<?>> timeout) {
        /** Schedules the callback; returns false if the event loop has shut down. */
        boolean complete(@Nullable SynapException refusal) {
            try {
                Future<?> pending = timeout.get();
                if (pending != null) {
                    // The timer would keep a possibly large request in memory until it expires.
                    pending.cancel(false);
                }
                loop.execute(() -> callback.accept(refusal));
                return true;
            } catch (RejectedExecutionException _) {
                return false;
            }
        }
    }

    RequestHeapBudget(long bytesMax, long waitMillisMax) {
        this.bytesMax = bytesMax;
        this.waitMillisMax = waitMillisMax;
    }

    /**
     * Reserves memory for an incoming body; returns false if there is not enough. The limit is slightly higher than for
     * other uses, so that requests can arrive while large ones are parsed.
     */
    public boolean tryReserve(long bytes) {
        return tryReserveUpTo(bytes, bytesMax + bytesMax / 8);
    }

    /** Reserves more memory while a request is parsed; returns false if there is not enough. */
    public boolean tryReserveMore(long bytes) {
        return tryReserveUpTo(bytes, bytesMax);
    }

    /**
     * Reserves memory to parse a received request; returns false if other requests must finish first.
     *
     * @param heldBytes the memory that the request already holds, which does not count against the limit
     */
    public boolean tryReserveForParsing(long bytes, long heldBytes) {
        // A small request bypasses the queue; a large one must not overtake waiting requests.
        return bytes <= SMALL_BYTES ? tryReserve(bytes) : !hasWaiters && tryReserveUpTo(bytes, bytesMax + heldBytes);
    }

    private boolean tryReserveUpTo(long bytes, long limit) {
        if (tryReserveWithinReducedLimit(bytes, limit)) {
            return true;
        }
        if (reservedBytes.get() + bytes > limit) {
            return false;
        }
        // Only the deduction for long-lived objects prevents the reservation. It may include garbage, so measure again
        // and retry.
        RetainedHeapLimit.refreshMeasurement();
        return tryReserveWithinReducedLimit(bytes, limit);
    }

    /** Reserves memory within the limit, reduced by the part of the budget that long-lived objects occupy. */
    private boolean tryReserveWithinReducedLimit(long bytes, long limit) {
        // An eighth of the budget is always available, so that clients can still delete the objects that fill the heap.
        long effectiveLimit = Math.max(bytesMax / 8, limit - RetainedHeapLimit.withheldBytes());
        return reservedBytes.getAndUpdate(reserved -> reserved + bytes <= effectiveLimit ? reserved + bytes : reserved)
                        + bytes
                <= effectiveLimit;
    }

    /**
     * Waits, in arrival order, until the memory to parse a request can be reserved.
     *
     * @param heldBytes as for {@link #tryReserveForParsing}
     * @param timers runs the timeout
     * @param loop runs the callback
     * @param callback receives null when the memory is reserved, or an error after a timeout. It is not called if the
     *     event loop shuts down first
     */
    public void await(
            long bytes,
            long heldBytes,
            EventExecutor timers,
            Executor loop,
            Consumer<@Nullable SynapException> callback) {
        Waiter waiter = new Waiter(bytes, heldBytes, timers, loop, callback, new AtomicReference<>());
        synchronized (waiters) {
            waiter.timeout().set(timers.schedule(() -> onTimeout(waiter), waitMillisMax, TimeUnit.MILLISECONDS));
            waiters.add(waiter);
            hasWaiters = true;
        }
        admitWaiters();
    }

    private void onTimeout(Waiter waiter) {
        boolean wasWaiting;
        synchronized (waiters) {
            wasWaiting = waiters.remove(waiter);
            hasWaiters = !waiters.isEmpty();
        }
        if (wasWaiting) {
            var _ = waiter.complete(overloadedError());
            // The next request may need less.
            admitWaiters();
        }
    }

    public void release(long bytes) {
        reservedBytes.addAndGet(-bytes);
        if (hasWaiters) {
            admitWaiters();
        }
    }

    private void admitWaiters() {
        synchronized (waiters) {
            for (Waiter next = waiters.peek(); next != null; next = waiters.peek()) {
                if (next.timers().isShutdown()) {
                    // The budget outlives an in-process restart, and this request's timeout will never fire.
                    waiters.remove();
                    continue;
                }
                if (!tryReserveUpTo(next.bytes(), bytesMax + next.heldBytes())) {
                    break;
                }
                waiters.remove();
                if (!next.complete(null)) {
                    reservedBytes.addAndGet(-next.bytes());
                }
            }
            hasWaiters = !waiters.isEmpty();
        }
    }

    /** The maximum for a single request. */
    public long bytesMax() {
        return bytesMax;
    }

    public long reservedBytes() {
        return reservedBytes.get();
    }

    /** The number of requests refused for lack of memory since the start. */
    public long refusedCount() {
        return refusedCount.sum();
    }

    /** Counts a refusal, and returns the retryable OVERLOADED error. */
    public SynapException overloadedError() {
        refusedCount.increment();
        return LimitHitCounter.REQUEST_MEMORY.recordRefusal(new SynapException(
                ErrorCode.OVERLOADED,
                "the current requests use all memory for requests, " + describeLimit() + "; retry later"));
    }

    /** Counts a refusal, and returns the error for a request that exceeds the whole budget. */
    public SynapException tooLargeError() {
        refusedCount.increment();
        return LimitHitCounter.REQUEST_MEMORY.recordRefusal(new SynapException(
                ErrorCode.BODY_TOO_LARGE,
                "the request, or the number of its parts, is too large for the memory for requests, "
                        + describeLimit()));
    }

    private String describeLimit() {
        return (bytesMax >> 20) + " MiB (half of the heap; SYNAP_JAVA_OPTS=-Xmx… sets it)";
    }
}
