package io.synap.server.transport.websocket;

import io.netty.channel.WriteBufferWaterMark;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionEvent;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Sends the events of one connection's subscriptions as fast as the client reads them. Confined to its event loop. */
final class WebSocketFlowControl {
    /** The events a source may send per capacity check. */
    private static final int EVENTS_MAX = 256;

    private static final int FIRST_EVENT_BYTES = 1024;
    /** One client's output limit when the buffers of all connections are over half full. */
    private static final int LOW_MEMORY_BYTES = 16 * 1024;
    /**
     * Low enough that a subscription which waits for the smallest limit resumes as soon as the socket has sent that
     * much. One byte less than the limit, because a channel is writable up to and including its mark.
     */
    static final WriteBufferWaterMark UNSENT = new WriteBufferWaterMark(LOW_MEMORY_BYTES / 2, LOW_MEMORY_BYTES - 1);

    private final WebSocketConnection connection;
    private @Nullable ArrayDeque<ConnectionSubscriptionSink> waiting;
    private int eventBytes = FIRST_EVENT_BYTES;
    private boolean hasSent;

    WebSocketFlowControl(WebSocketConnection connection) {
        this.connection = connection;
    }

    /** The current event capacity. */
    int eventCapacity() {
        long held = connection.output().bytes();
        // When the buffers are nearly full, only clients that read their events get more.
        long max = connection.loop().budget().isOverHalfFull()
                ? LOW_MEMORY_BYTES
                : connection.loop().settings().outputBytesMax() / 2;
        return held >= max ? 0 : (int) Math.max(1, Math.min(EVENTS_MAX, (max - held) / eventBytes));
    }

    void event(byte[] head, SubscriptionEvent event) {
        if (connection.isClosing()) {
            return;
        }
        int bytes = connection.output().event(head, event);
        hasSent = true;
        // A moving average, so that fewer events are allowed when they are large.
        eventBytes = Math.max(1, (eventBytes * 7 + bytes) / 8);
        if (!connection.inTurn()) {
            connection.touch();
        }
    }

    /** Whether an event was sent since the last call. */
    boolean takeSent() {
        boolean sent = hasSent;
        hasSent = false;
        return sent;
    }

    /** Resumes the sink once there is capacity. */
    void resumeWhenWritable(ConnectionSubscriptionSink outlet) {
        ArrayDeque<ConnectionSubscriptionSink> queue = waiting;
        if (queue == null) {
            queue = new ArrayDeque<>();
            waiting = queue;
        }
        queue.add(outlet);
    }

    /** As {@link #resumeWhenWritable}, for a sink that has received credit. */
    void resumeLater(ConnectionSubscriptionSink outlet) {
        resumeWhenWritable(outlet);
        connection.touch();
    }

    void resumeStarved() {
        ArrayDeque<ConnectionSubscriptionSink> queue = waiting;
        if (queue == null) {
            return;
        }
        for (int left = queue.size(); left > 0 && eventCapacity() > 0; left--) {
            queue.remove().resume();
        }
        if (queue.isEmpty()) {
            waiting = null;
        }
    }

    /**
     * Resumes waiting subscriptions if there is capacity. That can happen without a change of writability: the socket
     * sent everything at once, or other connections have released buffers.
     */
    void retry() {
        if (waiting != null && eventCapacity() > 0) {
            connection.touch();
        }
    }

    void clear() {
        waiting = null;
    }
}
