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
 * One subscriber of a {@link PullPublisher}. Thread-safe. At most one request is in progress, and it asks for no more
 * items than the subscriber requested, so all of them can be emitted at once. The subscriber's methods are called one
 * after another: {@code running} is true while a task is active that may do so.
 */
final class PullSubscription<T> implements RevocableSubscription {
    private static final long PAUSE_MILLIS_MIN = 50;
    private static final long PAUSE_MILLIS_MAX = 2000;

    /** The subscriber has to be called before more items are requested from the source. */
    private static final int AGAIN = -1;

    private final PatientExecutor executor;
    private final PullSource<T> source;
    private final int pullMax;

    // Guarded by this.
    private final ArrayDeque<T> arrived = new ArrayDeque<>();
    private Flow.@Nullable Subscriber<? super T> subscriber;
    private long demand;
    private long pauseMillis;
    private boolean started;
    private boolean running = true;
    private boolean pulling;
    private @Nullable CompletionStage<List<T>> pull;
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
        wake();
    }

    @Override
    public void cancel() {
        List<T> rest;
        synchronized (this) {
            cancelled = true;
            rest = List.copyOf(arrived);
            arrived.clear();
            if (!running) {
                subscriber = null;
            }
        }
        abandonUnwantedPull();
        giveBack(rest);
    }

    @Override
    public void revokeDemand() {
        List<T> rest;
        synchronized (this) {
            demand = 0;
            rest = List.copyOf(arrived);
            arrived.clear();
        }
        abandonUnwantedPull();
        giveBack(rest);
    }

    private void abandonUnwantedPull() {
        CompletionStage<List<T>> unwanted;
        synchronized (this) {
            unwanted = cancelled || demand == 0 ? pull : null;
        }
        if (unwanted != null) {
            source.abandon(unwanted);
        }
    }

    private void giveBack(List<T> items) {
        if (!items.isEmpty()) {
            source.unwanted(items);
        }
    }

    private void wake() {
        synchronized (this) {
            if (running || !started || cancelled) {
                return;
            }
            running = true;
        }
        submit();
    }

    private void submit() {
        executor.execute(this::run, refused -> {
            synchronized (this) {
                failure = SynapClientException.of(
                        ClientFault.CLIENT_CLOSED,
                        "the executor takes no more tasks, so the subscription ends",
                        refused);
            }
            // This is the subscriber's last call.
            OwnThreads.BACKGROUND.execute(this::run);
        });
    }

    private void run() {
        Flow.Subscriber<? super T> told = currentSubscriber();
        try {
            if (told != null && !isBegun()) {
                told.onSubscribe(this);
                begin();
            }
            while (told != null) {
                T item = next();
                if (item == null) {
                    break;
                }
                told.onNext(item);
            }
            Throwable why = told == null ? null : end();
            if (told != null && why != null) {
                told.onError(why);
                return;
            }
        } catch (Throwable e) {
            Guard.log("a subscription ends because its subscriber threw an exception", e);
            cancel();
            finishTask();
            return;
        }
        int most = finishTask();
        if (most == AGAIN) {
            submit();
        } else if (most > 0) {
            pull(most);
        }
    }

    private synchronized Flow.@Nullable Subscriber<? super T> currentSubscriber() {
        return subscriber;
    }

    private synchronized boolean isBegun() {
        return started;
    }

    private synchronized void begin() {
        started = true;
    }

    private synchronized @Nullable T next() {
        if (cancelled || failure instanceof IllegalArgumentException) {
            return null;
        }
        T item = arrived.poll();
        if (item != null && demand != Long.MAX_VALUE) {
            demand--;
        }
        return item;
    }

    /** Why the subscription ends; null if it continues. */
    private @Nullable Throwable end() {
        List<T> rest;
        Throwable why;
        synchronized (this) {
            if (cancelled || failure == null) {
                return null;
            }
            why = failure;
            cancelled = true;
            subscriber = null;
            rest = List.copyOf(arrived);
            arrived.clear();
        }
        giveBack(rest);
        return why;
    }

    /** Marks the task as finished. Returns how many items to request from the source, 0 for none, or AGAIN. */
    private synchronized int finishTask() {
        if (cancelled) {
            running = false;
            subscriber = null;
            return 0;
        }
        if (!arrived.isEmpty() || failure != null) {
            // Something arrived since the last check.
            return AGAIN;
        }
        running = false;
        if (demand == 0 || pulling) {
            return 0;
        }
        pulling = true;
        return (int) Math.min(demand, pullMax);
    }

    private void pull(int most) {
        CompletionStage<List<T>> coming;
        try {
            coming = source.pull(most);
        } catch (RuntimeException e) {
            coming = CompletableFuture.failedStage(e);
        }
        synchronized (this) {
            pull = coming;
        }
        var _ = coming.whenComplete(this::arrived);
        abandonUnwantedPull();
    }

    private void arrived(@Nullable List<T> items, @Nullable Throwable failed) {
        synchronized (this) {
            pull = null;
        }
        if (failed instanceof CancellationException) {
            pullAgain();
            return;
        }
        if (items == null) {
            failed(failed == null ? null : Caller.cause(failed));
            return;
        }
        boolean late;
        synchronized (this) {
            pulling = false;
            pauseMillis = 0;
            late = cancelled || items.size() > demand;
            if (!late) {
                arrived.addAll(items);
            }
        }
        if (late) {
            giveBack(items);
        }
        wake();
    }

    private void failed(@Nullable Throwable why) {
        long pause;
        synchronized (this) {
            boolean closed = why instanceof SynapClientException known && known.is(ClientFault.CLIENT_CLOSED);
            if (closed || !(why instanceof UnavailableException || why instanceof IndeterminateException)) {
                pulling = false;
                failure =
                        why == null ? new IllegalStateException("the source returned neither items nor an error") : why;
                pause = 0;
            } else {
                pauseMillis = Math.clamp(2 * pauseMillis, PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
                pause = pauseMillis;
            }
        }
        if (pause == 0) {
            wake();
        } else {
            CompletableFuture.delayedExecutor(pause, TimeUnit.MILLISECONDS, OwnThreads.BACKGROUND)
                    .execute(this::pullAgain);
        }
    }

    private void pullAgain() {
        synchronized (this) {
            pulling = false;
        }
        wake();
    }
}
