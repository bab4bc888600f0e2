package io.synap.server.core.socket;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Runs an action, such as a socket write, for each queued connection in FIFO order. It starts after the current work of
 * the event loop, and lets the loop poll its sockets after each slice. Confined to that loop.
 */
public final class SlicedWorkQueue<C> {
    /** Twice the slice of a fan-out, so that a single broadcast builds no queue here. */
    static final int CONNECTIONS_PER_SLICE = 2 * FanOutBudget.SUBSCRIBERS_MAX;

    private final Executor eventLoop;
    private final Executor executor;
    private final Consumer<C> action;
    private final ArrayDeque<C> waiting = new ArrayDeque<>();
    private final Runnable slice = this::runSlice;
    private boolean scheduled;

    /**
     * Creates an empty queue.
     *
     * @param eventLoop the Netty event loop itself, because a wrapper cannot yield
     * @param executor runs the slices on that loop, for example in a Vert.x context
     */
    public SlicedWorkQueue(Executor eventLoop, Executor executor, Consumer<C> action) {
        this.eventLoop = eventLoop;
        this.executor = executor;
        this.action = action;
    }

    /** Queues a connection. The caller bounds the queue, usually by adding no connection twice. */
    public void add(C connection) {
        waiting.add(connection);
        if (!scheduled) {
            scheduled = true;
            executor.execute(slice);
        }
    }

    public int size() {
        return waiting.size();
    }

    public boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Runs the action for the oldest connection at once. Returns false if there is none. */
    public boolean runNext() {
        C next = waiting.poll();
        if (next != null) {
            action.accept(next);
        }
        return next != null;
    }

    private void runSlice() {
        int count = Math.min(waiting.size(), CONNECTIONS_PER_SLICE);
        try {
            for (int i = 0; i < count; i++) {
                runNext();
            }
        } finally {
            if (waiting.isEmpty()) {
                scheduled = false;
            } else if (count < CONNECTIONS_PER_SLICE) {
                executor.execute(slice);
            } else {
                EventLoopTimeSlices.scheduleNext(eventLoop, () -> executor.execute(slice));
            }
        }
    }
}
