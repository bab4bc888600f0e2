package io.synap.server.core.durability;

import io.synap.server.core.node.DataNode;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs actions when a log position is synced. Confined to one event loop; the log's writer calls it through that loop's
 * executor, once per fsync.
 *
 * <p>Actions run in order of arrival. One with a later position can delay its successors until the next fsync, which
 * they usually need anyway.
 */
public final class WalSyncBarrier {
    private record Waiter(long position, Runnable action) {}

    private final DataNode node;
    private final Executor eventLoop;
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();
    /** Whether there are waiters; read by the log's writer, so that it only wakes event loops that need it. */
    private volatile boolean hasWaiters;

    public WalSyncBarrier(DataNode node, Executor eventLoop) {
        this.node = node;
        this.eventLoop = eventLoop;
        node.onSynced(_ -> wake());
    }

    /** Runs on the log's writer, where an exception would fail the log. */
    private void wake() {
        if (hasWaiters) {
            try {
                eventLoop.execute(this::releaseWaiters);
            } catch (RejectedExecutionException e) {
                // The loop has terminated, and the connections of its waiters are closed.
            }
        }
    }

    /** Runs the action on this event loop once the position is synced. */
    public void await(long position, Runnable action) {
        if (waiters.isEmpty() && position <= node.syncedPosition()) {
            action.run();
        } else {
            waiters.add(new Waiter(position, action));
            hasWaiters = true;
            // The position may have been synced just before the waiter was added.
            if (position <= node.syncedPosition()) {
                eventLoop.execute(this::releaseWaiters);
            }
        }
    }

    private void releaseWaiters() {
        long synced = node.syncedPosition();
        Waiter head = waiters.peek();
        while (head != null && head.position() <= synced) {
            waiters.remove();
            head.action().run();
            head = waiters.peek();
        }
        hasWaiters = head != null;
    }
}
