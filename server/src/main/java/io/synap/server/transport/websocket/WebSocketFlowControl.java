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

    private static final int INITIAL_EVENT_BYTES = 1024;
    /** One client's output limit when the buffers of all connections are over half full. */
    private static final int LOW_MEMORY_BYTES = 16 * 1024;
    /**
     * The channel's water marks. They are low enough that a subscription paused at the low-memory limit resumes as soon
     * as the socket drains. The high mark is one byte below that limit, because a channel is writable up to and
     * including its mark.
     */
    static final WriteBufferWaterMark WRITE_WATER_MARK =
            new WriteBufferWaterMark(LOW_MEMORY_BYTES / 2, LOW_MEMORY_BYTES - 1);

    private final WebSocketConnection connection;
    private @Nullable ArrayDeque<ConnectionSubscriptionSink> pausedSinks;
    private int averageEventBytes = INITIAL_EVENT_BYTES;
    private boolean hasSent;
    private boolean flushScheduled;
    private long unflushedBytes;

    WebSocketFlowControl(WebSocketConnection connection) {
        this.connection = connection;
    }

    /** Returns the number of events that may be sent at the moment. */
    int eventCapacity() {
        long bufferedBytes = connection.output().totalPendingBytes();
        // When the buffers are nearly full, only clients that read their events get more.
        long max = connection.endpoint().budget().isOverHalfFull()
                ? LOW_MEMORY_BYTES
                : connection.endpoint().settings().outputBytesMax() / 2;
        return bufferedBytes >= max
                ? 0
                : (int) Math.max(1, Math.min(EVENTS_MAX, (max - bufferedBytes) / averageEventBytes));
    }

    void sendEvent(byte[] head, SubscriptionEvent event) {
        if (connection.isClosing()) {
            return;
        }
        int bytes = connection.output().writeEvent(head, event);
        hasSent = true;
        // A moving average, so that fewer events are allowed when they are large.
        averageEventBytes = Math.max(1, (averageEventBytes * 7 + bytes) / 8);
        unflushedBytes += bytes;
        connection.endpoint().addUnflushedEventBytes(bytes);
        scheduleFlush();
    }

    /** Ends a batch of events, which are sent once the log is synced up to this position. */
    void flush(long position) {
        connection.output().requireSync(position);
        if (unflushedBytes > 0
                && !connection.inIteration()
                && connection.endpoint().hasTooManyUnflushedEvents()) {
            // The rest of the iteration stays scheduled, because it could call the source, which is on the stack.
            connection.output().endIteration();
            connection.updateMemoryAccounting();
            resetUnflushedBytes();
        }
        if (unflushedBytes > 0 || position > 0) {
            scheduleFlush();
        }
    }

    private void scheduleFlush() {
        if (!flushScheduled && !connection.inIteration()) {
            flushScheduled = true;
            connection.endpoint().scheduleEventFlush(connection);
        }
    }

    void runScheduledFlush() {
        flushScheduled = false;
        connection.iterate();
    }

    private void resetUnflushedBytes() {
        connection.endpoint().addUnflushedEventBytes(-unflushedBytes);
        unflushedBytes = 0;
    }

    /** Whether an event was sent since the last call. Called after the output was flushed. */
    boolean takeSent() {
        boolean sent = hasSent;
        hasSent = false;
        resetUnflushedBytes();
        return sent;
    }

    /** Resumes the sink once there is capacity. */
    void resumeWhenWritable(ConnectionSubscriptionSink sink) {
        ArrayDeque<ConnectionSubscriptionSink> queue = pausedSinks;
        if (queue == null) {
            queue = new ArrayDeque<>();
            pausedSinks = queue;
        }
        queue.add(sink);
    }

    /** Schedules the resumption of a sink that has received credit. */
    void resumeLater(ConnectionSubscriptionSink sink) {
        resumeWhenWritable(sink);
        connection.scheduleIteration();
    }

    void resumePaused() {
        ArrayDeque<ConnectionSubscriptionSink> queue = pausedSinks;
        if (queue == null) {
            return;
        }
        for (int left = queue.size(); left > 0 && eventCapacity() > 0; left--) {
            queue.remove().resume();
        }
        if (queue.isEmpty()) {
            pausedSinks = null;
        }
    }

    /**
     * Resumes waiting subscriptions if there is capacity. That can happen without a change of writability: the socket
     * sent everything at once, or other connections have released buffers.
     */
    void scheduleResumeIfCapacity() {
        if (pausedSinks != null && eventCapacity() > 0) {
            connection.scheduleIteration();
        }
    }

    void clear() {
        resetUnflushedBytes();
        pausedSinks = null;
    }
}
