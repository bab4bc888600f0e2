package io.synap.client.live;

import io.synap.client.callback.Guard;
import io.synap.client.callback.OwnThreads;
import io.synap.client.callback.PatientExecutor;
import io.synap.client.error.ClientFault;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.error.UnavailableException;
import io.synap.client.transport.Caller;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A Reactive Streams subscription that turns the subscriber's demand into pull requests to a {@link PullSource}.
 * Thread-safe. At most one pull is in flight, and it asks for no more items than the subscriber requested, so all of
 * them can be emitted at once. Only the drain task calls the subscriber, and at most one such task is scheduled at a
 * time.
 */
final class PullSubscription<T> implements RevocableSubscription {
    private static final long BACKOFF_MILLIS_MIN = 50;
    private static final long BACKOFF_MILLIS_MAX = 2000;

    /** Returned by {@code finishTask} if signals must be delivered before the next pull. */
    private static final int DRAIN_AGAIN = -1;

    private final PatientExecutor executor;
    private final PullSource<T> source;
    private final int pullMax;

    // The pulled items that are not delivered yet. This field and all following ones are guarded by this.
    private final ArrayDeque<T> buffered = new ArrayDeque<>();
    private Flow.@Nullable Subscriber<? super T> subscriber;
    private long demand;
    private long backoffMillis;
    private boolean isOnSubscribeSignalled;

    /** Whether a drain task is submitted or running. Initially true, because {@link #start} submits the first. */
    private boolean isDrainScheduled = true;

    /** Blocks further pulls while one is in flight, and during the backoff after a failed pull. */
    private boolean pulling;

    private @Nullable CompletionStage<List<T>> inFlightPull;
    private boolean cancelled;
    private @Nullable Throwable failure;

    PullSubscription(Flow.Subscriber<? super T> subscriber, Executor executor, PullSource<T> source, int pullMax) {
        this.subscriber = subscriber;
        this.executor = new PatientExecutor(executor);
        this.source = source;
        this.pullMax = pullMax;
    }

    void start() {
        submit();
    }

    @Override
    public void request(long count) {
        synchronized (this) {
            if (cancelled) {
                return;
            }
            if (count <= 0) {
                failure = new IllegalArgumentException("request " + count + ": must be positive (rule 3.9)");
            } else {
                demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            }
        }
        scheduleIfIdle();
    }

    @Override
    public void cancel() {
        List<T> undelivered;
        synchronized (this) {
            cancelled = true;
            undelivered = List.copyOf(buffered);
            buffered.clear();
            if (!isDrainScheduled) {
                subscriber = null;
            }
        }
        abandonUnwantedPull();
        release(undelivered);
    }

    /**
     * Resets the demand to 0 without ending the subscription, cancels the pull, and returns buffered items to the
     * source.
     */
    @Override
    public void revokeDemand() {
        List<T> undelivered;
        synchronized (this) {
            demand = 0;
            undelivered = List.copyOf(buffered);
            buffered.clear();
        }
        abandonUnwantedPull();
        release(undelivered);
    }

    private void abandonUnwantedPull() {
        CompletionStage<List<T>> obsoletePull;
        synchronized (this) {
            obsoletePull = cancelled || demand == 0 ? inFlightPull : null;
        }
        if (obsoletePull != null) {
            source.abandon(obsoletePull);
        }
    }

    /** Returns undelivered items to the source. */
    private void release(List<T> items) {
        if (!items.isEmpty()) {
            source.unwanted(items);
        }
    }

    private void scheduleIfIdle() {
        synchronized (this) {
            if (isDrainScheduled || !isOnSubscribeSignalled || cancelled) {
                return;
            }
            isDrainScheduled = true;
        }
        submit();
    }

    private void submit() {
        executor.execute(this::drain, refused -> {
            synchronized (this) {
                failure = SynapClientException.of(
                        ClientFault.CLIENT_CLOSED,
                        "the executor takes no more tasks, so the subscription ends",
                        refused);
            }
            // Delivers the terminal signal on an internal thread.
            OwnThreads.BACKGROUND.execute(this::drain);
        });
    }

    private void drain() {
        Flow.Subscriber<? super T> target = currentSubscriber();
        try {
            if (target != null && !isStarted()) {
                target.onSubscribe(this);
                markStarted();
            }
            while (target != null) {
                T item = next();
                if (item == null) {
                    break;
                }
                target.onNext(item);
            }
            Throwable cause = target == null ? null : terminateIfFailed();
            if (target != null && cause != null) {
                target.onError(cause);
                return;
            }
        } catch (Throwable e) {
            Guard.log("a subscription ends because its subscriber threw an exception", e);
            cancel();
            finishTask();
            return;
        }
        int maxItems = finishTask();
        if (maxItems == DRAIN_AGAIN) {
            submit();
        } else if (maxItems > 0) {
            pull(maxItems);
        }
    }

    private synchronized Flow.@Nullable Subscriber<? super T> currentSubscriber() {
        return subscriber;
    }

    private synchronized boolean isStarted() {
        return isOnSubscribeSignalled;
    }

    private synchronized void markStarted() {
        isOnSubscribeSignalled = true;
    }

    private synchronized @Nullable T next() {
        // An invalid request() is signalled at once. Other failures are signalled after the buffered items.
        if (cancelled || failure instanceof IllegalArgumentException) {
            return null;
        }
        T item = buffered.poll();
        if (item != null && demand != Long.MAX_VALUE) {
            demand--;
        }
        return item;
    }

    /** Terminates the subscription if it has failed, and returns the failure; otherwise returns null. */
    private @Nullable Throwable terminateIfFailed() {
        List<T> undelivered;
        Throwable cause;
        synchronized (this) {
            if (cancelled || failure == null) {
                return null;
            }
            cause = failure;
            cancelled = true;
            subscriber = null;
            undelivered = List.copyOf(buffered);
            buffered.clear();
        }
        release(undelivered);
        return cause;
    }

    /**
     * Decides what follows a drain. Returns DRAIN_AGAIN if signals are pending. Otherwise ends the task, and returns
     * the number of items that the caller must pull (setting {@link #pulling}), or 0 for none.
     */
    private synchronized int finishTask() {
        if (cancelled) {
            isDrainScheduled = false;
            subscriber = null;
            return 0;
        }
        if (!buffered.isEmpty() || failure != null) {
            // Something arrived since the last check.
            return DRAIN_AGAIN;
        }
        isDrainScheduled = false;
        if (demand == 0 || pulling) {
            return 0;
        }
        pulling = true;
        return (int) Math.min(demand, pullMax);
    }

    private void pull(int maxItems) {
        CompletionStage<List<T>> pullFuture;
        try {
            pullFuture = source.pull(maxItems);
        } catch (RuntimeException e) {
            pullFuture = CompletableFuture.failedStage(e);
        }
        synchronized (this) {
            inFlightPull = pullFuture;
        }
        var unused = pullFuture.whenComplete(this::onPullCompleted);
        abandonUnwantedPull();
    }

    private void onPullCompleted(@Nullable List<T> items, @Nullable Throwable failed) {
        synchronized (this) {
            inFlightPull = null;
        }
        if (failed instanceof CancellationException) {
            pullAgain();
            return;
        }
        if (items == null) {
            onPullFailed(failed == null ? null : Caller.cause(failed));
            return;
        }
        boolean isUnwanted;
        synchronized (this) {
            pulling = false;
            backoffMillis = 0;
            // The result exceeds the demand if the demand was revoked during the pull.
            isUnwanted = cancelled || items.size() > demand;
            if (!isUnwanted) {
                buffered.addAll(items);
            }
        }
        if (isUnwanted) {
            release(items);
        }
        scheduleIfIdle();
    }

    /**
     * Retries a transient failure with exponential backoff. Any other failure, or a closed client, ends the
     * subscription.
     */
    private void onPullFailed(@Nullable Throwable cause) {
        long pause;
        synchronized (this) {
            boolean closed =
                    cause instanceof SynapClientException clientError && clientError.is(ClientFault.CLIENT_CLOSED);
            if (closed || !(cause instanceof UnavailableException || cause instanceof IndeterminateException)) {
                pulling = false;
                failure = cause == null
                        ? new IllegalStateException("the source returned neither items nor an error")
                        : cause;
                pause = 0;
            } else {
                backoffMillis = Math.min(Math.max(2 * backoffMillis, BACKOFF_MILLIS_MIN), BACKOFF_MILLIS_MAX);
                pause = backoffMillis;
            }
        }
        if (pause == 0) {
            scheduleIfIdle();
        } else {
            CompletableFuture.delayedExecutor(pause, TimeUnit.MILLISECONDS, OwnThreads.BACKGROUND)
                    .execute(this::pullAgain);
        }
    }

    private void pullAgain() {
        synchronized (this) {
            pulling = false;
        }
        scheduleIfIdle();
    }
}
