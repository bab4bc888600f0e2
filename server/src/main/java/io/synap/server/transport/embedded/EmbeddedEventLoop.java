package io.synap.server.transport.embedded;

import io.synap.client.transport.Call;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.value.ProtoResultEncoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the commands of in-process clients on the threads of their callers. A thread enters the
 * {@link CallerRunsEventLoop}, which makes it the event loop, runs its command and any queued tasks, and leaves. If
 * another thread is inside, the command is queued. A background thread, the helper, runs timers and any tasks that no
 * caller runs. Confined to the thread that is inside, except where noted.
 *
 * <p>Results are delivered after that thread has left, because delivery runs the application's code.
 */
final class EmbeddedEventLoop {
    private static final int CALL_COUNT_INDEX = 0;
    private static final int DELIVERY_DEPTH_INDEX = 1;

    /** The shortest delay before a check for timed-out calls. */
    private static final int SWEEP_NANOS_MIN = 1_000_000;

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedEventLoop.class);
    private static final int TASKS_PER_ITERATION = 256;

    /** How often a caller enters the loop to run other threads' tasks, before it leaves them to the helper. */
    private static final int ITERATIONS_MAX = 8;

    private static final int OUTPUT_BYTES = 512;
    private static final long SWEEP_NANOS_MAX = 100_000_000;
    private static final long CLOSE_PARK_NANOS = 50_000;

    /** The number of calls of a thread between two checks of its stack depth; a power of two. */
    private static final int CALLS_PER_STACK_CHECK = 64;

    /** Two counters per thread: its number of calls, and its number of nested deliveries. */
    private static final ThreadLocal<int[]> THREAD_COUNTERS = ThreadLocal.withInitial(() -> new int[2]);

    private static final long STACK_UNWIND_DELAY_MILLIS = 1;

    private final CallerRunsEventLoop eventLoop;
    private final ScheduledExecutorService helper;
    private final CommandExecutor commands;
    private final int subscriptionsMax;

    /** The calls that could not finish immediately. {@link #sweep} checks their deadlines. */
    private final Set<EmbeddedCall> pendingCalls = new LinkedHashSet<>();
    /** Calls that wait because earlier ones wait for log capacity. */
    private final ArrayDeque<EmbeddedCall> heldCalls = new ArrayDeque<>();

    private int logCapacityWaiterCount;
    private long sweepDueNanos;
    private boolean sweepScheduled;
    private boolean closed;

    /** Finished calls that are not delivered yet, in order. */
    private @Nullable EmbeddedCall finishedHead;

    private @Nullable EmbeddedCall finishedTail;
    private List<EmbeddedSubscription> subscriptionsToDeliver = new ArrayList<>();

    /** An idle result encoder, kept for reuse. Thread-safe. */
    private final AtomicReference<@Nullable ProtoResultEncoder> spareEncoder = new AtomicReference<>();

    EmbeddedEventLoop(
            EmbeddedCommandProvider services,
            CommandMetricsRecorder metrics,
            int subscriptionsMax,
            ScheduledExecutorService helper) {
        this.subscriptionsMax = subscriptionsMax;
        this.helper = helper;
        eventLoop = new CallerRunsEventLoop(helper, this::runOnHelper);
        commands = new CommandExecutor(
                services.node(), services.control(), services.limits(), metrics, eventLoop, eventLoop);
        services.register(commands, metrics);
    }

    CallerRunsEventLoop eventLoop() {
        return eventLoop;
    }

    CommandExecutor commands() {
        return commands;
    }

    /** The subscription limit per client. */
    int subscriptionsMax() {
        return subscriptionsMax;
    }

    /** Executes a call now if no other thread is inside, otherwise after the waiting tasks. Thread-safe. */
    void submit(EmbeddedCall call) {
        boolean deep = isStackDeep();
        if (deep) {
            call.requireCompletionOnHelper();
        }
        if (!deep && eventLoop.enter()) {
            try {
                eventLoop.runTasks(TASKS_PER_ITERATION);
                // Earlier calls of the same thread may still wait. They must run first.
                if (eventLoop.hasTasks()) {
                    enqueue(call);
                } else {
                    startOrHold(call);
                }
            } finally {
                drainExitAndDeliver();
            }
        } else {
            enqueue(call);
        }
    }

    private void enqueue(EmbeddedCall call) {
        call.addToInFlightCount();
        if (!eventLoop.offer(() -> startOrHold(call))) {
            call.failOnClosedLoop();
        }
    }

    /**
     * Whether the caller's stack is so deep that the helper thread must complete the call. Callbacks usually run
     * synchronously, so an application that makes each call from the previous call's callback would overflow its stack.
     * The depth is measured only once in {@link #CALLS_PER_STACK_CHECK} calls.
     */
    private static boolean isStackDeep() {
        int[] counters = THREAD_COUNTERS.get();
        if (++counters[CALL_COUNT_INDEX] % CALLS_PER_STACK_CHECK != 0) {
            return false;
        }
        if (StackDepthCheck.isDeep()) {
            // The next call checks again, because the stack may still be deep.
            counters[CALL_COUNT_INDEX]--;
            return true;
        }
        return false;
    }

    /** Runs a task now if no other thread is inside, otherwise later. Thread-safe. */
    void execute(Runnable task) {
        if (eventLoop.enter()) {
            try {
                var _ = eventLoop.offer(task);
            } finally {
                drainExitAndDeliver();
            }
        } else {
            eventLoop.execute(task);
        }
    }

    /** Runs the waiting tasks. Called by the helper. */
    private void runOnHelper() {
        if (eventLoop.enter()) {
            drainExitAndDeliver();
        }
    }

    /** Runs the waiting tasks, exits, and then delivers the results. */
    private void drainExitAndDeliver() {
        EmbeddedCall finished = null;
        EmbeddedCall tail = null;
        List<EmbeddedSubscription> subscriptions = List.of();
        int iterations = 0;
        do {
            try {
                if (eventLoop.hasTasks()) {
                    eventLoop.runTasks(TASKS_PER_ITERATION);
                }
                if (finishedHead != null) {
                    if (tail == null) {
                        finished = finishedHead;
                    } else {
                        tail.next = finishedHead;
                    }
                    tail = finishedTail;
                    finishedHead = null;
                    finishedTail = null;
                }
                subscriptions = takeSubscriptionsToDeliver(subscriptions);
            } finally {
                // Must happen even after an error. Otherwise no thread could enter again.
                eventLoop.exit();
            }
            iterations++;
        } while (eventLoop.hasTasks() && iterations < ITERATIONS_MAX && eventLoop.enter());
        if (eventLoop.hasTasks()) {
            eventLoop.wakeHelper();
        }
        deliver(finished, subscriptions);
    }

    private List<EmbeddedSubscription> takeSubscriptionsToDeliver(List<EmbeddedSubscription> previous) {
        if (subscriptionsToDeliver.isEmpty()) {
            return previous;
        }
        List<EmbeddedSubscription> all = subscriptionsToDeliver;
        subscriptionsToDeliver = new ArrayList<>();
        all.addAll(0, previous);
        return all;
    }

    private void deliver(@Nullable EmbeddedCall finished, List<EmbeddedSubscription> subscriptions) {
        if (finished == null && subscriptions.isEmpty()) {
            return;
        }
        int[] counters = THREAD_COUNTERS.get();
        counters[DELIVERY_DEPTH_INDEX]++;
        try {
            for (EmbeddedCall call = finished; call != null; ) {
                EmbeddedCall next = call.next;
                call.next = null;
                if (call.completesOnHelper()) {
                    deliverOnHelper(call);
                } else {
                    runCallback(call::completeOrResubmit);
                }
                call = next;
            }
            subscriptions.forEach(subscription -> runCallback(subscription::deliver));
        } finally {
            counters[DELIVERY_DEPTH_INDEX]--;
        }
    }

    /** Whether the calling thread is delivering results. It must not block then, because other results may follow. */
    static boolean isDelivering() {
        return THREAD_COUNTERS.get()[DELIVERY_DEPTH_INDEX] > 0;
    }

    /**
     * Completes a call on the helper thread, after a short delay in which the caller can return from its deep stack.
     */
    private void deliverOnHelper(EmbeddedCall call) {
        try {
            var _ = helper.schedule(
                    () -> runCallback(call::completeOrResubmit), STACK_UNWIND_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException terminated) {
            runCallback(call::completeOrResubmit);
        }
    }

    /** Runs an application callback. An exception is only logged, so that the remaining results are still delivered. */
    private static void runCallback(Runnable listener) {
        try {
            listener.run();
        } catch (Throwable e) {
            LOG.error("a callback threw an exception", e);
        }
    }

    private void startOrHold(EmbeddedCall call) {
        call.assignLoop(this);
        if (closed || call.needsNoFurtherWork()) {
            call.failAndCancel(call.transport().closedReason());
        } else if (logCapacityWaiterCount > 0 || !heldCalls.isEmpty()) {
            trackPending(call);
            heldCalls.add(call);
        } else {
            startCall(call);
        }
    }

    private void startCall(EmbeddedCall call) {
        try {
            commands.replyScheduler().run(call);
        } catch (Throwable e) {
            LOG.error("a call failed", e);
            call.failUnexpectedly(e);
        }
    }

    private void startHeldCalls() {
        while (logCapacityWaiterCount == 0) {
            EmbeddedCall next = heldCalls.poll();
            if (next == null) {
                return;
            }
            if (next.needsNoFurtherWork()) {
                next.failAndCancel(next.transport().closedReason());
            } else {
                startCall(next);
            }
        }
    }

    /**
     * Called when a call starts or stops waiting for log capacity. Later calls are held meanwhile, to preserve their
     * order.
     */
    void onLogCapacityWait(boolean waits) {
        logCapacityWaiterCount += waits ? 1 : -1;
        if (logCapacityWaiterCount == 0 && !heldCalls.isEmpty()) {
            eventLoop.execute(this::startHeldCalls);
        }
    }

    /** Watches the deadline of a pending call. */
    void trackPending(EmbeddedCall call) {
        if (pendingCalls.add(call)) {
            call.addToInFlightCount();
            scheduleSweep(call.deadlineNanos());
        }
    }

    /** Queues a finished call for delivery. */
    void queueForDelivery(EmbeddedCall call) {
        untrackPending(call);
        EmbeddedCall previous = finishedTail;
        if (previous == null) {
            finishedHead = call;
        } else {
            previous.next = call;
        }
        finishedTail = call;
    }

    void untrackPending(EmbeddedCall call) {
        if (!pendingCalls.isEmpty()) {
            pendingCalls.remove(call);
        }
    }

    void markForDelivery(EmbeddedSubscription subscription) {
        subscriptionsToDeliver.add(subscription);
    }

    private void scheduleSweep(long deadlineNanos) {
        long now = System.nanoTime();
        long dueNanos = now + Math.clamp(deadlineNanos - now, SWEEP_NANOS_MIN, SWEEP_NANOS_MAX);
        if (!sweepScheduled || dueNanos - sweepDueNanos < 0) {
            sweepScheduled = true;
            sweepDueNanos = dueNanos;
            var _ = eventLoop.schedule(this::sweep, dueNanos - now, TimeUnit.NANOSECONDS);
        }
    }

    /** Ends calls that have timed out or were cancelled. */
    private void sweep() {
        long now = System.nanoTime();
        if (sweepDueNanos - now > 0) {
            return; // This timer was superseded by another one.
        }
        sweepScheduled = false;
        commands.replyScheduler().failOverdue(now);
        for (EmbeddedCall call : List.copyOf(pendingCalls)) {
            call.failIfCancelledOrOverdue(now);
        }
        pendingCalls.forEach(call -> scheduleSweep(call.deadlineNanos()));
    }

    /** Ends the wait of a call, if this loop has it. */
    void cancelWait(Call<?> call) {
        pendingCalls.stream()
                .filter(candidate -> candidate.wraps(call))
                .findFirst()
                .ifPresent(EmbeddedCall::cancelWait);
    }

    /** Ends the pending calls of a transport. */
    void failPendingCallsOf(EmbeddedTransport transport) {
        for (EmbeddedCall call : List.copyOf(pendingCalls)) {
            if (call.transport() == transport) {
                call.failAndCancel(transport.closedReason());
            }
        }
    }

    /** Returns an empty encoder. Thread-safe. */
    ProtoResultEncoder acquireEncoder() {
        ProtoResultEncoder free = spareEncoder.getAndSet(null);
        return free == null ? ProtoResultEncoder.forResponses(OUTPUT_BYTES) : free;
    }

    /** Clears an encoder and keeps it for reuse. Thread-safe. */
    void releaseEncoder(ProtoResultEncoder output) {
        output.clear();
        spareEncoder.set(output);
    }

    /** Ends the loop. No command executes after this method has returned. Thread-safe. */
    void close() {
        boolean terminated = false;
        while (!terminated) {
            while (!eventLoop.enter()) {
                LockSupport.parkNanos(CLOSE_PARK_NANOS);
            }
            closed = true;
            terminated = eventLoop.tryTerminate();
            drainExitAndDeliver();
        }
    }
}
