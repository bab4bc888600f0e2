package io.synap.client.work;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * Sends items in batches. The first item is sent at once; the next batch contains everything added while earlier
 * batches were in progress. So no item waits for a timer, and batches grow with the load. Thread-safe.
 *
 * <p>The caller must limit how many items it adds: a worker adds at most the items that it holds.
 */
public final class Batches<T> {
    private final int itemsMax;
    private final int underWayMax;
    private final Executor executor;
    private final Function<List<T>, CompletionStage<?>> send;

    // Guarded by this.
    private final ArrayDeque<T> gathered = new ArrayDeque<>();
    private final List<CompletableFuture<Void>> awaited = new ArrayList<>();
    private int underWay;

    /**
     * @param itemsMax the maximum number of items in a batch
     * @param underWayMax the maximum number of unanswered batches
     * @param executor sends the next batch when an answer arrives
     * @param send must handle failures itself; the next batch is sent in any case
     */
    public Batches(int itemsMax, int underWayMax, Executor executor, Function<List<T>, CompletionStage<?>> send) {
        this.itemsMax = itemsMax;
        this.underWayMax = underWayMax;
        this.executor = executor;
        this.send = send;
    }

    public void add(T item) {
        synchronized (this) {
            gathered.add(item);
        }
        sendAll();
    }

    public void addAll(List<T> items) {
        synchronized (this) {
            gathered.addAll(items);
        }
        sendAll();
    }

    /** Completes when no item waits and all batches are answered; never fails. */
    public CompletionStage<Void> idle() {
        CompletableFuture<Void> idle = new CompletableFuture<>();
        synchronized (this) {
            if (underWay > 0 || !gathered.isEmpty()) {
                awaited.add(idle);
                return idle;
            }
        }
        idle.complete(null);
        return idle;
    }

    private void sendAll() {
        List<T> batch = next();
        while (!batch.isEmpty()) {
            send(batch);
            batch = next();
        }
    }

    private synchronized List<T> next() {
        if (underWay == underWayMax || gathered.isEmpty()) {
            return List.of();
        }
        underWay++;
        int count = Math.min(itemsMax, gathered.size());
        if (count == 1) {
            return List.of(gathered.remove());
        }
        List<T> batch = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            batch.add(gathered.remove());
        }
        return batch;
    }

    private void send(List<T> batch) {
        CompletionStage<?> answer;
        try {
            answer = send.apply(batch);
        } catch (RuntimeException e) {
            answer = CompletableFuture.failedStage(e);
        }
        var _ = answer.whenComplete((result, failure) -> {
            try {
                // Not on the transport's thread, which must not block while sending.
                executor.execute(this::answered);
            } catch (RejectedExecutionException e) {
                answered();
            }
        });
    }

    private void answered() {
        List<CompletableFuture<Void>> complete = List.of();
        synchronized (this) {
            underWay--;
            if (underWay == 0 && gathered.isEmpty()) {
                complete = List.copyOf(awaited);
                awaited.clear();
            }
        }
        complete.forEach(each -> each.complete(null));
        sendAll();
    }
}
