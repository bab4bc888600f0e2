package io.synap.server.core.limit;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The heap that requests of all transports use from their arrival until they are answered. Thread-safe. There is one
 * for the process, because a process fails when its heap is used up.
 */
public final class RequestHeapBudget {
    /** Requests up to this size do not wait for larger ones. */
    private static final long SMALL_BYTES = 256 * 1024;

    private static final long WAIT_MILLIS_MAX = 5_000;

    /** Half of the heap; the rest is for connections, subscriptions and replies. */
    public static final RequestHeapBudget OF_PROCESS =
            new RequestHeapBudget(Runtime.getRuntime().maxMemory() / 2, WAIT_MILLIS_MAX);

    private final long bytesMax;
    private final long waitMillisMax;
    private final AtomicLong taken = new AtomicLong();
    private final LongAdder refused = new LongAdder();
    /** In order of arrival; guarded by itself. */
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    private volatile boolean awaited;

    private record Waiter(
            long bytes,
            long arrived,
            Executor loop,
            Consumer<@Nullable SynapException> end,
            AtomicReference<@Nullable Future<?>> timeout) {
        void end(@Nullable SynapException refusal) {
            Future<?> pending = timeout.get();
            if (pending != null) {
                // The timer would keep a possibly large request in memory until it expires.
                pending.cancel(false);
            }
            loop.execute(() -> end.accept(refusal));
        }
    }

    RequestHeapBudget(long bytesMax, long waitMillisMax) {
        this.bytesMax = bytesMax;
        this.waitMillisMax = waitMillisMax;
    }

    /**
     * Takes memory for a body that arrives; returns false if there is not enough. The limit is slightly higher than for
     * other uses, so that requests can arrive while large ones are read.
     */
    public boolean take(long bytes) {
        return take(bytes, bytesMax + bytesMax / 8);
    }

    /** Takes more memory while a request is read; returns false if there is not enough. */
    public boolean takeMore(long bytes) {
        return take(bytes, bytesMax);
    }

    /**
     * Takes memory to read a request that has arrived; returns false if others must end first.
     *
     * @param arrived the memory that the request already has, which does not count here
     */
    public boolean takeToRead(long bytes, long arrived) {
        return bytes <= SMALL_BYTES ? take(bytes) : !awaited && take(bytes, bytesMax + arrived);
    }

    private boolean take(long bytes, long limit) {
        if (takeUnlessWithheld(bytes, limit)) {
            return true;
        }
        if (taken.get() + bytes > limit) {
            return false;
        }
        RetainedHeapLimit.confirm();
        return takeUnlessWithheld(bytes, limit);
    }

    private boolean takeUnlessWithheld(long bytes, long limit) {
        // Small requests can always use an eighth, so that clients can remove what fills the heap.
        long left = Math.max(bytesMax / 8, limit - RetainedHeapLimit.withheldBytes());
        return taken.getAndUpdate(now -> now + bytes <= left ? now + bytes : now) + bytes <= left;
    }

    /**
     * Takes memory to read a request once there is enough, in order of arrival.
     *
     * @param arrived as for {@link #takeToRead}
     * @param timers runs the timeout
     * @param loop runs {@code end}
     * @param end receives null when the memory is taken, or an error after a timeout
     */
    public void await(
            long bytes, long arrived, EventExecutor timers, Executor loop, Consumer<@Nullable SynapException> end) {
        Waiter waiter = new Waiter(bytes, arrived, loop, end, new AtomicReference<>());
        synchronized (waiters) {
            waiter.timeout().set(timers.schedule(() -> endWait(waiter), waitMillisMax, TimeUnit.MILLISECONDS));
            waiters.add(waiter);
            awaited = true;
        }
        admit();
    }

    private void endWait(Waiter waiter) {
        boolean waited;
        synchronized (waiters) {
            waited = waiters.remove(waiter);
            awaited = !waiters.isEmpty();
        }
        if (waited) {
            waiter.end(exhausted());
            // The next request may need less.
            admit();
        }
    }

    public void release(long bytes) {
        taken.addAndGet(-bytes);
        if (awaited) {
            admit();
        }
    }

    private void admit() {
        synchronized (waiters) {
            for (Waiter next = waiters.peek();
                    next != null && take(next.bytes(), bytesMax + next.arrived());
                    next = waiters.peek()) {
                waiters.remove();
                next.end(null);
            }
            awaited = !waiters.isEmpty();
        }
    }

    /** The maximum for a single request. */
    public long bytesMax() {
        return bytesMax;
    }

    public long taken() {
        return taken.get();
    }

    /** The number of requests that were refused since the start because memory was missing. */
    public long refused() {
        return refused.sum();
    }

    /** The error for a request that can be sent again later. */
    public SynapException exhausted() {
        refused.increment();
        return LimitHitCounter.REQUEST_MEMORY.refuses(new SynapException(
                ErrorCode.OVERLOADED,
                "the current requests use all memory for requests, " + limit() + "; retry later"));
    }

    /** The error for a request that is too large. */
    public SynapException tooLarge() {
        refused.increment();
        return LimitHitCounter.REQUEST_MEMORY.refuses(new SynapException(
                ErrorCode.BODY_TOO_LARGE,
                "the request, or the number of its parts, is too large for the memory for requests, " + limit()));
    }

    private String limit() {
        return (bytesMax >> 20) + " MiB (half of the heap; SYNAP_JAVA_OPTS=-Xmx… sets it)";
    }
}
