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
    /** A WebSocket has a lower limit of its own; clients in the server's process have none. */
    private static final int WAITING_MAX = 65_536;

    /** The commands that wait, for each connection that has one running. */
    private final Map<Long, Queue<Turn<?>>> waiting = new HashMap<>();

    private record Turn<T>(Supplier<CompletableFuture<T>> handler, CompletableFuture<T> result) {
        CompletableFuture<T> begin() {
            return handler.get().whenComplete((value, failure) -> {
                var _ = failure == null ? result.complete(value) : result.completeExceptionally(failure);
            });
        }
    }

    /**
     * @param handler must neither wait nor throw
     * @throws SynapException TOO_MANY_REQUESTS
     */
    <T> CompletableFuture<T> after(long connection, Supplier<CompletableFuture<T>> handler) {
        Turn<T> turn = new Turn<>(handler, new CompletableFuture<>());
        if (isFirst(connection, turn)) {
            run(connection, turn);
        }
        return turn.result();
    }

    private synchronized boolean isFirst(long connection, Turn<?> turn) {
        Queue<Turn<?>> queue = waiting.get(connection);
        if (queue == null) {
            waiting.put(connection, new ArrayDeque<>());
        } else if (queue.size() < WAITING_MAX) {
            queue.add(turn);
        } else {
            throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many commands on logs wait; retry later");
        }
        return queue == null;
    }

    /** A loop, because many commands in a row can be refused at once. */
    private void run(long connection, @Nullable Turn<?> first) {
        for (Turn<?> turn = first; turn != null; turn = next(connection)) {
            CompletableFuture<?> running = turn.begin();
            if (!running.isDone()) {
                var _ = running.whenComplete((_, _) -> run(connection, next(connection)));
                return;
            }
        }
    }

    private synchronized @Nullable Turn<?> next(long connection) {
        Turn<?> turn = Objects.requireNonNull(waiting.get(connection)).poll();
        if (turn == null) {
            waiting.remove(connection);
        }
        return turn;
    }
}
