package io.synap.server.core.socket;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Sends the replies of several connections together, after the event loop has read all sockets that were ready. A client process with
 * many connections is then woken once and not for each. Confined to one event loop.
 */
public final class ReplyFlushQueue<C> {
    /** The queue is flushed early at this many connections, or after one time slice. */
    private static final int CONNECTIONS_MAX = 64;

    private final Executor eventLoop;
    private final Consumer<C> flusher;
    private final Queue<C> waiting = new ArrayDeque<>(CONNECTIONS_MAX);
    private final Runnable flush = this::flush;
    private long firstQueuedNanos;

    public ReplyFlushQueue(Executor eventLoop, Consumer<C> flusher) {
        this.flusher = flusher;
        this.eventLoop = eventLoop;
    }

    /** @param nanos when the connection's last batch ended */
    public void add(C connection, long nanos) {
        if (waiting.isEmpty()) {
            firstQueuedNanos = nanos;
            eventLoop.execute(flush);
        }
        waiting.add(connection);
        if (waiting.size() == CONNECTIONS_MAX || nanos - firstQueuedNanos > EventLoopTimeSlices.SLICE_NANOS) {
            flush();
        }
    }

    private void flush() {
        for (C next; (next = waiting.poll()) != null; ) {
            flusher.accept(next);
        }
    }
}
