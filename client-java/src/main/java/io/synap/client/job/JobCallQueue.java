package io.synap.client.job;

import io.synap.client.callback.OwnThreads;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Keeps a limited number of calls in flight, and sends the others in FIFO order. Thread-safe. It holds one entry for each
 * wait that the application has open, until that wait's timeout.
 */
final class JobCallQueue {
    private static final Duration LONG_POLL = Duration.ofSeconds(10);
    private static final Duration CONTENDED_LONG_POLL = Duration.ofMillis(500);

    private final int inFlightMax;

    // Guarded by this.
    private final Set<Runnable> queued = new LinkedHashSet<>();
    private int inFlight;

    JobCallQueue(int inFlightMax) {
        this.inFlightMax = inFlightMax;
    }

    synchronized boolean isFull() {
        return inFlight == inFlightMax;
    }

    /** How long a call may wait on the server. While others are queued, the calls take turns. */
    synchronized Duration longPollMax() {
        return queued.isEmpty() ? LONG_POLL : CONTENDED_LONG_POLL;
    }

    /** Sends a call when its turn has come. Cancelling the result dequeues or cancels the call. */
    <T> CompletableFuture<T> submit(Supplier<CompletionStage<T>> sender) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable task = () -> send(sender, result);
        if (acquireOrEnqueue(task)) {
            task.run();
        } else {
            var unused = result.whenComplete((reply, failure) -> dequeue(task));
        }
        return result;
    }

    private synchronized boolean acquireOrEnqueue(Runnable task) {
        if (isFull()) {
            queued.add(task);
            return false;
        }
        inFlight++;
        return true;
    }

    private synchronized void dequeue(Runnable task) {
        queued.remove(task);
    }

    private <T> void send(Supplier<CompletionStage<T>> sender, CompletableFuture<T> result) {
        CompletableFuture<T> call = start(sender);
        var unused = call.whenComplete((reply, failure) -> {
            release();
            if (failure == null) {
                result.complete(reply);
            } else {
                result.completeExceptionally(failure);
            }
        });
        unused = result.whenComplete((reply, failure) -> call.cancel(false));
    }

    private static <T> CompletableFuture<T> start(Supplier<CompletionStage<T>> sender) {
        try {
            return sender.get().toCompletableFuture();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Passes the slot of an ended call to the next one. */
    private void release() {
        Runnable next;
        synchronized (this) {
            Iterator<Runnable> tasks = queued.iterator();
            if (!tasks.hasNext()) {
                inFlight--;
                return;
            }
            next = tasks.next();
            tasks.remove();
        }
        // Leaves the transport's thread, because sending can block.
        OwnThreads.BACKGROUND.execute(next);
    }
}
