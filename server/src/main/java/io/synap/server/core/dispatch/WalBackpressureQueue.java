package io.synap.server.core.dispatch;

import io.synap.server.core.node.ShardAccessor;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Backpressure: replies that wait for log capacity. Confined to one event loop. Their connections are not read in the
 * meantime, which bounds their number.
 */
final class WalBackpressureQueue {
    private final ShardAccessor access;
    private final Executor loop;
    private final long waitNanosMax;
    private final ArrayDeque<Waiter> waiting = new ArrayDeque<>();
    private boolean callbackRegistered;

    private record Waiter(PendingReply reply, Consumer<PendingReply> resume) {}

    WalBackpressureQueue(ShardAccessor access, Executor loop, CommandLimits limits) {
        this.access = access;
        this.loop = loop;
        this.waitNanosMax = limits.logCapacityTimeoutMillis() * 1_000_000;
    }

    /** Queues a request to be resumed when the log has capacity; returns false if its deadline has passed. */
    boolean add(PendingReply reply, Consumer<PendingReply> resume) {
        long now = System.nanoTime();
        reply.startCapacityTimeout(now, waitNanosMax);
        if (now - reply.capacityDeadlineNanos > 0) {
            return false;
        }
        waiting.add(new Waiter(reply, resume));
        reply.setAwaitingCapacityOrShard(true);
        if (!callbackRegistered) {
            callbackRegistered = true;
            access.whenLogSpace(() -> loop.execute(this::drain));
        }
        return true;
    }

    private void drain() {
        callbackRegistered = false;
        // Retry each waiter once. Waiters that still find no capacity are queued again, in the same order.
        for (int left = waiting.size(); left > 0; left--) {
            Waiter next = waiting.remove();
            next.reply().setAwaitingCapacityOrShard(false);
            next.resume().accept(next.reply());
        }
    }

    /** Removes the first reply that has waited too long; null if there is none. */
    @Nullable
    PendingReply pollOverdue(long now) {
        Waiter head = waiting.peek();
        if (head == null || now - head.reply().capacityDeadlineNanos <= 0) {
            return null;
        }
        waiting.remove();
        head.reply().setAwaitingCapacityOrShard(false);
        return head.reply();
    }
}
