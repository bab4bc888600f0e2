package io.synap.client.queue;

/** An in-flight message of a worker. Guarded by its {@link InHand}. */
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
    /** The receipt of the latest delivery, which may be later than the one that the handler received. */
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

    Held(Delivery<T> delivery, long leaseEndsNanos) {
        this.delivery = delivery;
        this.receipt = delivery.receipt();
        this.leaseEndsNanos = leaseEndsNanos;
    }
}
