package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;

/**
 * Sends the events of one subscription to its client. Confined to its event loop.
 *
 * <p>A source calls {@link #capacity} before it sends, and {@link #flush} after the last event of a turn.
 */
public interface SubscriptionSink {
    EventExecutor loop();

    /**
     * The current event capacity. If there is no space, because credit is used up or the client reads too slowly,
     * {@link SubscriptionHandle#resume} is called when there is space again.
     */
    int capacity();

    /** Sends an event, which is encoded immediately. Only events without credit may exceed {@link #capacity}. */
    void send(SubscriptionEvent event);

    /**
     * Flushes the events that were sent.
     *
     * @param awaited the log position that must be synced before the client sees them; 0 for immediately
     */
    void flush(long awaited);

    /** Ends the subscription and tells the client why. The source sends nothing afterwards. */
    void end(SynapException reason);
}
