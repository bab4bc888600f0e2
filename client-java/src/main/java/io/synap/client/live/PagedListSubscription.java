package io.synap.client.live;

import io.synap.client.callback.Guard;
import io.synap.client.callback.PatientExecutor;
import io.synap.client.transport.Caller;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * The Reactive Streams subscription to a paginated list. Thread-safe. It holds one page, and fetches the next one when
 * that page is used up and there is demand. The subscriber's methods are called one after another: {@code running} is
 * true while a thread does so.
 */
final class PagedListSubscription<T> implements Flow.Subscription {
    /** The maximum items delivered before yielding to other tasks of the executor. */
    private static final int DRAIN_ITEMS_MAX = 256;

    private final Flow.Subscriber<? super T> subscriber;
    private final PatientExecutor executor;
    private final PageReader<T> reader;

    // Guarded by this.
    private Iterator<T> page = List.<T>of().iterator();
    private Optional<String> nextCursor = Optional.empty();
    private boolean hasFetchedPage;
    private boolean isFetching;
    private boolean running = true;
    private boolean terminated;
    private long demand;
    private @Nullable Throwable failure;

    PagedListSubscription(Flow.Subscriber<? super T> subscriber, Executor executor, PageReader<T> reader) {
        this.subscriber = subscriber;
        this.executor = new PatientExecutor(executor);
        this.reader = reader;
    }

    void begin() {
        subscriber.onSubscribe(this);
        synchronized (this) {
            running = false;
        }
        scheduleIfIdle();
    }

    @Override
    public void request(long count) {
        synchronized (this) {
            if (count <= 0) {
                failure = new IllegalArgumentException("request " + count + ": must be positive");
            } else {
                demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            }
        }
        scheduleIfIdle();
    }

    @Override
    public synchronized void cancel() {
        terminated = true;
        page = List.<T>of().iterator();
    }

    private void scheduleIfIdle() {
        synchronized (this) {
            if (running || terminated) {
                return;
            }
            running = true;
        }
        schedule();
    }

    private void schedule() {
        executor.execute(this::run, rejection -> {
            cancel();
            end(() -> subscriber.onError(rejection));
        });
    }

    private void run() {
        for (int i = 0; i < DRAIN_ITEMS_MAX; i++) {
            Runnable step = step();
            if (step == null) {
                return;
            }
            step.run();
        }
        schedule();
    }

    /** Returns the next step. If there is none, marks the drain task as stopped and returns null. */
    private synchronized @Nullable Runnable step() {
        if (terminated) {
            running = false;
            return null;
        }
        Throwable error = failure;
        if (error != null) {
            terminated = true;
            return () -> end(() -> subscriber.onError(error));
        }
        if (page.hasNext()) {
            if (demand == 0) {
                running = false;
                return null;
            }
            demand--;
            T item = page.next();
            return () -> emit(item);
        }
        if (hasFetchedPage && nextCursor.isEmpty()) {
            terminated = true;
            return () -> end(subscriber::onComplete);
        }
        if (isFetching || demand == 0) {
            running = false;
            return null;
        }
        isFetching = true;
        return this::fetchNextPage;
    }

    private void emit(T item) {
        if (!Guard.run("the subscriber of a list", () -> subscriber.onNext(item))) {
            // A subscriber that throws an exception counts as cancelled (Reactive Streams rule 2.13).
            cancel();
        }
    }

    private static void end(Guard.Action terminalSignal) {
        Guard.run("the subscriber of a list", terminalSignal);
    }

    private void fetchNextPage() {
        Optional<String> from;
        synchronized (this) {
            from = nextCursor;
        }
        CompletionStage<PageReader.Page<T>> pageFuture;
        try {
            pageFuture = reader.page(from);
        } catch (RuntimeException e) {
            pageFuture = CompletableFuture.failedStage(e);
        }
        var unused = pageFuture.whenComplete(this::onPageFetched);
    }

    private void onPageFetched(PageReader.@Nullable Page<T> fetchedPage, @Nullable Throwable failed) {
        synchronized (this) {
            isFetching = false;
            hasFetchedPage = true;
            if (fetchedPage == null) {
                failure = failed == null ? null : Caller.cause(failed);
            } else if (!terminated) {
                page = fetchedPage.items().iterator();
                nextCursor = fetchedPage.next();
            }
        }
        scheduleIfIdle();
    }
}
