package io.synap.server.data.pubsub;

import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.FanOutBudget;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/**
 * Delivers broadcasts in slices. A broadcast is a message to a pattern with more subscriptions on one event loop than a
 * slice serves. Confined to that loop.
 *
 * <p>The publisher only appends a {@link BroadcastMessage} to the pattern's list. Subscribers with pending messages wait
 * here in FIFO order. Each receives all its pending messages in its turn, so a burst costs one write for each socket.
 *
 * <p>If publishers outrun the delivery, each further broadcast first delivers twice the bytes that it adds. This
 * backpressure bounds the lists without dropping a message.
 */
final class BroadcastQueue {
    /** Backpressure applies when this many bytes were broadcast since the oldest subscriber was queued. */
    static final long LAG_BYTES_MAX = 256 * 1024;

    /** The cost of a subscriber that has left. It is low, so that the queue drains faster than clients resubscribe. */
    private static final int SKIP_COST_BYTES = 32;

    private record Entry(PubSubSubscriberState subscriber, long position) {}

    private final Executor loop;
    private final ChannelCounters counters;
    private final ArrayDeque<Entry> waiting = new ArrayDeque<>();

    /** The total size of all broadcasts so far. */
    private long position;

    private boolean scheduled;

    /** The subscribers that the timed broadcast has yet to reach. One broadcast is timed at a time. */
    private int timedRemaining;

    private long timedSinceNanos;

    BroadcastQueue(Executor loop, ChannelCounters counters) {
        this.loop = loop;
        this.counters = counters;
    }

    /** Queues a message. Returns the bytes of earlier messages that it has delivered as backpressure. */
    long publish(PubSubMessage message, LoopPatternSubscriptions subscriptions) {
        long owedBytes = 2L * message.size() * subscriptions.size();
        long deliveredBytes = 0;
        while (deliveredBytes < owedBytes
                && !waiting.isEmpty()
                && position - waiting.element().position > LAG_BYTES_MAX) {
            deliveredBytes += serveNext();
        }
        subscriptions.broadcast(new BroadcastMessage(message, position));
        position += message.size();
        if (timedRemaining == 0) {
            timedRemaining = waiting.size();
            timedSinceNanos = System.nanoTime();
        }
        return deliveredBytes;
    }

    void add(PubSubSubscriberState subscriber) {
        waiting.add(new Entry(subscriber, position));
        if (!scheduled) {
            scheduled = true;
            loop.execute(this::runSlice);
        }
    }

    private void runSlice() {
        try {
            long budget = FanOutBudget.SLICE_BYTES;
            while (budget > 0 && !waiting.isEmpty()) {
                boolean hasLeft = waiting.element().subscriber.isIdle();
                budget -= (hasLeft ? SKIP_COST_BYTES : FanOutBudget.WRITE_COST_BYTES) + serveNext();
            }
        } finally {
            scheduled = !waiting.isEmpty();
            if (scheduled) {
                EventLoopTimeSlices.scheduleNext(loop, this::runSlice);
            }
        }
    }

    /** Serves the oldest subscriber, and returns the size of its messages. */
    private long serveNext() {
        long bytes = waiting.remove().subscriber.flushBroadcasts();
        if (timedRemaining > 0 && --timedRemaining == 0) {
            counters.recordBroadcast(System.nanoTime() - timedSinceNanos);
        }
        return bytes;
    }
}
