package io.synap.client.room;

import io.synap.client.error.SynapClientException;
import io.synap.client.work.Backoff;
import io.synap.client.work.Handler;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.Worker;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Processes the events of one partition, one after another. Thread-safe. Only one thread at a time calls the
 * subscriber's methods, and it runs the handler.
 */
final class PartitionProcessor<T> implements Flow.Subscriber<RoomItem<byte[]>> {
    /** The event was not processed, because the partition belongs to another member, or may do so. */
    private static final class NotOwnedException extends Exception {
        NotOwnedException() {
            super("the partition belongs to another member", null, false, false);
        }
    }

    private static final System.Logger LOG = System.getLogger(Worker.class.getName());

    private final ExclusiveGroupWorker<T> worker;
    private final int partition;
    private final Handler<RoomEvent<T>> handler;
    private final RoomEventDecoder<T> events;
    private final Backoff pauses;
    private final int attemptsMax;

    // Guarded by this.
    private Flow.@Nullable Subscription subscription;
    private @Nullable Thread busy;
    private boolean stopped;
    /** When the handler of a stopped run is interrupted. */
    private long deadlineNanos;
    /**
     * The worker no longer waits for the handler. The partition may belong to another member, so nothing is committed.
     */
    private boolean abandoned;

    private @Nullable Throwable reason;

    PartitionProcessor(
            ExclusiveGroupWorker<T> worker,
            int partition,
            Handler<RoomEvent<T>> handler,
            OrderedWorkerBuilder<T> options) {
        this.worker = worker;
        this.partition = partition;
        this.handler = handler;
        this.events = options.events;
        this.pauses = new Backoff(options.pauseMin, options.pauseMax, new SplittableRandom(System.nanoTime()));
        this.attemptsMax = options.attemptsMax;
    }

    @Override
    public void onSubscribe(Flow.Subscription opened) {
        boolean unwanted;
        synchronized (this) {
            unwanted = stopped || subscription != null;
            if (!unwanted) {
                subscription = opened;
            }
        }
        if (unwanted) {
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
        if (!(item instanceof RoomItem.Event<byte[]>(var event, var _)) || !begin()) {
            return;
        }
        try {
            if (handle(event) && !isAbandoned()) {
                worker.handled(partition, event.offset() + 1);
            }
        } finally {
            end();
        }
    }

    private synchronized boolean begin() {
        if (stopped) {
            return false;
        }
        busy = Thread.currentThread();
        return true;
    }

    private void end() {
        synchronized (this) {
            busy = null;
            if (!stopped) {
                return;
            }
            // An interruption was only for the handler.
            var _ = Thread.interrupted();
        }
        worker.wakeUp();
    }

    /** Processes an event until it succeeds or is skipped; false if the run stopped before. */
    private boolean handle(RoomEvent<byte[]> raw) {
        RoomEvent<T> event;
        try {
            event = events.read(raw);
        } catch (SynapClientException e) {
            // It will never be readable, and later events wait for it.
            worker.failed(raw, e);
            return true;
        }
        for (int attempt = 1; ; attempt++) {
            Throwable failure = attempt(event);
            if (failure == null) {
                pauses.reset();
                return true;
            }
            if (failure instanceof NotOwnedException) {
                giveUp(failure);
                return false;
            }
            if (isStopped()) {
                return false;
            }
            worker.failed(event, failure);
            if (failure instanceof PermanentFailureException || attempt >= attemptsMax) {
                pauses.reset();
                return true;
            }
            if (!pause(pauses.next())) {
                return false;
            }
        }
    }

    private @Nullable Throwable attempt(RoomEvent<T> event) {
        try {
            worker.enter();
            try {
                if (!worker.owns(partition)) {
                    return new NotOwnedException();
                }
                var _ = handler.handle(List.of(event));
            } finally {
                worker.leave();
            }
            return null;
        } catch (Throwable e) {
            // The event is tried again after any exception, even an interruption, unless the run is stopped.
            return e;
        }
    }

    private synchronized boolean pause(Duration length) {
        long end = System.nanoTime() + length.toNanos();
        long left = length.toNanos();
        try {
            while (!stopped && left > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
                left = end - System.nanoTime();
            }
        } catch (InterruptedException e) {
            // The pause ends early if the run stops.
            return !stopped;
        }
        return !stopped;
    }

    /** Ends the run. If the member still owns the partition, a new run starts at the committed offset. */
    private void giveUp(Throwable why) {
        Flow.Subscription open;
        synchronized (this) {
            stopped = true;
            reason = why;
            open = subscription;
        }
        if (open != null) {
            open.cancel();
        }
    }

    private synchronized boolean isStopped() {
        return stopped;
    }

    @Override
    public void onError(Throwable failure) {
        synchronized (this) {
            reason = failure;
        }
        worker.ended(failure);
    }

    @Override
    public void onComplete() {
        onError(new IllegalStateException("the room's subscription has ended"));
    }

    int partition() {
        return partition;
    }

    /** Whether the subscription has ended, so a new run is needed. */
    synchronized boolean isOver() {
        return reason != null;
    }

    /** Whether the subscription failed. */
    synchronized boolean hasFailed() {
        return reason != null && !(reason instanceof NotOwnedException);
    }

    synchronized boolean isBusy() {
        return busy != null;
    }

    /**
     * Stops processing further events.
     *
     * @param grace how long the running handler may continue
     * @param discards whether the event in progress is not committed
     */
    void stop(Duration grace, boolean discards) {
        Flow.Subscription open;
        synchronized (this) {
            stopped = true;
            abandoned |= discards;
            deadlineNanos = System.nanoTime() + grace.toNanos();
            open = subscription;
            notifyAll();
        }
        if (open != null) {
            open.cancel();
        }
    }

    /**
     * Whether no handler is running, or the worker no longer waits for it. When its time is over, the handler is
     * interrupted.
     */
    synchronized boolean hasEnded(boolean hurried) {
        if (busy != null && (hurried || deadlineNanos - System.nanoTime() <= 0)) {
            abandoned = true;
            interrupt();
        }
        return busy == null || (abandoned && deadlineNanos - System.nanoTime() <= 0) || hurried;
    }

    /** The event in progress is not committed. */
    synchronized void abandon() {
        abandoned = true;
    }

    synchronized boolean isAbandoned() {
        return abandoned;
    }

    synchronized void interrupt() {
        Thread handling = busy;
        if (handling != null && !handling.equals(Thread.currentThread())) {
            handling.interrupt();
        }
    }

    /** Whether the calling thread is the one that runs the handler. */
    synchronized boolean isHandlerThread() {
        return Thread.currentThread().equals(busy);
    }
}
