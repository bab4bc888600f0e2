package io.synap.client.live;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A subscriber that records its calls, and fails if two calls overlap. Thread-safe. */
final class RecordingSubscriber<T> implements Flow.Subscriber<T> {
    final List<T> items = new ArrayList<>();
    final List<String> told = new ArrayList<>();
    Flow.@Nullable Subscription subscription;

    @Nullable
    Throwable failure;

    Consumer<Flow.Subscription> whenSubscribed = opened -> {};
    Consumer<T> whenNext = item -> {};
    private final AtomicInteger inside = new AtomicInteger();

    @Override
    public void onSubscribe(Flow.Subscription opened) {
        tell("subscribed", () -> {
            subscription = opened;
            whenSubscribed.accept(opened);
        });
    }

    @Override
    public void onNext(T item) {
        tell("next", () -> {
            items.add(item);
            whenNext.accept(item);
        });
    }

    @Override
    public void onError(Throwable reason) {
        tell("error", () -> failure = reason);
    }

    @Override
    public void onComplete() {
        tell("complete", () -> {});
    }

    private synchronized void tell(String what, Runnable then) {
        if (inside.incrementAndGet() != 1) {
            told.add("two at once");
        }
        told.add(what);
        try {
            then.run();
        } finally {
            inside.decrementAndGet();
        }
    }

    void request(long count) {
        Flow.Subscription open = subscription;
        if (open == null) {
            throw new IllegalStateException("not subscribed");
        }
        open.request(count);
    }

    void cancel() {
        Flow.Subscription open = subscription;
        if (open == null) {
            throw new IllegalStateException("not subscribed");
        }
        open.cancel();
    }

    /** The last recorded call. */
    synchronized String last() {
        return told.isEmpty() ? "" : told.getLast();
    }
}
