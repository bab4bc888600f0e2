package io.synap.server.transport.sse;

import io.synap.server.core.limit.ConnectionBufferBudget;

/**
 * The limits of one stream of server-sent events.
 *
 * @param outputBytesMax events that the client has not read; above this limit the source waits or ends the stream
 * @param stallMillis how long a client may read nothing of what waits for it before it is disconnected; 0 disables this
 * @param pingMillis how long a stream may be idle before a comment is sent, so that no proxy closes the connection
 * @param loopBytesMax the unread bytes of all streams of one event loop. From half of it on, each stream may hold only little
 */
public record SseLimits(int outputBytesMax, long stallMillis, long pingMillis, long loopBytesMax) {

    static final int TIGHT_BYTES_MAX = 16 * 1024;

    /** One stream's current limit of unread bytes. Never 0: a client that reads everything always gets more. */
    int streamBytesMax(ConnectionBufferBudget shared) {
        if (shared.isExceeded()) {
            return 1;
        }
        return shared.isOverHalfFull() ? Math.min(TIGHT_BYTES_MAX, outputBytesMax) : outputBytesMax;
    }
}
