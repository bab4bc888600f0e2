package io.synap.client.work;

import io.synap.client.callback.Guard;
import io.synap.client.callback.MonitorCondition;
import io.synap.client.callback.PatientExecutor;
import io.synap.client.error.ClientFault;
import io.synap.client.error.InvalidRequestException;
import io.synap.client.error.SynapClientException;
import io.synap.client.live.RevocableSubscription;
import io.synap.client.transport.Caller;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The worker loop that queue and stream consumers share. It has one slot per concurrent handler. Each slot takes items
 * from a publisher, calls the handler, and settles (acks or nacks) the items. Releasing an item returns it to the
 * server without counting a failure. Thread-safe.
 *
 * <p>A slot uses a thread only while it has items. At most {@link WorkOptions#ahead} items are prefetched. Exceptions
 * of a handler do not stop the slot. If the publisher ends, it is subscribed to again after a backoff. When the worker
 * closes, it revokes its demand first and cancels the subscription last, because cancelling may release items that are
 * still being processed. It also revokes its demand while all its handlers hang, that is, run longer than
 * {@link WorkOptions#keepMax}.
 */
public final class Work<T> implements Worker {
    private static final Duration PAUSE_MIN = Duration.ofMillis(100);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(5);
    /** After this time a slot lets other tasks of the executor run. */
    private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private enum State {
        RUNNING,
        /** Takes no more items; running handlers may finish. */
        CLOSING,
        OVER
    }

    private final Flow.Publisher<T> source;
    private final Handler<T> handler;
    private final Settling<T> acknowledger;
    private final WorkOptions options;
    private final PatientExecutor executor;
    private final WorkerListener listener;
    private final Backoff backoff = new Backoff(PAUSE_MIN, PAUSE_MAX, new SplittableRandom(System.nanoTime()));
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final MonitorCondition stateChanged = new MonitorCondition(this);

    // The received items that no slot has taken yet. This and the following fields are guarded by this.
    private final ArrayDeque<T> prefetched = new ArrayDeque<>();
    private final List<WorkerConcurrencySlot<T>> slots = new ArrayList<>();
    private final ArrayDeque<WorkerConcurrencySlot<T>> idleSlots = new ArrayDeque<>();
    private State state = State.RUNNING;

    /** The current subscription to the source; null between subscriptions. */
    private @Nullable Intake intake;

    /** The periodic task that extends the leases of held items; null if disabled or stopped. */
    private @Nullable Rhythm heartbeat;

    /** True while a slot waits in {@link #awaitFullBatch}. */
    private boolean isFillingBatch;

    private int runningItems;
    private long handledCount;
    private long failedCount;
    private long releasedCount;
    /** The error that stopped the worker; null if it was closed normally. */
    private @Nullable Throwable fatalError;

    private Work(
            Flow.Publisher<T> source,
            Handler<T> handler,
            Settling<T> acknowledger,
            WorkOptions options,
            Executor executor,
            WorkerListener listener) {
        this.source = source;
        this.handler = handler;
        this.acknowledger = acknowledger;
        this.options = options;
        this.executor = new PatientExecutor(executor);
        this.listener = GuardedListener.of(listener);
        for (int i = 0; i < options.concurrency(); i++) {
            WorkerConcurrencySlot<T> slot = new WorkerConcurrencySlot<>();
            slots.add(slot);
            idleSlots.add(slot);
        }
    }

    /**
     * Starts a worker.
     *
     * @param source subscribed to at once, and again when it ends
     * @param executor runs the handlers
     */
    public static <T> Worker start(
            Flow.Publisher<T> source,
            Handler<T> handler,
            Settling<T> acknowledger,
            WorkOptions options,
            Executor executor,
            WorkerListener listener) {
        Work<T> work = new Work<>(source, handler, acknowledger, options, executor, listener);
        if (!options.beat().isZero()) {
            work.startHeartbeat();
        }
        work.subscribe();
        return work;
    }

    private synchronized void startHeartbeat() {
        heartbeat = Rhythm.every(options.beat(), "synap-worker-beat", this::extendLeases);
    }

    @Override
    public synchronized boolean isRunning() {
        return state == State.RUNNING;
    }

    @Override
    public synchronized WorkerFigures figures() {
        return new WorkerFigures(handledCount, failedCount, releasedCount, runningItems, prefetched.size());
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended.minimalCompletionStage();
    }

    private void subscribe() {
        Intake next = new Intake();
        synchronized (this) {
            if (state != State.RUNNING) {
                return;
            }
            intake = next;
        }
        try {
            source.subscribe(next);
        } catch (RuntimeException e) {
            next.terminate(e);
        }
    }

    /** Resubscribes after a backoff, or closes the worker if the error is permanent. */
    private void onSourceLost(Throwable reason) {
        listener.sourceLost(reason);
        if (reason instanceof InvalidRequestException
                || (reason instanceof SynapClientException clientError && clientError.is(ClientFault.CLIENT_CLOSED))) {
            synchronized (this) {
                fatalError = fatalError == null ? reason : fatalError;
            }
            beginClosing();
            return;
        }
        Executor later =
                CompletableFuture.delayedExecutor(backoff.next().toMillis(), TimeUnit.MILLISECONDS, this::submit);
        later.execute(this::subscribe);
    }

    private void submit(Runnable task) {
        executor.execute(task, this::onExecutorRejected);
    }

    private void onExecutorRejected(RejectedExecutionException rejection) {
        synchronized (this) {
            fatalError = rejection;
        }
        listener.sourceLost(rejection);
        stop();
    }

    /** Starts an idle slot if there are items for it. */
    private void startIdleSlot() {
        WorkerConcurrencySlot<T> slot;
        synchronized (this) {
            if (!hasWork()) {
                return;
            }
            slot = idleSlots.poll();
        }
        if (slot != null) {
            submit(() -> run(slot));
        }
    }

    private void run(WorkerConcurrencySlot<T> slot) {
        long began = System.nanoTime();
        while (assignBatch(slot)) {
            startIdleSlot();
            CompletionStage<?> result = handle(slot);
            // A synchronous handler has succeeded, so the slot continues on this thread.
            if (Handler.Done.is(result)) {
                completeBatch(slot, null);
                if (System.nanoTime() - began > TIME_SLICE_NANOS) {
                    submit(() -> run(slot));
                    return;
                }
            } else {
                var unused = result.whenComplete((done, failure) -> {
                    completeBatch(slot, failure);
                    submit(() -> run(slot));
                });
                return;
            }
        }
    }

    /** Whether there are items for a slot: while a batch is gathered, only a full one. Called under the lock. */
    private boolean hasWork() {
        return state == State.RUNNING
                && !prefetched.isEmpty()
                && (!isFillingBatch || prefetched.size() >= options.batchMax());
    }

    /** Assigns items to the slot; false if there are none and it becomes idle. */
    private boolean assignBatch(WorkerConcurrencySlot<T> slot) {
        synchronized (this) {
            if (prefetched.isEmpty() || prefetched.size() >= options.batchMax() || isFillingBatch) {
                return assignPrefetched(slot);
            }
            isFillingBatch = true;
        }
        awaitFullBatch();
        synchronized (this) {
            isFillingBatch = false;
            return assignPrefetched(slot);
        }
    }

    /** Waits a limited time for the batch to become full. */
    private void awaitFullBatch() {
        try {
            stateChanged.await(
                    () -> state != State.RUNNING || prefetched.size() >= options.batchMax(),
                    options.batchWait().toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Called under the lock. */
    private boolean assignPrefetched(WorkerConcurrencySlot<T> slot) {
        if (!hasWork()) {
            idleSlots.add(slot);
            return false;
        }
        int count = Math.min(prefetched.size(), options.batchMax());
        List<T> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            items.add(prefetched.remove());
        }
        slot.items = List.copyOf(items);
        runningItems += count;
        slot.sinceNanos = System.nanoTime();
        slot.thread = Thread.currentThread();
        return true;
    }

    private CompletionStage<?> handle(WorkerConcurrencySlot<T> slot) {
        try {
            return Objects.requireNonNull(handler.handle(slot.items), "the handler's stage");
        } catch (Throwable e) {
            // After any exception the items are nacked, the listener is notified, and the slot continues.
            return CompletableFuture.failedStage(e);
        } finally {
            detachThread(slot);
        }
    }

    /**
     * Detaches the thread from the slot so that it is no longer interrupted, and clears an interrupt meant for the
     * handler.
     */
    private synchronized void detachThread(WorkerConcurrencySlot<T> slot) {
        slot.thread = null;
        if (slot.abandoned) {
            Thread.interrupted();
        }
    }

    private void completeBatch(WorkerConcurrencySlot<T> slot, @Nullable Throwable failure) {
        List<T> items = slot.items;
        synchronized (this) {
            if (slot.abandoned) {
                return; // stop() has already released the items, so the handler's result is ignored.
            }
        }
        settle(items, failure);
        boolean hasFailed = failure != null && acknowledger.isFailure(Caller.cause(failure));
        synchronized (this) {
            if (failure == null) {
                handledCount += items.size();
            } else if (hasFailed) {
                failedCount += items.size();
            } else {
                releasedCount += items.size();
            }
            if (slot.abandoned) {
                // stop() counted these items as released while they were being settled; this avoids counting them
                // twice.
                releasedCount -= items.size();
            }
            runningItems -= items.size();
            slot.items = List.of();
        }
        replenish();
        endIfDone();
    }

    /** Settles the items. The slot continues after any exception, for example from the failure's own methods. */
    private void settle(List<T> items, @Nullable Throwable failure) {
        Guard.run("the code that settles items (their leases will expire)", () -> {
            if (failure == null) {
                acknowledger.succeeded(items);
            } else {
                Throwable reason = Caller.cause(failure);
                acknowledger.failed(items, reason);
                if (acknowledger.isFailure(reason)) {
                    listener.handlerFailed(items, reason);
                }
            }
        });
    }

    private void replenish() {
        Intake current;
        synchronized (this) {
            current = intake;
        }
        if (current != null) {
            current.replenish();
        }
    }

    /**
     * Extends the leases of all held items, except those of hanging handlers. If all handlers hang, releases the
     * prefetched items instead.
     */
    private void extendLeases() {
        List<T> items = new ArrayList<>();
        boolean stuck;
        synchronized (this) {
            stuck = allHandlersHang();
            for (WorkerConcurrencySlot<T> slot : slots) {
                if (!isHandlerHanging(slot)) {
                    items.addAll(slot.items);
                }
            }
            items.addAll(prefetched);
        }
        if (stuck) {
            releasePrefetched();
        } else if (!items.isEmpty()) {
            acknowledger.keep(items);
        }
    }

    private boolean isHandlerHanging(WorkerConcurrencySlot<T> slot) {
        return !slot.items.isEmpty()
                && System.nanoTime() - slot.sinceNanos > options.keepMax().toNanos();
    }

    private synchronized boolean allHandlersHang() {
        return idleSlots.isEmpty() && slots.stream().allMatch(this::isHandlerHanging);
    }

    /** Releases the prefetched items and revokes the outstanding demand, so that other workers get them. */
    private void releasePrefetched() {
        Intake current;
        List<T> unprocessed;
        synchronized (this) {
            current = intake;
            unprocessed = List.copyOf(prefetched);
            prefetched.clear();
            releasedCount += unprocessed.size();
        }
        if (current != null) {
            current.revokeDemand();
        }
        release(unprocessed);
    }

    @Override
    public void close() {
        beginClosing();
        if (isHandling(Thread.currentThread())) {
            return;
        }
        try {
            ended.get(options.grace().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            stop();
        } catch (InterruptedException e) {
            stop();
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            // The worker had failed before, which the listener already knows. It is closed now.
        }
    }

    private synchronized boolean isHandling(Thread thread) {
        return slots.stream().anyMatch(slot -> thread.equals(slot.thread));
    }

    private void beginClosing() {
        synchronized (this) {
            if (state != State.RUNNING) {
                return;
            }
            state = State.CLOSING;
            stateChanged.signalAll();
        }
        releasePrefetched();
        endIfDone();
    }

    private void release(List<T> items) {
        if (!items.isEmpty()) {
            acknowledger.unused(items);
        }
    }

    private void endIfDone() {
        synchronized (this) {
            if (state != State.CLOSING || runningItems > 0 || !prefetched.isEmpty()) {
                return;
            }
        }
        // Terminates when all outstanding acks and nacks have completed.
        var unused = acknowledger.settled().whenComplete((nothing, never) -> terminate());
    }

    @Override
    public void stop() {
        beginClosing();
        List<T> unprocessed = new ArrayList<>();
        synchronized (this) {
            if (state == State.OVER) {
                return;
            }
            for (WorkerConcurrencySlot<T> slot : slots) {
                if (!slot.items.isEmpty() && !slot.abandoned) {
                    slot.abandoned = true;
                    unprocessed.addAll(slot.items);
                }
                Thread thread = slot.thread;
                if (thread != null && !thread.equals(Thread.currentThread())) {
                    thread.interrupt();
                }
            }
            releasedCount += unprocessed.size();
        }
        release(unprocessed);
        terminate();
    }

    private void terminate() {
        Intake current;
        Rhythm activeHeartbeat;
        synchronized (this) {
            if (state == State.OVER) {
                return;
            }
            state = State.OVER;
            current = intake;
            intake = null;
            activeHeartbeat = heartbeat;
            heartbeat = null;
        }
        if (current != null) {
            current.cancel();
        }
        if (activeHeartbeat != null) {
            activeHeartbeat.close();
        }
        Throwable cause;
        synchronized (this) {
            cause = fatalError;
        }
        if (cause == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(cause);
        }
    }

    /** One subscription to the source. Guarded by the lock of {@link Work}. */
    private final class Intake implements Flow.Subscriber<T> {
        private Flow.@Nullable Subscription subscription;
        /** Items that were requested and have not arrived. */
        private long outstandingDemand;
        /**
         * True while demand is being revoked. No items may be requested meanwhile, because the revocation could cancel
         * that request too.
         */
        private boolean revoking;

        @Override
        public void onSubscribe(Flow.Subscription opened) {
            boolean isCurrent;
            synchronized (Work.this) {
                isCurrent = intake == this && subscription == null;
                if (isCurrent) {
                    subscription = opened;
                }
            }
            if (isCurrent) {
                replenish();
            } else {
                opened.cancel();
            }
        }

        void replenish() {
            Flow.Subscription current;
            long additionalDemand;
            synchronized (Work.this) {
                current = subscription;
                additionalDemand = options.ahead() - outstandingDemand - prefetched.size() - runningItems;
                // Requests at least half of the prefetch count at a time, to amortize the cost of a request.
                boolean hasEnoughDemand =
                        additionalDemand <= 0 || (additionalDemand < options.ahead() / 2 && outstandingDemand > 0);
                if (current == null || state != State.RUNNING || hasEnoughDemand || revoking || allHandlersHang()) {
                    return;
                }
                outstandingDemand += additionalDemand;
            }
            current.request(additionalDemand);
        }

        void revokeDemand() {
            RevocableSubscription current;
            synchronized (Work.this) {
                if (revoking || !(subscription instanceof RevocableSubscription revocable)) {
                    return;
                }
                current = revocable;
                revoking = true;
            }
            current.revokeDemand();
            synchronized (Work.this) {
                revoking = false;
                outstandingDemand = 0;
            }
            replenish();
        }

        @Override
        public void onNext(T item) {
            boolean late;
            synchronized (Work.this) {
                outstandingDemand = Math.max(0, outstandingDemand - 1);
                late = state != State.RUNNING || intake != this;
                if (late) {
                    releasedCount++;
                } else {
                    prefetched.add(item);
                    if (prefetched.size() >= options.batchMax()) {
                        stateChanged.signalAll();
                    }
                }
            }
            backoff.reset();
            if (late) {
                release(List.of(item));
            } else {
                startIdleSlot();
            }
        }

        @Override
        public void onError(Throwable reason) {
            terminate(reason);
        }

        @Override
        public void onComplete() {
            terminate(SynapClientException.of(ClientFault.CONNECTION_LOST, "the subscription has ended", null));
        }

        void terminate(Throwable reason) {
            synchronized (Work.this) {
                if (intake != this) {
                    return;
                }
                intake = null;
                if (state != State.RUNNING) {
                    return;
                }
            }
            onSourceLost(reason);
        }

        void cancel() {
            Optional<Flow.Subscription> current;
            synchronized (Work.this) {
                current = Optional.ofNullable(subscription);
            }
            current.ifPresent(Flow.Subscription::cancel);
        }
    }
}
