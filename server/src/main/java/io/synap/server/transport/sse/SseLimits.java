package io.synap.server.transport.sse;

import io.synap.server.core.limit.ConnectionBufferBudget;

/**
 * The limits of server-sent event streams.
 *
 * @param outputBytesMax the maximum unread bytes of one stream; above it the source waits or ends the stream
 * @param stallMillis how long a client may read none of its pending output before it is disconnected; 0 disables this
 * @param pingMillis how long a stream may be idle before a comment is sent, so that no proxy closes the connection
 * @param loopBytesMax the maximum unread bytes of all streams of one event loop; above half of it, the limit of each
 *     stream is reduced
 */
public record SseLimits(int outputBytesMax, long stallMillis, long pingMillis, long loopBytesMax) {

    static final int LOW_MEMORY_BYTES_MAX = 16 * 1024;

    /** One stream's current limit of unread bytes. Never 0: a client that reads everything always gets more. */
    int streamBytesMax(ConnectionBufferBudget budget) {
        if (budget.isExceeded()) {
            return 1;
        }
        return budget.isOverHalfFull() ? Math.min(LOW_MEMORY_BYTES_MAX, outputBytesMax) : outputBytesMax;
    }
}
