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
        /** The worker is finished with it. */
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
    boolean lost;
    /** The server has counted the handler's delivery as failed, and the receipt is that of a later attempt. */
    boolean isFailureCounted;

    Held(Delivery<T> delivery, long leaseEndsNanos) {
        this.delivery = delivery;
        this.receipt = delivery.receipt();
        this.leaseEndsNanos = leaseEndsNanos;
    }
}
