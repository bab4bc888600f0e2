package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;

/**
 * Sends the events of one subscription to its client. Confined to its event loop.
 *
 * <p>A source calls {@link #capacity} before it sends, and {@link #flush} after the last event of a batch.
 */
public interface SubscriptionSink {
    EventExecutor loop();

    /**
     * Returns how many events can be sent. If that is 0, because the credit is used up or the client reads too slowly,
     * {@link SubscriptionHandle#resume} is called when there is capacity again.
     */
    int capacity();

    /**
     * Sends an event, which is encoded immediately. Only events that consume no credit may exceed {@link #capacity}.
     */
    void send(SubscriptionEvent event);

    /**
     * Flushes the events that were sent.
     *
     * @param logPosition the log position that must be synced before the client sees them; 0 for immediately
     */
    void flush(long logPosition);

    /** Ends the subscription and tells the client why. The source sends nothing afterwards. */
    void end(SynapException reason);
}
