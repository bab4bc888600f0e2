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
 * One subscriber of a list. Thread-safe. It holds one page and requests the next one when that page is used up and the
 * subscriber wants more. The subscriber's methods are called one after another: {@code running} is true while a thread
 * does so.
 */
final class PagedListSubscription<T> implements Flow.Subscription {
    /** The maximum items delivered before yielding to other tasks of the executor. */
    private static final int TURN_ITEMS = 256;

    private final Flow.Subscriber<? super T> subscriber;
    private final PatientExecutor executor;
    private final PageReader<T> reader;

    // Guarded by this.
    private Iterator<T> page = List.<T>of().iterator();
    private Optional<String> next = Optional.empty();
    private boolean started;
    private boolean reading;
    private boolean running = true;
    private boolean over;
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
        wake();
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
        wake();
    }

    @Override
    public synchronized void cancel() {
        over = true;
        page = List.<T>of().iterator();
    }

    private void wake() {
        synchronized (this) {
            if (running || over) {
                return;
            }
            running = true;
        }
        schedule();
    }

    private void schedule() {
        executor.execute(this::run, stopped -> {
            cancel();
            end(() -> subscriber.onError(stopped));
        });
    }

    private void run() {
        for (int i = 0; i < TURN_ITEMS; i++) {
            Runnable step = step();
            if (step == null) {
                return;
            }
            step.run();
        }
        schedule();
    }

    /** The next call of the subscriber; null if there is none, and then no task is running any more. */
    private synchronized @Nullable Runnable step() {
        if (over) {
            running = false;
            return null;
        }
        Throwable wrong = failure;
        if (wrong != null) {
            over = true;
            return () -> end(() -> subscriber.onError(wrong));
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
        if (started && next.isEmpty()) {
            over = true;
            return () -> end(subscriber::onComplete);
        }
        if (reading || demand == 0) {
            running = false;
            return null;
        }
        reading = true;
        return this::read;
    }

    private void emit(T item) {
        if (!Guard.run("the subscriber of a list", () -> subscriber.onNext(item))) {
            // A subscriber that throws an exception counts as cancelled (rule 2.13).
            cancel();
        }
    }

    private static void end(Guard.Action last) {
        var _ = Guard.run("the subscriber of a list", last);
    }

    private void read() {
        Optional<String> from;
        synchronized (this) {
            from = next;
        }
        CompletionStage<PageReader.Page<T>> coming;
        try {
            coming = reader.page(from);
        } catch (RuntimeException e) {
            coming = CompletableFuture.failedStage(e);
        }
        var _ = coming.whenComplete(this::arrived);
    }

    private void arrived(PageReader.@Nullable Page<T> arrived, @Nullable Throwable failed) {
        synchronized (this) {
            reading = false;
            started = true;
            if (arrived == null) {
                failure = failed == null ? null : Caller.cause(failed);
            } else if (!over) {
                page = arrived.items().iterator();
                next = arrived.next();
            }
        }
        wake();
    }
}
