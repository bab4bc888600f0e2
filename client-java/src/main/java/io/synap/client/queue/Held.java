package io.synap.client.queue;

import io.synap.client.transport.HandlerTransactions;
import org.jspecify.annotations.Nullable;

/**
 * The state of a queue message that a worker has received but not yet acked or nacked. Guarded by the lock of
 * {@link InHand}, which tracks all such messages of the worker.
 */
final class Held<T> {
    /** The state of processing. */
    enum State {
        /** Waits for a handler. */
        WAITING,
        RUNNING,
        /** The handler has succeeded; the ack is being sent. */
        DONE,
        /** The message is no longer in flight on this worker. */
        OVER
    }

    final Delivery<T> delivery;
    /**
     * The token that identifies the latest delivery in an ack or nack. It changes if the server redelivers the message
     * while its handler is still running.
     */
    String receipt;

    State state = State.WAITING;
    /** When the lease ends, by {@link System#nanoTime}. */
    long leaseEndsNanos;
    /** When its handler started, by {@link System#nanoTime}. */
    long startedNanos;
    /** The lease has ended. A running handler continues, but the server may deliver the message to other consumers. */
    boolean leaseLost;
    /**
     * Whether the server has already counted the handler's delivery as failed, so that the receipt belongs to a
     * redelivery.
     */
    boolean isFailureCounted;
    /** Replaces {@code queue.ack}; null for a plain message. Set before the handler ends, and read without the lock. */
    volatile LeasedMessage.@Nullable Acknowledgement acknowledgement;
    /** The transactions of its handler; null while it has none. Read without the lock. */
    volatile @Nullable HandlerTransactions transactions;

    Held(Delivery<T> delivery, long leaseEndsNanos) {
        this.delivery = delivery;
        this.receipt = delivery.receipt();
        this.leaseEndsNanos = leaseEndsNanos;
    }
}
