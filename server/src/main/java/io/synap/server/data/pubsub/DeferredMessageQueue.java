package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/**
 * The messages of one event loop that wait until their transactions are durable, because a subscriber must not learn of
 * a transaction that could still be lost. Later messages queue behind them, which preserves each publisher's order. The
 * {@link RequestHeapBudget} bounds the queue. Confined to that loop.
 */
final class DeferredMessageQueue {
    private static final int MESSAGE_OVERHEAD_BYTES = 256;
    private static final int MESSAGES_PER_SLICE = 32;

    private final EventExecutor loop;
    private final ArrayDeque<Message> messages = new ArrayDeque<>();
    private boolean isSliceScheduled;

    /** A message whose heap is reserved. Either {@link #enqueue} or {@link #discard} must follow. */
    final class Message {
        private final long bytes;
        private final Runnable send;
        private boolean isDurable;

        private Message(long bytes, Runnable send) {
            this.bytes = bytes;
            this.send = send;
        }

        /** @param whenDurable runs a task on this loop once the message's transaction is durable */
        void enqueue(Executor whenDurable) {
            messages.add(this);
            whenDurable.execute(() -> {
                isDurable = true;
                sendSlice();
            });
        }

        /** Enqueues a message that belongs to no transaction. */
        void enqueue() {
            enqueue(Runnable::run);
        }

        void discard() {
            RequestHeapBudget.GLOBAL.release(bytes);
        }
    }

    DeferredMessageQueue(EventExecutor loop) {
        this.loop = loop;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    /** @throws io.synap.protocol.error.SynapException OVERLOADED if the heap budget is exhausted */
    Message reserve(long contentBytes, Runnable send) {
        long bytes = MESSAGE_OVERHEAD_BYTES + contentBytes;
        if (!RequestHeapBudget.GLOBAL.tryReserveMore(bytes)) {
            throw RequestHeapBudget.GLOBAL.overloadedError();
        }
        return new Message(bytes, send);
    }

    private void sendSlice() {
        try {
            for (int count = 0; count < MESSAGES_PER_SLICE && isHeadDurable(); count++) {
                Message message = messages.remove();
                RequestHeapBudget.GLOBAL.release(message.bytes);
                message.send.run();
            }
        } finally {
            if (isHeadDurable() && !isSliceScheduled) {
                isSliceScheduled = true;
                EventLoopTimeSlices.scheduleNext(loop, () -> {
                    isSliceScheduled = false;
                    sendSlice();
                });
            }
        }
    }

    private boolean isHeadDurable() {
        return !messages.isEmpty() && messages.element().isDurable;
    }
}
