package io.synap.server.lifecycle.extension;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the handlers of each connection one after the other, in the order of their commands. Thread-safe. */
final class PerConnectionSequencer {
    /**
     * The maximum number of queued commands per connection. It matters for in-process clients, because a WebSocket has
     * its own lower limit.
     */
    private static final int WAITING_MAX = 65_536;

    /** The queued commands by connection id. A connection has an entry while one of its commands runs. */
    private final Map<Long, Queue<Task<?>>> waiting = new HashMap<>();

    private record Task<T>(Supplier<CompletableFuture<T>> handler, CompletableFuture<T> result) {
        CompletableFuture<T> begin() {
            return handler.get().whenComplete((value, failure) -> {
                var _ = failure == null ? result.complete(value) : result.completeExceptionally(failure);
            });
        }
    }

    /**
     * Runs a handler after the connection's earlier handlers have completed.
     *
     * @param handler must neither block nor throw
     * @throws SynapException TOO_MANY_REQUESTS
     */
    <T> CompletableFuture<T> submit(long connectionId, Supplier<CompletableFuture<T>> handler) {
        Task<T> task = new Task<>(handler, new CompletableFuture<>());
        if (claimOrEnqueue(connectionId, task)) {
            run(connectionId, task);
        }
        return task.result();
    }

    /** Returns true if the connection was idle, so that the caller must run the task. Otherwise queues the task. */
    private synchronized boolean claimOrEnqueue(long connectionId, Task<?> task) {
        Queue<Task<?>> queue = waiting.get(connectionId);
        if (queue == null) {
            waiting.put(connectionId, new ArrayDeque<>());
        } else if (queue.size() < WAITING_MAX) {
            queue.add(task);
        } else {
            throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many log commands are queued; retry later");
        }
        return queue == null;
    }

    /**
     * Runs tasks until one is incomplete. Iterates instead of recursing, because many consecutive commands can be
     * refused immediately.
     */
    private void run(long connectionId, @Nullable Task<?> first) {
        for (Task<?> task = first; task != null; task = next(connectionId)) {
            CompletableFuture<?> running = task.begin();
            if (!running.isDone()) {
                var _ = running.whenComplete((_, _) -> run(connectionId, next(connectionId)));
                return;
            }
        }
    }

    private synchronized @Nullable Task<?> next(long connectionId) {
        Task<?> task = Objects.requireNonNull(waiting.get(connectionId)).poll();
        if (task == null) {
            waiting.remove(connectionId);
        }
        return task;
    }
}
