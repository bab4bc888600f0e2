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
    private final int inFlightMax;
    private final Executor executor;
    private final Function<List<T>, CompletionStage<?>> send;

    // Guarded by this.
    private final ArrayDeque<T> pending = new ArrayDeque<>();
    private final List<CompletableFuture<Void>> idleWaiters = new ArrayList<>();
    private int inFlight;

    /**
     * @param itemsMax the maximum number of items in a batch
     * @param inFlightMax the maximum number of in-flight batches
     * @param executor sends the next batch when a response arrives
     * @param send must handle failures itself; the next batch is sent in any case
     */
    public Batches(int itemsMax, int inFlightMax, Executor executor, Function<List<T>, CompletionStage<?>> send) {
        this.itemsMax = itemsMax;
        this.inFlightMax = inFlightMax;
        this.executor = executor;
        this.send = send;
    }

    public void add(T item) {
        synchronized (this) {
            pending.add(item);
        }
        sendAll();
    }

    public void addAll(List<T> items) {
        synchronized (this) {
            pending.addAll(items);
        }
        sendAll();
    }

    /** Completes when no item waits and all batches are answered; never fails. */
    public CompletionStage<Void> idle() {
        CompletableFuture<Void> idle = new CompletableFuture<>();
        synchronized (this) {
            if (inFlight > 0 || !pending.isEmpty()) {
                idleWaiters.add(idle);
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
        if (inFlight == inFlightMax || pending.isEmpty()) {
            return List.of();
        }
        inFlight++;
        int count = Math.min(itemsMax, pending.size());
        if (count == 1) {
            return List.of(pending.remove());
        }
        List<T> batch = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            batch.add(pending.remove());
        }
        return batch;
    }

    private void send(List<T> batch) {
        CompletionStage<?> response;
        try {
            response = send.apply(batch);
        } catch (RuntimeException e) {
            response = CompletableFuture.failedStage(e);
        }
        var unused = response.whenComplete((result, failure) -> {
            try {
                // Leaves the transport's thread, because sending the next batch can block.
                executor.execute(this::onBatchCompleted);
            } catch (RejectedExecutionException e) {
                onBatchCompleted();
            }
        });
    }

    private void onBatchCompleted() {
        List<CompletableFuture<Void>> complete = List.of();
        synchronized (this) {
            inFlight--;
            if (inFlight == 0 && pending.isEmpty()) {
                complete = List.copyOf(idleWaiters);
                idleWaiters.clear();
            }
        }
        complete.forEach(each -> each.complete(null));
        sendAll();
    }
}
