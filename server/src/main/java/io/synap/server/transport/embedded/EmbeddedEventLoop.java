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
 * Executes commands on the threads of their callers. Confined to the thread that has entered its executor, except where
 * noted.
 *
 * <p>Results are delivered after that thread has left the executor, because delivery runs the application's code.
 */
final class EmbeddedEventLoop {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedEventLoop.class);
    private static final int TASKS_PER_ITERATION = 256;
    /** How often a caller enters the loop to run other threads' tasks, before it leaves them to the helper. */
    private static final int ITERATIONS_MAX = 8;

    private static final int OUTPUT_BYTES = 512;
    private static final long SWEEP_NANOS_MAX = 100_000_000;
    private static final long CLOSE_PARK_NANOS = 50_000;
    /** The number of calls of a thread between two checks of its stack depth; a power of two. */
    private static final int CALLS_PER_CHECK = 64;

    /** Per-thread counters: index 0 counts the thread's calls, and index 1 the deliveries on its stack. */
    private static final ThreadLocal<int[]> CALLS = ThreadLocal.withInitial(() -> new int[2]);

    private static final long UNWIND_MILLIS = 1;

    private final CallerRunsEventLoop eventLoop;
    private final ScheduledExecutorService helper;
    private final CommandExecutor commands;
    private final int subscriptionsMax;
    private final Set<EmbeddedCall> pending = new LinkedHashSet<>();
    /** Calls that wait because earlier ones wait for log capacity. */
    private final ArrayDeque<EmbeddedCall> held = new ArrayDeque<>();

    private int awaitingLogCapacity;
    private long sweepNanos;
    private boolean sweepScheduled;
    private boolean closed;

    /** Finished calls that are not delivered yet, in order. */
    private @Nullable EmbeddedCall finishedHead;

    private @Nullable EmbeddedCall finishedTail;
    private List<EmbeddedSubscription> subscriptionsToDeliver = new ArrayList<>();

    /** An idle result encoder, kept for reuse. Thread-safe. */
    private final AtomicReference<@Nullable ProtoResultEncoder> spareOutput = new AtomicReference<>();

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
            call.completeOnHelper();
        }
        if (!deep && eventLoop.enter()) {
            try {
                eventLoop.runTasks(TASKS_PER_ITERATION);
                // Earlier calls of the same thread may still wait. They must run first.
                if (eventLoop.hasTasks()) {
                    enqueue(call);
                } else {
                    run(call);
                }
            } finally {
                leave();
            }
        } else {
            enqueue(call);
        }
    }

    private void enqueue(EmbeddedCall call) {
        call.countPending();
        if (!eventLoop.offer(() -> run(call))) {
            call.refuse();
        }
    }

    /**
     * Whether the caller's stack is so deep that the helper thread must complete the call. Calls complete before they
     * return, so an application that makes the next call in a callback would overflow its stack. Only some calls are
     * checked.
     */
    private static boolean isStackDeep() {
        int[] counters = CALLS.get();
        if (++counters[0] % CALLS_PER_CHECK != 0) {
            return false;
        }
        if (StackDepthCheck.isDeep()) {
            // The next call checks again, because the stack may still be deep.
            counters[0]--;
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
                leave();
            }
        } else {
            eventLoop.execute(task);
        }
    }

    /** Runs the waiting tasks. Called by the helper. */
    private void runOnHelper() {
        if (eventLoop.enter()) {
            leave();
        }
    }

    /** Runs the waiting tasks, exits, and then delivers the results. */
    private void leave() {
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
        int[] counters = CALLS.get();
        counters[1]++;
        try {
            for (EmbeddedCall call = finished; call != null; ) {
                EmbeddedCall next = call.next;
                call.next = null;
                if (call.completesOnHelper()) {
                    deliverLater(call);
                } else {
                    deliver(call::deliver);
                }
                call = next;
            }
            subscriptions.forEach(subscription -> deliver(subscription::deliver));
        } finally {
            counters[1]--;
        }
    }

    /** Whether the calling thread is delivering results. It must not block then, because other results may follow. */
    static boolean isDelivering() {
        return CALLS.get()[1] > 0;
    }

    /**
     * Completes a call on the helper thread, after a short delay in which the caller can return from its deep stack.
     */
    private void deliverLater(EmbeddedCall call) {
        try {
            var _ = helper.schedule(() -> deliver(call::deliver), UNWIND_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException terminated) {
            deliver(call::deliver);
        }
    }

    /** Runs an application callback. An exception is only logged, so that the remaining results are still delivered. */
    private static void deliver(Runnable listener) {
        try {
            listener.run();
        } catch (Throwable e) {
            LOG.error("a callback threw an exception", e);
        }
    }

    private void run(EmbeddedCall call) {
        call.executeOn(this);
        if (closed || call.isFinished()) {
            call.end(call.transport().closedReason());
        } else if (awaitingLogCapacity > 0 || !held.isEmpty()) {
            register(call);
            held.add(call);
        } else {
            begin(call);
        }
    }

    private void begin(EmbeddedCall call) {
        try {
            commands.replyScheduler().run(call);
        } catch (Throwable e) {
            LOG.error("a call failed", e);
            call.failUnexpectedly(e);
        }
    }

    private void runHeld() {
        while (awaitingLogCapacity == 0) {
            EmbeddedCall next = held.poll();
            if (next == null) {
                return;
            }
            if (next.isFinished()) {
                next.end(next.transport().closedReason());
            } else {
                begin(next);
            }
        }
    }

    /**
     * Called when a call starts or stops waiting for log capacity. Later calls are held meanwhile, to preserve their
     * order.
     */
    void awaitsLogCapacity(boolean waits) {
        awaitingLogCapacity += waits ? 1 : -1;
        if (awaitingLogCapacity == 0 && !held.isEmpty()) {
            eventLoop.execute(this::runHeld);
        }
    }

    /** Watches the deadline of a pending call. */
    void register(EmbeddedCall call) {
        if (pending.add(call)) {
            call.countPending();
            scheduleSweep(call.deadlineNanos());
        }
    }

    /** Queues a finished call for delivery. */
    void addFinished(EmbeddedCall call) {
        remove(call);
        EmbeddedCall previous = finishedTail;
        if (previous == null) {
            finishedHead = call;
        } else {
            previous.next = call;
        }
        finishedTail = call;
    }

    void remove(EmbeddedCall call) {
        if (!pending.isEmpty()) {
            pending.remove(call);
        }
    }

    void markForDelivery(EmbeddedSubscription subscription) {
        subscriptionsToDeliver.add(subscription);
    }

    private void scheduleSweep(long deadlineNanos) {
        long now = System.nanoTime();
        long dueNanos = now + Math.clamp(deadlineNanos - now, 1_000_000, SWEEP_NANOS_MAX);
        if (!sweepScheduled || dueNanos - sweepNanos < 0) {
            sweepScheduled = true;
            sweepNanos = dueNanos;
            var _ = eventLoop.schedule(this::sweep, dueNanos - now, TimeUnit.NANOSECONDS);
        }
    }

    /** Ends calls that have timed out or were cancelled. */
    private void sweep() {
        long now = System.nanoTime();
        if (sweepNanos - now > 0) {
            return; // This timer was superseded by another one.
        }
        sweepScheduled = false;
        commands.replyScheduler().failOverdue(now);
        for (EmbeddedCall call : List.copyOf(pending)) {
            call.sweep(now);
        }
        pending.forEach(call -> scheduleSweep(call.deadlineNanos()));
    }

    /** Ends the wait of a call, if this loop has it. */
    void cancel(Call<?> call) {
        pending.stream().filter(candidate -> candidate.isFor(call)).findFirst().ifPresent(EmbeddedCall::cancelWait);
    }

    /** Ends the pending calls of a transport. */
    void end(EmbeddedTransport transport) {
        for (EmbeddedCall call : List.copyOf(pending)) {
            if (call.transport() == transport) {
                call.end(transport.closedReason());
            }
        }
    }

    /** Returns an empty output. Thread-safe. */
    ProtoResultEncoder resultEncoder() {
        ProtoResultEncoder free = spareOutput.getAndSet(null);
        return free == null ? ProtoResultEncoder.forResponses(OUTPUT_BYTES) : free;
    }

    /** Accepts an output for reuse. Thread-safe. */
    void returnOutput(ProtoResultEncoder output) {
        output.clear();
        spareOutput.set(output);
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
            leave();
        }
    }
}
