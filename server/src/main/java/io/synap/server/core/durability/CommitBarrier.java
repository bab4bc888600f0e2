package io.synap.server.core.durability;

import io.synap.server.core.node.AwaitedPositions;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs actions when the log has reached their {@linkplain AwaitedPositions awaited positions}. Confined to one event
 * loop; the log calls it through that loop's executor.
 *
 * <p>Actions that wait for a commit run in order of arrival. One with a later position can delay its successors until the
 * next commit, which they usually need anyway. Actions that demand an fsync have their own queue, so that they delay no
 * others under a policy that commits earlier.
 */
public final class CommitBarrier {
    /** The loop reads its sockets after this many actions, so that the next fsync overlaps the remaining replies. */
    private static final int ACTIONS_PER_SLICE = 32;

    private record Waiter(long position, Runnable action) {}

    private final DataNode node;
    private final Executor eventLoop;
    private final WaiterQueue commitWaiters = new WaiterQueue();
    private final WaiterQueue fsyncWaiters = new WaiterQueue();

    public CommitBarrier(DataNode node, Executor eventLoop) {
        this.node = node;
        this.eventLoop = eventLoop;
        node.onCommitted(_ -> commitWaiters.wake());
        node.onSynced(_ -> fsyncWaiters.wake());
    }

    /** Runs the action on this event loop once the position is reached. Requests an fsync if the position demands one. */
    public void await(long position, Runnable action) {
        if (AwaitedPositions.needsFsync(position)) {
            node.requestSync();
            fsyncWaiters.await(position, action);
        } else {
            commitWaiters.await(position, action);
        }
    }

    private final class WaiterQueue {
        private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();
        private final Runnable release = this::release;
        /** Read by the log's threads, so that they only wake event loops that need it. */
        private volatile boolean needsWake;

        void await(long position, Runnable action) {
            if (!waiters.isEmpty()) {
                waiters.add(new Waiter(position, action));
            } else if (node.hasReached(position)) {
                action.run();
            } else {
                waiters.add(new Waiter(position, action));
                requestWake(position);
            }
        }

        private void requestWake(long position) {
            needsWake = true;
            // The position may have been reached just before the flag was set.
            if (node.hasReached(position)) {
                wake();
            }
        }

        /** Runs on a thread of the log, where an exception would fail the log. */
        void wake() {
            if (needsWake) {
                needsWake = false;
                try {
                    eventLoop.execute(release);
                } catch (RejectedExecutionException e) {
                    // The loop has terminated, and the connections of its waiters are closed.
                }
            }
        }

        private void release() {
            try {
                for (int count = 0; count < ACTIONS_PER_SLICE && isHeadReached(); count++) {
                    waiters.remove().action().run();
                }
            } finally {
                if (isHeadReached()) {
                    EventLoopTimeSlices.scheduleNext(eventLoop, release);
                } else if (!waiters.isEmpty()) {
                    requestWake(waiters.element().position());
                }
            }
        }

        private boolean isHeadReached() {
            Waiter head = waiters.peek();
            return head != null && node.hasReached(head.position());
        }
    }
}
