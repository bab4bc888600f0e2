package io.synap.client.work;

import io.synap.client.callback.Guard;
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
 * Processes the items of a publisher. It has as many slots as its concurrency; each slot takes items, calls the handler
 * and settles the items. Thread-safe.
 *
 * <p>A slot uses a thread only while it has items. At most {@link WorkOptions#ahead} items are requested from the
 * publisher. Exceptions of a handler do not stop the slot. If the publisher ends, it is subscribed to again after a
 * pause. When the worker closes, it revokes its demand first and cancels the subscription last, because cancelling may
 * release items that are still being processed. It also revokes its demand while all its handlers hang.
 */
public final class Work<T> implements Worker {
    private static final Duration PAUSE_MIN = Duration.ofMillis(100);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(5);
    /** After this time a slot lets other tasks of the executor run. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private enum State {
        RUNNING,
        /** Takes no more items; running handlers may finish. */
        CLOSING,
        OVER
    }

    private final Flow.Publisher<T> source;
    private final Handler<T> handler;
    private final Settling<T> settling;
    private final WorkOptions options;
    private final PatientExecutor executor;
    private final WorkerListener listener;
    private final Backoff pauses = new Backoff(PAUSE_MIN, PAUSE_MAX, new SplittableRandom(System.nanoTime()));
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    // Guarded by this.
    private final ArrayDeque<T> waiting = new ArrayDeque<>();
    private final List<WorkerConcurrencySlot<T>> slots = new ArrayList<>();
    private final ArrayDeque<WorkerConcurrencySlot<T>> resting = new ArrayDeque<>();
    private State state = State.RUNNING;
    private @Nullable Intake intake;
    private @Nullable Rhythm beats;
    private boolean gathering;
    private int running;
    private long handled;
    private long failed;
    private long unused;
    /** The reason if it stopped because of an error; null if it was closed. */
    private @Nullable Throwable refusal;

    private Work(
            Flow.Publisher<T> source,
            Handler<T> handler,
            Settling<T> settling,
            WorkOptions options,
            Executor executor,
            WorkerListener listener) {
        this.source = source;
        this.handler = handler;
        this.settling = settling;
        this.options = options;
        this.executor = new PatientExecutor(executor);
        this.listener = GuardedListener.of(listener);
        for (int i = 0; i < options.concurrency(); i++) {
            WorkerConcurrencySlot<T> slot = new WorkerConcurrencySlot<>();
            slots.add(slot);
            resting.add(slot);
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
            Settling<T> settling,
            WorkOptions options,
            Executor executor,
            WorkerListener listener) {
        Work<T> work = new Work<>(source, handler, settling, options, executor, listener);
        if (!options.beat().isZero()) {
            work.beat();
        }
        work.subscribe();
        return work;
    }

    private synchronized void beat() {
        beats = Rhythm.every(options.beat(), "synap-worker-beat", this::keep);
    }

    @Override
    public synchronized boolean isRunning() {
        return state == State.RUNNING;
    }

    @Override
    public synchronized WorkerFigures figures() {
        return new WorkerFigures(handled, failed, unused, running, waiting.size());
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
            next.over(e);
        }
    }

    private void lost(Throwable reason) {
        listener.sourceLost(reason);
        if (reason instanceof InvalidRequestException
                || (reason instanceof SynapClientException known && known.is(ClientFault.CLIENT_CLOSED))) {
            synchronized (this) {
                refusal = refusal == null ? reason : refusal;
            }
            beginClosing();
            return;
        }
        Executor later =
                CompletableFuture.delayedExecutor(pauses.next().toMillis(), TimeUnit.MILLISECONDS, this::onExecutor);
        later.execute(this::subscribe);
    }

    private void onExecutor(Runnable task) {
        executor.execute(task, this::givenUp);
    }

    private void givenUp(RejectedExecutionException closed) {
        synchronized (this) {
            refusal = closed;
        }
        listener.sourceLost(closed);
        stop();
    }

    /** Starts an idle slot if there are items for it. */
    private void wake() {
        WorkerConcurrencySlot<T> slot;
        synchronized (this) {
            if (!hasWork()) {
                return;
            }
            slot = resting.poll();
        }
        if (slot != null) {
            onExecutor(() -> run(slot));
        }
    }

    private void run(WorkerConcurrencySlot<T> slot) {
        long began = System.nanoTime();
        while (take(slot)) {
            wake();
            CompletionStage<?> result = handle(slot);
            if (Handler.Done.is(result)) {
                finish(slot, null);
                if (System.nanoTime() - began > TURN_NANOS) {
                    onExecutor(() -> run(slot));
                    return;
                }
            } else {
                var _ = result.whenComplete((done, failure) -> {
                    finish(slot, failure);
                    onExecutor(() -> run(slot));
                });
                return;
            }
        }
    }

    /** Whether there are items for a slot: while a batch is gathered, only a full one. Called under the lock. */
    private boolean hasWork() {
        return state == State.RUNNING && !waiting.isEmpty() && (!gathering || waiting.size() >= options.batchMax());
    }

    /** Assigns items to the slot; false if there are none and it becomes idle. */
    private synchronized boolean take(WorkerConcurrencySlot<T> slot) {
        if (!waiting.isEmpty() && waiting.size() < options.batchMax() && !gathering) {
            gather();
        }
        if (!hasWork()) {
            resting.add(slot);
            return false;
        }
        int count = Math.min(waiting.size(), options.batchMax());
        List<T> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            items.add(waiting.remove());
        }
        slot.items = List.copyOf(items);
        running += count;
        slot.sinceNanos = System.nanoTime();
        slot.thread = Thread.currentThread();
        return true;
    }

    /** Waits a limited time for the batch to become full. */
    private synchronized void gather() {
        long left = options.batchWait().toNanos();
        long end = System.nanoTime() + left;
        gathering = true;
        try {
            while (left > 0 && state == State.RUNNING && waiting.size() < options.batchMax()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
                left = end - System.nanoTime();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            gathering = false;
        }
    }

    private CompletionStage<?> handle(WorkerConcurrencySlot<T> slot) {
        try {
            return Objects.requireNonNull(handler.handle(slot.items), "the handler's stage");
        } catch (Throwable e) {
            // After any exception the items are nacked, the listener is notified, and the slot continues.
            return CompletableFuture.failedStage(e);
        } finally {
            left(slot);
        }
    }

    /**
     * The thread has left the handler, so it must no longer be interrupted; an interruption of the handler is cleared.
     */
    private synchronized void left(WorkerConcurrencySlot<T> slot) {
        slot.thread = null;
        if (slot.abandoned) {
            var _ = Thread.interrupted();
        }
    }

    private void finish(WorkerConcurrencySlot<T> slot, @Nullable Throwable failure) {
        List<T> items = slot.items;
        synchronized (this) {
            if (slot.abandoned) {
                return; // The items were nacked, and the worker is stopping.
            }
        }
        settle(items, failure);
        synchronized (this) {
            handled += failure == null ? items.size() : 0;
            failed += failure == null ? 0 : items.size();
            if (slot.abandoned) {
                unused -= items.size();
            }
            running -= items.size();
            slot.items = List.of();
        }
        replenish();
        endIfDone();
    }

    /** Settles the items. The slot continues after any exception, for example from the failure's own methods. */
    private void settle(List<T> items, @Nullable Throwable failure) {
        var _ = Guard.run("the code that settles items (their leases will expire)", () -> {
            if (failure == null) {
                settling.succeeded(items);
            } else {
                Throwable reason = Caller.cause(failure);
                settling.failed(items, reason);
                listener.handlerFailed(items, reason);
            }
        });
    }

    private void replenish() {
        Intake open;
        synchronized (this) {
            open = intake;
        }
        if (open != null) {
            open.replenish();
        }
    }

    private void keep() {
        List<T> items = new ArrayList<>();
        boolean stuck;
        synchronized (this) {
            stuck = allHandlersHang();
            for (WorkerConcurrencySlot<T> slot : slots) {
                if (!hangs(slot)) {
                    items.addAll(slot.items);
                }
            }
            items.addAll(waiting);
        }
        if (stuck) {
            releaseWaiting();
        } else if (!items.isEmpty()) {
            settling.keep(items);
        }
    }

    private boolean hangs(WorkerConcurrencySlot<T> slot) {
        return !slot.items.isEmpty()
                && System.nanoTime() - slot.sinceNanos > options.keepMax().toNanos();
    }

    private synchronized boolean allHandlersHang() {
        return resting.isEmpty() && slots.stream().allMatch(this::hangs);
    }

    /** Leaves the items that wait here, and those that were requested, to other workers. */
    private void releaseWaiting() {
        Intake open;
        List<T> rest;
        synchronized (this) {
            open = intake;
            rest = List.copyOf(waiting);
            waiting.clear();
            unused += rest.size();
        }
        if (open != null) {
            open.revokeDemand();
        }
        giveBack(rest);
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
            notifyAll();
        }
        releaseWaiting();
        endIfDone();
    }

    private void giveBack(List<T> items) {
        if (!items.isEmpty()) {
            settling.unused(items);
        }
    }

    private void endIfDone() {
        synchronized (this) {
            if (state != State.CLOSING || running > 0 || !waiting.isEmpty()) {
                return;
            }
        }
        var _ = settling.settled().whenComplete((nothing, never) -> over());
    }

    @Override
    public void stop() {
        beginClosing();
        List<T> rest = new ArrayList<>();
        synchronized (this) {
            if (state == State.OVER) {
                return;
            }
            for (WorkerConcurrencySlot<T> slot : slots) {
                if (!slot.items.isEmpty() && !slot.abandoned) {
                    slot.abandoned = true;
                    rest.addAll(slot.items);
                }
                Thread thread = slot.thread;
                if (thread != null && !thread.equals(Thread.currentThread())) {
                    thread.interrupt();
                }
            }
            unused += rest.size();
        }
        giveBack(rest);
        over();
    }

    private void over() {
        Intake open;
        Rhythm beating;
        synchronized (this) {
            if (state == State.OVER) {
                return;
            }
            state = State.OVER;
            open = intake;
            intake = null;
            beating = beats;
            beats = null;
        }
        if (open != null) {
            open.cancel();
        }
        if (beating != null) {
            beating.close();
        }
        Throwable why;
        synchronized (this) {
            why = refusal;
        }
        if (why == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(why);
        }
    }

    /** One subscription to the source. Guarded by the lock of {@link Work}. */
    private final class Intake implements Flow.Subscriber<T> {
        private Flow.@Nullable Subscription subscription;
        /** Items that were requested and have not arrived. */
        private long asked;
        /** No items may be requested, because the revocation could overtake the request. */
        private boolean revoking;

        @Override
        public void onSubscribe(Flow.Subscription opened) {
            boolean wanted;
            synchronized (Work.this) {
                wanted = intake == this && subscription == null;
                if (wanted) {
                    subscription = opened;
                }
            }
            if (wanted) {
                replenish();
            } else {
                opened.cancel();
            }
        }

        void replenish() {
            Flow.Subscription open;
            long more;
            synchronized (Work.this) {
                open = subscription;
                more = options.ahead() - asked - waiting.size() - running;
                // At least half of them at a time, because each request has a cost.
                boolean enough = more <= 0 || (more < options.ahead() / 2 && asked > 0);
                if (open == null || state != State.RUNNING || enough || revoking || allHandlersHang()) {
                    return;
                }
                asked += more;
            }
            open.request(more);
        }

        void revokeDemand() {
            RevocableSubscription open;
            synchronized (Work.this) {
                if (revoking || !(subscription instanceof RevocableSubscription revocable)) {
                    return;
                }
                open = revocable;
                revoking = true;
            }
            open.revokeDemand();
            synchronized (Work.this) {
                revoking = false;
                asked = 0;
            }
            replenish();
        }

        @Override
        public void onNext(T item) {
            boolean late;
            synchronized (Work.this) {
                asked = Math.max(0, asked - 1);
                late = state != State.RUNNING || intake != this;
                if (late) {
                    unused++;
                } else {
                    waiting.add(item);
                    if (waiting.size() >= options.batchMax()) {
                        Work.this.notifyAll();
                    }
                }
            }
            pauses.reset();
            if (late) {
                giveBack(List.of(item));
            } else {
                wake();
            }
        }

        @Override
        public void onError(Throwable reason) {
            over(reason);
        }

        @Override
        public void onComplete() {
            over(SynapClientException.of(ClientFault.CONNECTION_LOST, "the subscription has ended", null));
        }

        void over(Throwable reason) {
            synchronized (Work.this) {
                if (intake != this) {
                    return;
                }
                intake = null;
                if (state != State.RUNNING) {
                    return;
                }
            }
            lost(reason);
        }

        void cancel() {
            Optional<Flow.Subscription> open;
            synchronized (Work.this) {
                open = Optional.ofNullable(subscription);
            }
            open.ifPresent(Flow.Subscription::cancel);
        }
    }
}
