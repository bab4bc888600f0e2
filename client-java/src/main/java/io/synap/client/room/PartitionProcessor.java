package io.synap.client.room;

import io.synap.client.callback.MonitorCondition;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.HandlerTransactions;
import io.synap.client.transport.TransactionOutcome;
import io.synap.client.transport.TransactionParticipant.OffsetCommit;
import io.synap.client.work.Backoff;
import io.synap.client.work.Handler;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.Worker;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Runs a consumer group worker's handler for the events of one partition, in order. A failed event is retried with
 * backoff before any later event. Thread-safe. Only one thread at a time calls the subscriber's methods, and it runs
 * the handler.
 */
final class PartitionProcessor<T> implements Flow.Subscriber<RoomItem<byte[]>> {
    /**
     * Signals that an event was not processed, because this member has lost the partition or cannot be sure that it
     * still owns it.
     */
    private static final class NotOwnedException extends Exception {
        NotOwnedException() {
            super("the partition belongs to another member", null, false, false);
        }
    }

    private static final System.Logger LOG = System.getLogger(Worker.class.getName());

    private final ExclusiveGroupWorker<T> worker;
    private final int partition;
    private final Handler<RoomEvent<T>> handler;
    private final RoomEventDecoder<T> decoder;
    private final Backoff backoff;
    private final int attemptsMax;
    private final MonitorCondition stateChanged = new MonitorCondition(this);

    // The subscription to the partition's stream (a "room"). This field and all following ones are guarded by this.
    private Flow.@Nullable Subscription subscription;

    /** The thread that is processing an event, including its retries; null between events. */
    private @Nullable Thread handlerThread;

    /** The event that is in the handler; null between attempts. */
    private @Nullable RoomEvent<T> runningEvent;
    /** The transactions of the running attempt; null while it has none. */
    private @Nullable HandlerTransactions transactions;
    /** The offset that a transaction of the handler has committed last. */
    private long transactionOffset = -1;

    /** Whether further events and retries are suppressed. Set by {@link #stop} and {@link #abort}. */
    private boolean stopped;
    /** The end of the grace period after a stop, when the handler is interrupted. */
    private long graceDeadlineNanos;
    /**
     * Whether the event in progress must not be committed, because the partition may belong to another member. It is
     * never cleared.
     */
    private boolean abandoned;

    /** The reason why the subscription ended or was aborted; null otherwise. */
    private @Nullable Throwable terminationCause;

    PartitionProcessor(
            ExclusiveGroupWorker<T> worker,
            int partition,
            Handler<RoomEvent<T>> handler,
            OrderedWorkerBuilder<T> options) {
        this.worker = worker;
        this.partition = partition;
        this.handler = handler;
        this.decoder = options.events;
        this.backoff = new Backoff(options.backoffMin, options.backoffMax, new SplittableRandom(System.nanoTime()));
        this.attemptsMax = options.attemptsMax;
    }

    @Override
    public void onSubscribe(Flow.Subscription opened) {
        boolean shouldCancel;
        synchronized (this) {
            shouldCancel = stopped || subscription != null;
            if (!shouldCancel) {
                subscription = opened;
            }
        }
        if (shouldCancel) {
            opened.cancel();
        } else {
            // The publisher's buffer limits the events: the next one arrives after onNext returns.
            opened.request(Long.MAX_VALUE);
        }
    }

    @Override
    public void onNext(RoomItem<byte[]> item) {
        if (item instanceof RoomItem.Gap<byte[]> || item instanceof RoomItem.NotRecovered<byte[]>) {
            LOG.log(System.Logger.Level.WARNING, "events were removed before they were processed: " + item);
        }
        if (!(item instanceof RoomItem.Event<byte[]> delivered) || !tryEnterHandler()) {
            return;
        }
        RoomEvent<byte[]> event = delivered.event();
        try {
            if (handleWithRetries(event) && !isAbandoned()) {
                worker.onEventHandled(partition, event.offset() + 1);
            }
        } finally {
            exitHandler();
        }
    }

    private synchronized boolean tryEnterHandler() {
        if (stopped) {
            return false;
        }
        handlerThread = Thread.currentThread();
        return true;
    }

    private void exitHandler() {
        synchronized (this) {
            handlerThread = null;
            if (!stopped) {
                return;
            }
            // Clears the interrupt flag, which was meant only for the handler.
            Thread.interrupted();
        }
        worker.wakeUp();
    }

    /** Retries an event until it succeeds or is skipped. Returns false if the processor stopped first. */
    private boolean handleWithRetries(RoomEvent<byte[]> raw) {
        for (int attempt = 1; ; attempt++) {
            RoomEvent<?> event = raw;
            Throwable failure;
            try {
                RoomEvent<T> decoded = decoder.read(raw);
                event = decoded;
                failure = runHandlerOnce(decoded);
            } catch (SynapClientException undecodable) {
                failure = undecodable;
            }
            if (failure == null) {
                backoff.reset();
                return true;
            }
            if (failure instanceof NotOwnedException) {
                abort(failure);
                return false;
            }
            if (isStopped()) {
                return false;
            }
            worker.onHandlerFailed(event, failure);
            // Skips the event: its offset is committed as if it had succeeded.
            if (failure instanceof PermanentFailureException || isCommitted(raw) || attempt >= attemptsMax) {
                backoff.reset();
                return true;
            }
            if (!awaitBackoff(backoff.next())) {
                return false;
            }
        }
    }

    /** Runs the handler once. Returns its failure, or null on success. */
    private @Nullable Throwable runHandlerOnce(RoomEvent<T> event) {
        try {
            // The permits limit the concurrent handlers across all partitions.
            worker.acquireHandlerPermit();
            try {
                if (!worker.owns(partition)) {
                    return new NotOwnedException();
                }
                setRunningEvent(event);
                var unused = handler.handle(List.of(event));
                return awaitTransactions();
            } finally {
                setRunningEvent(null);
                worker.releaseHandlerPermit();
            }
        } catch (Throwable e) {
            // Any exception, even an interrupt, leads to a retry unless the processor is stopped.
            return e;
        }
    }

    /** Returns the failure of the transactions of a handler that has returned, or null. */
    private @Nullable Throwable awaitTransactions() throws InterruptedException {
        HandlerTransactions added;
        synchronized (this) {
            added = transactions;
            setRunningEvent(null);
        }
        try {
            if (added != null) {
                added.await().get();
            }
            return null;
        } catch (ExecutionException e) {
            return e.getCause();
        }
    }

    private synchronized void setRunningEvent(@Nullable RoomEvent<T> event) {
        runningEvent = event;
        transactions = null;
    }

    private synchronized boolean isCommitted(RoomEvent<?> event) {
        return transactionOffset > event.offset();
    }

    /** Returns empty unless the handler has this event. */
    @SuppressWarnings("ReferenceEquality") // the worker of another group has an equal event
    synchronized Optional<OffsetCommit> offsetCommit(
            Object candidate, TransactionOutcome outcome, OffsetCommitter committer) {
        RoomEvent<T> event = runningEvent;
        if (event == null || event != candidate) {
            return Optional.empty();
        }
        if (transactions == null) {
            transactions = new HandlerTransactions();
        }
        transactions.add(outcome);
        return Optional.of(send -> {
            if (isAbandoned() || isCommitted(event)) {
                return CompletableFuture.failedStage(SynapClientException.ofServer(
                        ErrorCode.STALE_GENERATION.name(), "the event is committed, or another handler has it"));
            }
            return committer
                    .commitInTransaction(partition, event.offset() + 1, send)
                    .whenComplete((done, failure) -> onTransactionEnded(event, failure));
        });
    }

    private void onTransactionEnded(RoomEvent<T> event, @Nullable Throwable failure) {
        if (failure == null) {
            synchronized (this) {
                transactionOffset = event.offset() + 1;
            }
        } else if (OffsetCommitter.makesOffsetUnknown(failure)) {
            abandon();
            abort(new NotOwnedException());
        }
    }

    /** Waits for the backoff. Returns false if the processor was stopped. */
    private boolean awaitBackoff(Duration length) {
        try {
            return !stateChanged.await(() -> stopped, length.toNanos());
        } catch (InterruptedException e) {
            // The backoff ends early if the processor stops.
            synchronized (this) {
                return !stopped;
            }
        }
    }

    /**
     * Aborts this processor. If the member still owns the partition, another processor starts at the committed offset.
     */
    private void abort(Throwable cause) {
        Flow.Subscription currentSubscription;
        synchronized (this) {
            stopped = true;
            terminationCause = cause;
            currentSubscription = subscription;
        }
        if (currentSubscription != null) {
            currentSubscription.cancel();
        }
    }

    private synchronized boolean isStopped() {
        return stopped;
    }

    @Override
    public void onError(Throwable failure) {
        synchronized (this) {
            terminationCause = failure;
        }
        worker.onSubscriptionEnded(failure);
    }

    @Override
    public void onComplete() {
        onError(new IllegalStateException("the room's subscription has ended"));
    }

    int partition() {
        return partition;
    }

    /** Whether the subscription has ended, so that this processor must be replaced. */
    synchronized boolean isTerminated() {
        return terminationCause != null;
    }

    /** Whether the subscription failed. */
    synchronized boolean hasFailed() {
        return terminationCause != null && !(terminationCause instanceof NotOwnedException);
    }

    synchronized boolean isBusy() {
        return handlerThread != null;
    }

    /**
     * Stops processing further events.
     *
     * @param grace how long the running handler may continue
     * @param discards whether the event in progress is not committed
     */
    void stop(Duration grace, boolean discards) {
        Flow.Subscription currentSubscription;
        synchronized (this) {
            stopped = true;
            abandoned |= discards;
            graceDeadlineNanos = System.nanoTime() + grace.toNanos();
            currentSubscription = subscription;
            stateChanged.signalAll();
        }
        if (currentSubscription != null) {
            currentSubscription.cancel();
        }
    }

    /**
     * Returns whether the worker can stop waiting for this stopped processor. If the grace period has expired or the
     * stop is forced, a running handler is interrupted and its event is not committed.
     */
    synchronized boolean enforceGraceAndCheckEnded(boolean forceStop) {
        if (handlerThread != null && (forceStop || graceDeadlineNanos - System.nanoTime() <= 0)) {
            abandoned = true;
            interrupt();
        }
        return handlerThread == null || (abandoned && graceDeadlineNanos - System.nanoTime() <= 0) || forceStop;
    }

    /** Prevents the event in progress from being committed. */
    synchronized void abandon() {
        abandoned = true;
    }

    synchronized boolean isAbandoned() {
        return abandoned;
    }

    synchronized void interrupt() {
        Thread handling = handlerThread;
        if (handling != null && !handling.equals(Thread.currentThread())) {
            handling.interrupt();
        }
    }

    /** Whether the calling thread is the one that runs the handler. */
    synchronized boolean isHandlerThread() {
        return Thread.currentThread().equals(handlerThread);
    }
}
