package io.synap.client.queue;

import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.PostponeException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** A message in a worker's handler, with control over how it is settled. The job worker is built on it. Thread-safe. */
public final class LeasedMessage<T> {
    /** A call that replaces {@code queue.ack}. */
    @FunctionalInterface
    public interface Acknowledgement {
        /**
         * Sends the call; it must not throw. It is sent again if the message was redelivered to this worker meanwhile.
         *
         * @return fails with {@link PermanentFailureException} to make the message a dead letter, and with
         *     {@link PostponeException} to release it
         */
        CompletionStage<?> send(String receipt);
    }

    private final InHand<T> tracker;
    private final Held<T> item;

    private LeasedMessage(InHand<T> tracker, Held<T> item) {
        this.tracker = tracker;
        this.item = item;
    }

    /** @throws PostponeException if the worker has just released the message, so that no handler starts for it */
    static <T> LeasedMessage<T> of(InHand<T> tracker, Delivery<T> delivery) {
        return new LeasedMessage<>(
                tracker, tracker.find(delivery).orElseThrow(() -> new PostponeException(Duration.ZERO)));
    }

    public Delivery<T> delivery() {
        return item.delivery;
    }

    /** The current receipt. It changes if the server redelivers the message to this worker while the handler runs. */
    public String receipt() {
        return tracker.receipt(item);
    }

    /** Whether the worker still holds the message, and has neither released nor settled it. */
    public boolean isHeld() {
        return !tracker.isFinished(item);
    }

    /** Sets the call that acknowledges the message if the handler succeeds. */
    public void acknowledgeWith(Acknowledgement acknowledgement) {
        item.acknowledgement = acknowledgement;
    }

    /** Notes that the server has cancelled the message. The worker no longer extends its lease, but still settles it. */
    public void stopExtending() {
        tracker.markLeaseLost(item, receipt());
    }

    /** Forgets a message that the server has removed. The worker neither extends its lease nor settles it. */
    public void forget() {
        tracker.remove(item);
    }
}
