package io.synap.client.live;

import io.synap.client.callback.MonitorCondition;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * A blocking iterator over the items of a subscription. Thread-safe, but only one thread at a time may iterate. Its
 * buffer is bounded; further items wait at the server. Must be closed.
 */
public final class LiveItems<T> implements Iterator<T>, AutoCloseable {
    private final int prefetch;
    private final MonitorCondition stateChanged = new MonitorCondition(this);

    // Guarded by this.
    private final ArrayDeque<T> waiting = new ArrayDeque<>();
    private Flow.@Nullable Subscription subscription;
    private int outstandingDemand;
    private boolean terminated;
    private boolean closed;
    private @Nullable Throwable reason;

    LiveItems(int prefetch) {
        this.prefetch = prefetch;
    }

    /**
     * Waits for the next item; false if the subscription has ended. If the subscription failed, its exception is thrown
     * after the last item.
     */
    @Override
    public boolean hasNext() {
        await(Long.MAX_VALUE);
        return hasItemOrThrow();
    }

    /**
     * Waits for the next item and returns it.
     *
     * @throws NoSuchElementException if the subscription has ended
     */
    @Override
    public T next() {
        return take(Long.MAX_VALUE).orElseThrow(NoSuchElementException::new);
    }

    /** Waits for the next item up to this time; empty if none arrived or the subscription has ended. */
    public Optional<T> poll(Duration wait) {
        return take(wait.toNanos());
    }

    private Optional<T> take(long nanos) {
        Optional<T> item;
        Flow.Subscription open;
        int additionalDemand = 0;
        await(nanos);
        synchronized (this) {
            item = hasItemOrThrow() ? Optional.of(waiting.remove()) : Optional.empty();
            open = subscription;
            int missing = prefetch - outstandingDemand - waiting.size();
            if (open != null && !terminated && missing >= Math.max(1, prefetch / 2)) {
                additionalDemand = missing;
                outstandingDemand += additionalDemand;
            }
        }
        if (open != null && additionalDemand > 0) {
            open.request(additionalDemand);
        }
        return item;
    }

    private void await(long nanos) {
        try {
            stateChanged.await(() -> !waiting.isEmpty() || terminated, nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw SynapClientException.of(ClientFault.INTERRUPTED);
        }
    }

    private synchronized boolean hasItemOrThrow() {
        Throwable failure = reason;
        if (!waiting.isEmpty() || failure == null) {
            return !waiting.isEmpty();
        }
        if (failure instanceof SynapClientException clientError) {
            throw clientError.again();
        }
        throw new IllegalStateException(failure);
    }

    private synchronized void end(@Nullable Throwable failure) {
        if (!terminated) {
            terminated = true;
            reason = failure;
        }
        stateChanged.signalAll();
    }

    /** Ends the subscription. Closing it again has no effect. */
    @Override
    public void close() {
        Flow.Subscription open;
        synchronized (this) {
            closed = true;
            waiting.clear();
            end(null);
            open = subscription;
        }
        if (open != null) {
            open.cancel();
        }
    }

    Flow.Subscriber<T> subscriber() {
        return new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription opened) {
                begin(opened);
            }

            @Override
            public void onNext(T item) {
                add(item);
            }

            @Override
            public void onError(Throwable failure) {
                end(failure);
            }

            @Override
            public void onComplete() {
                end(null);
            }
        };
    }

    private void begin(Flow.Subscription opened) {
        boolean shouldCancel;
        synchronized (this) {
            shouldCancel = closed || subscription != null;
            if (!shouldCancel) {
                subscription = opened;
                outstandingDemand = prefetch;
            }
        }
        if (shouldCancel) {
            opened.cancel();
        } else {
            opened.request(prefetch);
        }
    }

    private synchronized void add(T item) {
        outstandingDemand--;
        if (!closed) {
            waiting.add(item);
            stateChanged.signalAll();
        }
    }
}
